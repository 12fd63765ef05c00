# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defragment etcd from a control plane's systemd timer. Ansible is not needed on the host."""

from __future__ import annotations

import argparse
import os
import secrets
import sys
import time
from collections.abc import Sequence

from ..common.paths import ADMIN_CONF, STATIC_PODS
from ..common.units import DEFRAG_SERVICE
from ..errors import KubeadmError
from ..etcd.health import observe
from ..etcd.membership_run import MembershipRunner, MembershipTimeouts
from ..etcd.options import connector
from ..host.host import Host
from ..host.kubernetes import etcd_servers
from ..host.manifest_flags import flag
from ..kube.client import KubeApi, open_api
from ..run_lock import host_lock_file
from ..run_lock.lease_holder import LeaseHolder
from ..run_lock.lock import RunIdentity
from .api_servers import ApiServers
from .run import defragment_if_worthwhile

READ_SECONDS, CHANGE_SECONDS, STEP_SECONDS = 2.0, 10.0, 300.0
FILE_FLAGS = {"ca": "etcd-cafile", "cert": "etcd-certfile", "key": "etcd-keyfile"}


def _connect(endpoints: Sequence[str]) -> KubeApi:
    return open_api({"kubeconfig": ADMIN_CONF, "endpoints": list(endpoints), "timeout": 0}, dry_run=False)


def run(endpoints: Sequence[str]) -> list[str]:
    """Connects to etcd as this host's API server does, which works for stacked and external etcd."""
    run_id = f"root@{os.uname().nodename}:{os.getpid()}:{secrets.token_hex(4)}"
    # A run that started while the API was down has locked the hosts instead of the Lease.
    if holder := host_lock_file.read_holder({"run": run_id, "place": run_id, "cluster": endpoints[0]}, time.time()):
        return [f"Skipped, because another run has locked this host: {holder}"]
    manifest = Host().read_text(f"{STATIC_PODS}/kube-apiserver.yaml") or ""
    urls, files = etcd_servers(manifest), {name: flag(manifest, option) for name, option in FILE_FLAGS.items()}
    if not urls:
        return ["Skipped, because this host's API server is stopped"]
    read, change = (connector({**files, "timeout": seconds}) for seconds in (READ_SECONDS, CHANGE_SECONDS))
    runner = MembershipRunner(
        lambda: observe(urls, read), change, lambda _url: False, MembershipTimeouts(wait=STEP_SECONDS)
    )
    servers = ApiServers(_connect, endpoints, int(flag(manifest, "secure-port") or 6443))
    lock = LeaseHolder(lambda: _connect(endpoints), RunIdentity(run_id, DEFRAG_SERVICE))
    return defragment_if_worthwhile(runner, lambda: observe(urls, read, hashes=True), lock, servers)


def main(argv: Sequence[str] | None = None) -> int:
    """Return 1 after an error, so that the systemd unit shows as failed."""
    parser = argparse.ArgumentParser(prog="quorum-kubeadm-defrag", description=__doc__)
    parser.add_argument("endpoints", nargs="+", help="URLs of the API, the VIP first")
    try:
        sys.stdout.write("".join(f"{line}\n" for line in run(parser.parse_args(argv).endpoints)))
    except KubeadmError as exc:
        sys.stderr.write(f"{exc}\n")
        return 1
    return 0
