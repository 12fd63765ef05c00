# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that all etcd endpoints serve the same cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from ..common.findings import Finding, fatal
from ..errors import ApiError, RefusedError, UnreachableError
from .diagnosis import CHECK
from .member_probe import Connect, MemberList, MemberProbe
from .split_brain import NEXT_STEP, ClusterView, describe_split, parse_view


def require_one_cluster(endpoints: Sequence[str], listed: MemberList, connect: Connect) -> None:
    """Reject a single-member list if other endpoints serve a different cluster.

    A member that has bootstrapped again lists only itself. Trusting that list would make the members with the real data
    look like non-members that can be wiped.
    """
    members = listed.response.get("members") or []
    known = {url for raw in members for url in raw.get("clientURLs") or []} | {listed.endpoint, *listed.unreachable}
    others = [url for url in endpoints if url.rstrip("/") not in known and url not in known]
    if len(members) != 1 or not others:
        return
    own = parse_view(listed.response)
    found = describe_split([(listed.endpoint, own), *_read_views(others, own, connect).items()])
    if found:
        raise RefusedError("etcd's endpoints serve different clusters", where="etcd", found=found, next_step=NEXT_STEP)


def without_strays(
    listed: MemberList, probes: Mapping[str, MemberProbe], connect: Connect
) -> tuple[dict[str, MemberProbe], tuple[Finding, ...]]:
    """Mark members that serve another cluster as not responding. Return the updated probes and the finding."""
    own = parse_view(listed.response)
    responding = [probe.endpoint for probe in probes.values() if probe.status and probe.endpoint != listed.endpoint]
    views = _read_views(responding, own, connect)
    strays = {url: view for url, view in views.items() if view.is_separate_from(own)}
    if not strays:
        return dict(probes), ()
    checked = {
        identity: replace(probe, status=None, serves_reads=False, error=f"serves another {strays[probe.endpoint]}")
        if probe.endpoint in strays
        else probe
        for identity, probe in probes.items()
    }
    found = describe_split({listed.endpoint: own, **views}.items())
    return checked, (fatal("", CHECK, found, NEXT_STEP),)


def _read_views(urls: Sequence[str], own: ClusterView, connect: Connect) -> dict[str, ClusterView]:
    """Read each URL's view. A list that differs from `own` may just be stale, so it must be confirmed by quorum."""

    def read(url: str) -> ClusterView | None:
        try:
            view = parse_view(connect(url).members(linearizable=False))
            # A lone member is its own quorum, but its reads hang while the original cluster's leader contacts it.
            if len(view.members) == 1 or not view.is_separate_from(own):
                return view
            return parse_view(connect(url).members())
        except (ApiError, UnreachableError):
            return None

    with ThreadPoolExecutor(max_workers=max(len(urls), 1)) as pool:
        return {url: view for url, view in zip(urls, pool.map(read, urls)) if view}
