# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab of `first-use` and `quick-start`: machines as a cloud delivers them, and a new user's controller."""

from __future__ import annotations

import json
import re
import shlex
import tempfile
from collections.abc import Collection, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from lab import addons, nodes, publishing
from lab.debian import SUITES
from lab.podman import inside
from lab.quick_start import container_settings
from lab.settings import CHECKOUT
from lab.shell import parallel, run
from tests.e2e.support import PLAYBOOK, Run, Site
from tests.faults.first_use.first_use_controller import HOME, Controller
from tests.faults.support import logged_run
from tests.faults.support.logged_campaign import LoggedCampaign
from tests.faults.support.steps import eventually, require
from tests.quick_start import ARCHIVE

USER, INVENTORY, OVERRIDES = "ubuntu", "cluster", "containers.json"
KUBECONFIG = f"{INVENTORY}/.kube/config"
SOURCES = "checkout.tar"
MINUTES = 30
# The collection must install HAProxy itself. Without the bundles, it can only use its default sources.
PREPARE = f"""
set -e
if ! id {USER} >/dev/null 2>&1; then
    useradd --create-home --shell /bin/bash --password '*' {USER}
    echo '{USER} ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/{USER}
    chmod 440 /etc/sudoers.d/{USER}
    printf 'PermitRootLogin no\\nAuthorizedKeysFile .ssh/authorized_keys\\n' >/etc/ssh/sshd_config.d/00-cloud.conf
    systemctl restart ssh
    dpkg --purge haproxy keepalived >/dev/null
fi
install -d -m 700 -o {USER} ~{USER}/.ssh
! mountpoint -q {nodes.BUNDLES} || umount {nodes.BUNDLES}
"""
ANSIBLE_WARNING = re.compile(r"^(?:\[(?:DEPRECATION )?WARNING\]|\S+\.py:\d+: \w*Warning:).*", re.MULTILINE)


def warnings_problem(ended: Run) -> str:
    found = ANSIBLE_WARNING.findall(ended.text)
    return f"Ansible has printed {' '.join(found)[:300]}" if found else ""


def failure(command: str, ended: Run) -> str:
    """Why a command has failed, or ""."""
    end = " ".join(ended.text.split())[-400:]
    return f"`{command}` ended with status {ended.status}: {end}" if ended.status else ""


class FirstUseLab(LoggedCampaign):
    """The containers and the controller's directory hold all state, so that a new process can resume at any step."""

    def __init__(self, site: Site, campaign: str) -> None:
        super().__init__(site, campaign)
        self.work = site.cluster.work / campaign
        self.controller = Controller(self.work / "controller")
        self.suite = SUITES[0]
        self.binaries = site.settings.cache / "bundles" / site.version / "bin"

    @cached_property
    def upstream(self) -> publishing.MockUpstream:
        return publishing.ensure(self.site.settings, *self.site.releases)

    def dns_name(self, name: str) -> str:
        return f"{name}.{addons.DOMAIN}"

    def address(self, name: str) -> str:
        return self.site.settings.node(name).address

    def start_again(self, names: Sequence[str]) -> None:
        """Replace the whole lab with these fresh machines, and empty the home directory."""
        self.controller.create()
        nodes.down(self.site.settings)
        vars(self).pop("upstream", None)
        self.replace_machines(names)

    def provide_kubectl(self) -> None:
        self.controller.provide(self.binaries / "kubectl")

    def deliver_archive(self) -> None:
        """Build the collection's archive from the working tree, and put it into the home directory."""
        with tempfile.TemporaryDirectory() as folder:
            run([PLAYBOOK.with_name("ansible-galaxy"), "collection", "build", "--output-path", folder], cwd=CHECKOUT)
            (archive,) = Path(folder).glob(ARCHIVE)
            self.controller.write(f"{HOME}/{archive.name}", archive.read_bytes())

    def deliver_checkout(self) -> None:
        """Copy the working tree into the home directory, and change to it."""
        names = run(["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"], cwd=CHECKOUT).stdout
        archive = str(self.controller.path(f"{HOME}/{SOURCES}"))
        pack = ["tar", "-cf", archive, "--ignore-failed-read", "--null", "-T", "-"]
        run(pack, cwd=CHECKOUT, stdin=names.encode())
        self.shell(f"mkdir -p ~/checkout && cd ~/checkout && tar -xf ~/{SOURCES}")

    def update_collection(self) -> None:
        """A resumed step must run the current code. The inventory and the environment stay."""
        if self.controller.path(f"{HOME}/{SOURCES}").exists():
            self.deliver_checkout()
        else:
            self.deliver_archive()
            self.shell(f'cd "$(dirname ~/*/MANIFEST.json)" && tar -xzf ~/{ARCHIVE}')

    def replace_machines(self, names: Sequence[str]) -> None:
        """Fresh machines have new host keys, which the user has not accepted."""
        self.controller.disconnect()
        nodes.recreate(self.site.settings, names, self.suite)
        self.prepare(names)

    def prepare(self, names: Sequence[str]) -> None:
        """Call it again after a container has restarted. `nodes.up` would recreate it, because it refuses root."""
        settings = self.site.settings
        authorize = f"echo {shlex.quote(self.controller.public_key)} >~{USER}/.ssh/authorized_keys"
        parallel(lambda name: inside(settings, name, PREPARE + authorize), names)
        publishing.make_known(self.upstream, names)
        for name in names:
            self.controller.resolve(self.dns_name(name), self.address(name))

    def accept_host_keys(self, names: Sequence[str]) -> None:
        """Replace the known keys of these machines with those on their disks."""
        known = f"{HOME}/.ssh/known_hosts"
        for name in names:
            key = " ".join(self.site.on(name, "cat", "/etc/ssh/ssh_host_ed25519_key.pub").split()[:2])
            for host in (self.dns_name(name), self.address(name)):
                self.shell(f"touch {known} && ssh-keygen -q -R {host} >/dev/null 2>&1; echo '{host} {key}' >>{known}")

    def add_overrides(self, directory: str = INVENTORY) -> None:
        """Add one file to an inventory directory, with what containers and the mock upstream need."""
        variables = container_settings()
        variables["kube_source_key_fingerprint"] = self.upstream.fingerprint
        variables["kube_source_checksums"] = self.upstream.all_checksums
        # swapoff in a container would turn off the swap of this machine. Only group_vars outrank init's choice.
        if len(Path("/proc/swaps").read_text(encoding="ascii").splitlines()) > 1:
            for group in ("kube_control_plane", "kube_node"):
                self.controller.write(f"{directory}/group_vars/{group}.yml", "kube_host_swap: keep\n")
        self.controller.write(f"{directory}/{OVERRIDES}", json.dumps({"all": {"vars": variables}}, indent=1))

    def override_checksum(self, url: str, checksum: str) -> None:
        """Accept the lab's copy of a file that differs from upstream's."""
        name = f"{INVENTORY}/{OVERRIDES}"
        content = json.loads(self.controller.path(name).read_text(encoding="utf-8"))
        content["all"]["vars"]["kube_source_checksums"][url] = checksum
        self.controller.write(name, json.dumps(content, indent=1))

    def shell(self, command: str, check: bool = True) -> Run:
        """Run a command as the user. With `check`, it must succeed without a warning from Ansible."""
        self.progress(f"$ {command[:160]}")
        ended = logged_run.command(self.controller.argv(command), command, self.log, 60 * MINUTES)
        problem = failure(command, ended) or warnings_problem(ended)
        require(not (check and problem), problem)
        return ended

    def kubectl(self, *words: str) -> str:
        return self.shell(shlex.join(["kubectl", "--kubeconfig", KUBECONFIG, *words])).text

    def nodes(self) -> dict[str, dict[str, Any]]:
        return {node["metadata"]["name"]: node for node in json.loads(self.kubectl("get", "nodes", "-ojson"))["items"]}

    def check_kubelets(self, version: str) -> None:
        found = {node["status"]["nodeInfo"]["kubeletVersion"] for node in self.nodes().values()}
        require(found == {f"v{version}"}, f"the kubelets run {sorted(found)}")

    def wait_until_ready(self, names: Collection[str]) -> None:
        """The cluster must have exactly these nodes."""

        def problem() -> str:
            found = {name: is_ready(node) for name, node in self.nodes().items()}
            return "" if found == dict.fromkeys(names, True) else f"the nodes are Ready as follows: {found}"

        eventually(problem)
