# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host operations that a drill needs: systemd units, static pods, nftables and the node's cordon."""

from __future__ import annotations

import os
import signal
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from ..common.next_steps import NextStep, Shell
from ..common.paths import KUBELET_CONF
from ..errors import CommandError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host, Result
from ..host.network import read_network
from ..host.ssh_session import read_ssh_session
from ..host.systemd import ENABLED, RUNNING, read_units
from ..kube.client import KubeApi, node_path, open_api
from ..kube.drain import set_cordon
from ..kubeadm.host import KubeadmHost
from ..kubeadm.run import read_marker
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods import ETCD
from ..kubeadm.static_pods_hold import StaticPodStatus
from ..reset.owned import DRILL_TABLE
from ..reset.scan import pod_processes
from .catalog import MAX_SECONDS, KilledService
from .expected import parse_election, parse_haproxy, parse_keepalived
from .partition_rules import Partition, parse_counters, ruleset
from .rollback import DROP_IN, PROGRAM, SERVICE, STATE, STAYS_STOPPED, TIMER, ArmedDrill, parse_armed, unit_files

SYSTEMCTL_SECONDS = 60.0
# A packet that any table drops is gone, so this needs no change to the host's firewall. A reboot removes it too.
BLOCK = (
    f"add table {DRILL_TABLE}; "
    f"add chain {DRILL_TABLE} forward {{ type filter hook forward priority -10; policy drop; }}"
)
UNBLOCK = f"add table {DRILL_TABLE}; delete table {DRILL_TABLE}"
# A process may fork between being listed and being killed.
KILL_ROUNDS = 3


class DrillHost:
    def __init__(self) -> None:
        self._host = KubeadmHost()
        self.pods = StaticPodHost()

    def armed(self) -> ArmedDrill | None:
        text = self._host.read_text(STATE)
        return None if text is None else parse_armed(text)

    def arm(self, drill: ArmedDrill, program: bytes) -> None:
        for path in (PROGRAM, STATE):
            make_folders(os.path.dirname(path))
        write_file(PROGRAM, program, 0o755)
        for path, text in unit_files(self._uptime() + drill.seconds).items():
            write_file(path, text, 0o644)
        write_file(STATE, drill.as_text(), 0o600)
        # The timer starts the service. Enabling it also covers a reboot.
        self._systemctl("enable", "--no-reload", SERVICE)
        self._systemctl("daemon-reload")
        self._systemctl("start", TIMER)

    def _uptime(self) -> float:
        """The seconds since systemd started. In a container, that can be long after the kernel's boot."""
        started = self._systemctl("show", "--value", "--property=UserspaceTimestampMonotonic")
        return time.monotonic() - int(started) / 1e6

    def rollback_problem(self) -> str:
        units = read_units(self._host, [SERVICE, TIMER])
        if units[TIMER].active != "active":
            return f"{TIMER} is {units[TIMER].active}"
        if units[SERVICE].enabled not in ENABLED:
            return f"{SERVICE} is {units[SERVICE].enabled}, so it would not start at boot"
        tried = self._host.run(["/usr/bin/python3", "-I", PROGRAM, "--check"], SYSTEMCTL_SECONDS)
        return f"the rollback program failed: {tried.text[-500:]}" if tried.code else ""

    def disarm(self) -> None:
        # The units do nothing without the state file, so an interruption after this line leaves only inert files.
        remove(STATE)
        for words in (("disable", SERVICE), ("stop", TIMER)):
            self._host.run(["systemctl", *words], SYSTEMCTL_SECONDS)
        for path in (*unit_files(0), PROGRAM):
            remove(path)
        self._host.run(["systemctl", "daemon-reload"], SYSTEMCTL_SECONDS)

    def stopped_services(self, services: Sequence[KilledService]) -> list[str]:
        units = read_units(self._host, [service.unit for service in services])
        return [name for name, unit in units.items() if unit.active not in RUNNING]

    def kill_services(self, services: Sequence[KilledService]) -> None:
        for service in services:
            path = DROP_IN.format(service.unit)
            make_folders(os.path.dirname(path))
            write_file(path, STAYS_STOPPED, 0o644)
        self._systemctl("daemon-reload")
        units = read_units(self._host, [service.unit for service in services])
        for service in services:
            if service.whole:
                self._systemctl("kill", "--signal=SIGKILL", service.unit)
            # systemd reports 0 for a service that has exited, and that would signal our own process group.
            elif pid := units[service.unit].main_pid:
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)

    def start_services(self, services: Sequence[KilledService]) -> None:
        for service in services:
            remove(DROP_IN.format(service.unit))
            with suppress(OSError):
                os.rmdir(os.path.dirname(DROP_IN.format(service.unit)))
        self._systemctl("daemon-reload")
        # In reverse order: the kubelet needs containerd.
        for service in reversed(services):
            self._host.run(["systemctl", "reset-failed", service.unit], SYSTEMCTL_SECONDS)
            self._systemctl("start", service.unit)

    def block_forwarding(self) -> None:
        self._nft(BLOCK)

    def addresses(self) -> list[str]:
        return [entry["address"] for entry in read_network(self._host)["addresses"]]

    def block_peers(self, partition: Partition, seconds: int) -> None:
        _nft_output(_load_rules(self._host, f"{UNBLOCK}\n{ruleset(partition, seconds)}"), DRILL_TABLE)

    def dropped_packets(self) -> dict[str, int]:
        return parse_counters(self._nft(f"list counters table {DRILL_TABLE}"))

    def unblock(self) -> None:
        self._nft(UNBLOCK)

    def kill_pods(self) -> None:
        for _round in range(KILL_ROUNDS):
            for pid in pod_processes(Host()):
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)

    def restart_kubelet(self) -> None:
        self._systemctl("restart", "kubelet.service")

    def uncordon(self, drill: ArmedDrill) -> None:
        set_cordon(self._api(drill), drill.node, "uncordoned")

    def check(self, drill: ArmedDrill) -> None:
        """Raise KubeadmError if this host could not roll back the drill."""
        if drill.drill.drained:
            self._api(drill).get(node_path(drill.node))
        if drill.drill.kills_all_pods:
            self._nft("--check", BLOCK)
        if drill.drill.kills_all_pods or drill.drill.partitioned:
            self.unblock()

    def _nft(self, *words: str) -> str:
        return _nft_output(self._host.run(["nft", *words], SYSTEMCTL_SECONDS), words[-1])

    def _api(self, drill: ArmedDrill) -> KubeApi:
        """The kubelet's credentials are allowed to uncordon its own node."""
        return open_api({"kubeconfig": KUBELET_CONF, "endpoints": list(drill.endpoints), "timeout": 30}, dry_run=False)

    def _systemctl(self, *words: str) -> str:
        result = self._host.run(["systemctl", *words], SYSTEMCTL_SECONDS)
        if result.code:
            step = NextStep("Check the log on the machine: ", Shell("journalctl -b"))
            raise CommandError(f"systemctl {words[0]} failed", where=words[-1], found=result.text, next_step=step)
        return result.out


def _nft_output(result: Result, where: str) -> str:
    if result.code:
        step = NextStep("Check that nftables is installed and works: ", Shell("nft list tables"))
        raise CommandError("nft failed", where=where, found=result.text, next_step=step)
    return result.out


def _load_rules(host: Host, rules: str, *options: str) -> Result:
    """Load the rules in one transaction. A large cluster's addresses would not fit on a command line."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(rules)
        file.flush()
        return host.run(["nft", *options, "-f", file.name], SYSTEMCTL_SECONDS)


def read_partition_support(host: Host) -> dict[str, Any]:
    """Read how Ansible is connected, and try the partition's rules in a dry run."""
    session = read_ssh_session(host)
    tried = _load_rules(host, ruleset(Partition(), MAX_SECONDS), "--check")
    problem = (tried.text.partition("\n")[0] or f"exit status {tried.code}") if tried.code else ""
    return {"ssh_client": session.client, "ssh_port": session.port, "nft_problem": problem}


def read_machine(host: Host, pods: StaticPodHost) -> dict[str, Any]:
    """Read this host's unfinished operations and its failover settings."""
    manifests = pods.manifests()
    texts = {
        parse_haproxy: host.read_text("/etc/haproxy/haproxy.cfg"),
        parse_keepalived: host.read_text("/etc/keepalived/keepalived.conf"),
        parse_election: manifests.get(ETCD),
    }
    settings = {name: value for parse, text in texts.items() for name, value in parse(text or "").items()}
    state = host.read_text(STATE)
    marker = read_marker(KubeadmHost())
    return {
        "running": parse_armed(state).name if state else "",
        "operation": str(marker.get("action") or "unknown") if marker else "",
        "stopped_pods": StaticPodStatus(manifests, pods.saved_manifests(), ()).stopped,
        "settings": settings,
    }
