# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `first-use` that run only `init`."""

from __future__ import annotations

import ipaddress
import json
import re
from collections.abc import Sequence
from typing import Any

from lab import network, nodes
from lab.podman import inside
from lab.shell import run
from tests import quick_start
from tests.e2e.support import Run
from tests.faults.first_use.first_use_controller import HOME
from tests.faults.first_use.first_use_lab import INVENTORY, USER, FirstUseLab, failure
from tests.faults.support.steps import Passed, require

INIT = "ansible-playbook quorum.kubeadm.init"
ACCEPT_KEYS = re.compile(r"^\s*((?:mkdir -p .* && )?printf '%s\\n' .* >> \S+)\s*$", re.MULTILINE)
# No container has this node's address.
ABSENT = "w9"
FOREIGN = "w2"
JOINED = """
set -e
mkdir -p /etc/kubernetes
printf 'kind: Config\\nclusters:\\n- cluster:\\n    server: https://{server}:6443\\n' >/etc/kubernetes/kubelet.conf
printf '[Service]\\nExecStart=/usr/bin/kubelet\\n' >/usr/lib/systemd/system/kubelet.service
systemctl daemon-reload
"""
# These overlap the collection's default networks of pods and Services.
ROUTES = ("10.244.7.0/24", "10.100.0.0/16")


def refused(lab: FirstUseLab, command: str, *words: str, directory: str = INVENTORY) -> Run:
    """`init` must fail with these words, and write no inventory."""
    ended = lab.shell(command, check=False)
    require(ended.status, f"`{command}` has succeeded")
    missing = [word for word in words if word not in " ".join(ended.text.split())]
    require(not missing, f"without printing {', '.join(missing)}, {failure(command, ended)}")
    require(not lab.controller.path(directory).exists(), f"`{command}` has failed, but has written {directory}")
    return ended


def accept_printed_keys(lab: FirstUseLab, command: str, names: Sequence[str]) -> None:
    """The first `init` must show each machine's real fingerprint, and one command that accepts them."""
    keys = [lab.site.on(name, "ssh-keygen", "-lf", "/etc/ssh/ssh_host_ed25519_key.pub").split()[1] for name in names]
    printed = ACCEPT_KEYS.findall(refused(lab, command, *keys).text)
    require(len(printed) == 1, f"init has printed {len(printed)} commands that accept the host keys")
    lab.shell(printed[0])


def host_variables(lab: FirstUseLab, directory: str) -> dict[str, dict[str, Any]]:
    return dict(json.loads(lab.shell(f"ansible-inventory -i {directory} --list").text)["_meta"]["hostvars"])


def _complicate_network(lab: FirstUseLab, names: Sequence[str]) -> dict[str, str]:
    """Add a second interface and the routes. Returns each machine's second address."""
    settings, addresses = lab.site.settings, {}
    for name in names:
        run(["podman", "network", "connect", network.second(settings), settings.container(name)])
        addresses[name] = lab.site.on(name, "ip", "-4", "-o", "address", "show", "dev", "eth1").split()[3]
    for route in ROUTES:
        lab.site.on(names[-1], "ip", "route", "add", route, "via", settings.gateway)
    return addresses


def _check_inventory(lab: FirstUseLab, directory: str, *choices: dict[str, str]) -> str:
    """The nodes must have the addresses of one of the choices. Returns a description of the inventory's networks."""
    hosts = host_variables(lab, directory)
    found = {name: host.get("kube_node_ip") for name, host in hosts.items()}
    require(found in choices, f"the node addresses in {directory} are {found}")
    aliases = {name: host.get("ansible_host") for name, host in hosts.items()}
    require(aliases == {name: f"my-{name}" for name in hosts}, f"{directory} has lost the SSH aliases: {aliases}")
    cidrs = [next(iter(hosts.values())).get(name, ROUTES[0]) for name in ("kube_pod_cidr", "kube_service_cidr")]
    overlaps = [
        cidr for cidr in cidrs for route in ROUTES if ipaddress.ip_network(cidr).overlaps(ipaddress.ip_network(route))
    ]
    require(not overlaps, f"the networks of pods and Services in {directory} are unset or overlap a route: {overlaps}")
    return f"nodes at {', '.join(map(str, found.values()))}, pods in {cidrs[0]}, Services in {cidrs[1]}"


def in_own_project(lab: FirstUseLab, names: Sequence[str]) -> str:
    """The next step replaces these machines and the home directory."""
    lab.start_again(names)
    lab.deliver_archive()
    for command in ("python3 -m venv .venv && . .venv/bin/activate", *quick_start.own_project()):
        lab.shell(command)
    return awkward_machines(lab, names)


def awkward_machines(lab: FirstUseLab, names: Sequence[str]) -> str:
    second = {name: ipaddress.ip_interface(address) for name, address in _complicate_network(lab, names).items()}
    aliases = (f"Host my-{name}\n  HostName {lab.dns_name(name)}\n  User {USER}\n" for name in names)
    lab.controller.write(f"{HOME}/.ssh/config", "".join(aliases))
    machines = "".join(f"my-{name}," for name in names)
    command = f"{INIT} -i {machines}"
    accept_printed_keys(lab, command, names)
    refused(lab, f"{command}{lab.address(ABSENT)}", lab.address(ABSENT))
    lab.shell(command)
    require(lab.controller.path("ansible.cfg").exists(), "init has not written ansible.cfg")
    on_second = {name: str(address.ip) for name, address in second.items()}
    chosen = _check_inventory(lab, INVENTORY, {name: lab.address(name) for name in names}, on_second)
    lab.shell(f"{command} -e init_dir=private -e init_network={second[names[0]].network}")
    _check_inventory(lab, "private", on_second)
    lab.add_overrides()
    checked = lab.shell(f"{quick_start.read().site} --check")
    require("Finished (check mode)" in checked.text, "site has not used the ansible.cfg that init has written")
    return Passed(f"{chosen}; `site --check` passes")


def on_running_cluster(lab: FirstUseLab, names: Sequence[str]) -> str:
    def contents() -> dict[str, bytes]:
        return {str(path): path.read_bytes() for path in lab.controller.path(INVENTORY).rglob("*") if path.is_file()}

    command, before = quick_start.read([lab.dns_name(name) for name in names]).init, contents()
    again = lab.shell(command, check=False)
    require(contents() == before, f"init has changed {INVENTORY}")
    require(again.status and "init_dir" in again.text, "init has not refused the existing directory with a next step")
    refused(lab, f"{command} -e init_dir=another", "init_add", directory="another")
    lab.replace_machines([FOREIGN])
    try:
        on_foreign_node(lab, FOREIGN)
    finally:
        nodes.remove(lab.site.settings, [FOREIGN])
    return Passed("the other cluster's node is an imitation: a stopped kubelet and its kubeconfig")


def on_foreign_node(lab: FirstUseLab, name: str) -> None:
    """The machine has what a join with kubeadm leaves behind."""
    run(["podman", "cp", lab.binaries / "kubelet", f"{lab.site.settings.container(name)}:/usr/bin/kubelet"])
    inside(lab.site.settings, name, JOINED.format(server=lab.address(ABSENT)))
    lab.accept_host_keys([name])
    command = f"{quick_start.read([lab.dns_name(name)]).init} -e init_dir=another"
    refused(lab, command, "quorum.kubeadm.adopt", directory="another")
