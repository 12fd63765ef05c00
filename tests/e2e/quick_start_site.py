# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster that a new user gets: `init` writes its inventory, so it has local proxies, backups and no VIP."""

from __future__ import annotations

import secrets
import shutil
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from lab import delivered, nodes, publishing, quick_start, version
from lab.podman import inside, network_of
from lab.settings import Settings
from lab.shell import parallel
from tests.e2e.kubectl_probe import KubectlProbe, kubectl_probing
from tests.e2e.support import Site
from tests.e2e.upgrading import E2E_RATE, OUTAGE_SECONDS
from tests.lanes import KUBE_VERSION

PLANES = quick_start.MACHINES
# It joins later, and then stays up, so the probers use its proxy.
WORKER = "w1"
PROXY = https_url(local_proxy.ADDRESS, local_proxy.PORT)
BACKUP, RENEWAL = "quorum-kubeadm-etcd-backup", "quorum-kubeadm-certificates"
# init writes these itself, or they are the collection's defaults.
NOT_OVERRIDDEN = ("ansible_user", "ansible_become", "kube_source")
# A scheduled backup starts a second etcd, and misses a peer that is off. No result may depend on the time of day.
POSTPONE = """
set -e
for unit in {units}; do
    mkdir -p /etc/systemd/system/$unit.timer.d
    printf '[Timer]\\nOnCalendar=\\nOnCalendar={when} UTC\\n' >/etc/systemd/system/$unit.timer.d/e2e.conf
done
"""
POSTPONE_SECONDS = 5 * 3600


class QuickStartSite(Site):
    """A sudo user with a password installs it from the mock upstream. The inventory alone sets the version."""

    def __init__(self, settings: Settings, work: Path, kube_version: str) -> None:
        super().__init__(settings, (*PLANES, WORKER), work, kube_version, public=True)
        # Campaigns in a lab of the same name must not find this inventory.
        self.cluster.work /= "quick-start"
        self.cluster.proxy_node = WORKER
        self.passes_version = False
        # The tests search the logs for the password, so it must not be an ordinary word.
        self.password = f"sudo-{secrets.token_hex(8)}"
        self.init_output = ""

    @property
    def haproxy_nodes(self) -> list[str]:
        return self.cluster.names

    def create(self) -> None:
        """Start fresh machines, run `init` on the control planes, and add what containers and the mock need."""
        nodes.down(self.settings)
        shutil.rmtree(self.inventory, ignore_errors=True)
        nodes.up(self.settings, self.cluster.names)
        self.provision()
        with tempfile.NamedTemporaryFile("w", encoding="utf-8") as password:
            print(self.password, file=password, flush=True)
            login = ("--user", delivered.USER, "--become-password-file", password.name)
            self.init_output = quick_start.init(self.settings, self.inventory, self.version, *login)
        mock = delivered.upstream_variables(publishing.ensure(self.settings, *self.releases), self.password)
        needed = {name: value for name, value in mock.items() if name not in NOT_OVERRIDDEN}
        quick_start.write_overrides(self.inventory, quick_start.container_settings() | needed)

    def provision(self, names: Sequence[str] = ()) -> None:
        """Prepare these nodes, or all. The inventory stays as it is."""
        names = names or self.cluster.names
        delivered.use_upstream(publishing.ensure(self.settings, *self.releases), names, self.password)
        when = time.strftime("%F %T", time.gmtime(time.time() + POSTPONE_SECONDS))
        script = POSTPONE.format(units=f"{BACKUP} {RENEWAL}", when=when)
        parallel(lambda name: inside(self.settings, name, script), names)

    def add_worker(self) -> None:
        """Add the worker to hosts.yml."""

        def add(children: dict[str, Any]) -> None:
            children["kube_node"]["hosts"][WORKER] = {"ansible_host": self.settings.node(WORKER).address}

        _edit_hosts(self.inventory, [add])

    def pin_version(self, kube_version: str) -> None:
        """Update kube_version in the inventory, as the manual says to do after an upgrade."""
        version.record(self.inventory, kube_version)
        self.version = kube_version

    def edit(self, *changes: Callable[[dict[str, Any]], None]) -> Path:
        directory = Path(tempfile.mkdtemp(dir=self.work))
        shutil.copytree(self.inventory, directory, ignore=shutil.ignore_patterns(".*"), dirs_exist_ok=True)
        _edit_hosts(directory, changes, kube_kubeconfig=str(self.cluster.kubeconfig))
        return directory

    def behind_proxy(self) -> AbstractContextManager[None]:
        """In this block, the calling thread reaches the worker's proxy at PROXY."""
        return network_of(self.settings, WORKER)

    def probing_kubectl(self) -> AbstractContextManager[KubectlProbe]:
        """Run the README's kubectl command repeatedly, with the kubeconfig that the playbooks maintain."""
        kubectl = self.settings.cache / "bundles" / KUBE_VERSION / "bin" / "kubectl"
        return kubectl_probing(kubectl, self.cluster.kubeconfig, rate=E2E_RATE, kill_seconds=OUTAGE_SECONDS)


def _edit_hosts(directory: Path, changes: Sequence[Callable[[dict[str, Any]], None]], **variables: str) -> None:
    path = directory / "hosts.yml"
    content = yaml.safe_load(path.read_text(encoding="utf-8"))["all"]
    for change in changes:
        change(content["children"])
    grouped = {name for group in content["children"].values() for name in group["hosts"]}
    content["hosts"] = {name: host for name, host in content["hosts"].items() if name in grouped}
    content |= {"vars": variables} if variables else {}
    path.write_text(yaml.safe_dump({"all": content}, sort_keys=False), encoding="utf-8")
