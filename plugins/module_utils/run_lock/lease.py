# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock's Lease, which is only ever updated by compare-and-swap."""

from __future__ import annotations

from collections.abc import Callable

from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi, Object
from . import lock as run_lock
from .lock import LeaseDecision, LockHolder, RunIdentity

COLLECTION = f"/apis/coordination.k8s.io/v1/namespaces/{run_lock.NAMESPACE}/leases"
PATH = f"{COLLECTION}/{run_lock.NAME}"
LEASE_TEXT = f"Lease {run_lock.NAMESPACE}/{run_lock.NAME}"
# A conflict means that another run took the Lease, which the next attempt will see.
MAX_ATTEMPTS = 3
# An API server answers this within 2 s, with status 500 if it cannot read from etcd.
ETCD_CHECK = "/readyz/etcd"


def require_etcd(api: KubeApi) -> None:
    """Raises UnreachableError if every API server is down, or reports that its etcd is."""
    if api.raw("GET", ETCD_CHECK, retry=False).status == 500:
        raise UnreachableError(
            "No API server can read from etcd", where=ETCD_CHECK, found="status 500, or no answer, from each of them"
        )


def read_holder(api: KubeApi) -> LockHolder | None:
    return run_lock.lease_holder(api.find(PATH), api.now())


def acquire_or_renew(
    api: KubeApi, run: RunIdentity, token: int = 0, before_write: Callable[[], object] = lambda: None
) -> LeaseDecision:
    """Take or renew the Lease. For `token`, see decide_lease."""
    for attempt in range(1, MAX_ATTEMPTS + 1):
        lease = api.find(PATH)
        decision = run_lock.decide_lease(lease, run, api.now(), token)
        if decision.body is None:
            return decision
        before_write()
        try:
            _write(api, lease, decision.body)
        except ApiError as exc:
            if exc.status != 409 or attempt == MAX_ATTEMPTS:
                raise
        else:
            return decision
    raise AssertionError("The last attempt returns or raises")


def release(api: KubeApi, run: RunIdentity) -> None:
    """Let other runs take the lock immediately."""
    body = run_lock.released_lease(api.find(PATH), run)
    if body:
        api.patch(PATH, body)


def _write(api: KubeApi, lease: Object | None, body: Object) -> None:
    if lease is None:
        api.create(COLLECTION, body)
    else:
        api.patch(PATH, body)
