# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab of the campaign `quick-start`: the user's inventory and kubeconfig, and the clients that measure gaps."""

from __future__ import annotations

import json
import re
import shlex
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_report import longest_gap
from bench.priority import PROBER_NICE, SERVER_NICE, prioritizing
from lab import faults
from lab.background import repeating
from lab.errors import LabError
from lab.podman import containers
from tests.e2e.kubectl_probe import KILL_SECONDS, KubectlProbe, kubectl_probing
from tests.e2e.observer import API_ERRORS, connect
from tests.e2e.support import Run, Site
from tests.faults.first_use.first_use_lab import INVENTORY, KUBECONFIG, FirstUseLab, failure, warnings_problem
from tests.faults.first_use.first_use_runbooks import HOSTS, SETTINGS
from tests.faults.networking.proxy_lab import context_servers
from tests.faults.support.steps import Failed, Passed, require

PLANES, NODES = "kube_control_plane", "kube_node"
# The probes continue for this long after an operation, whose last change may take effect late.
AFTER_SECONDS = 3.0
CLIENT_PAUSE, CLIENT_TIMEOUT = 0.25, 2.0
# A kubectl process costs up to 0.2 s of CPU time, which the operation then lacks. A gap is at least 1/rate.
RATE, RATE_WITHOUT_LIMIT = 2.0, 0.5
# kubectl with the user's /etc/hosts, and with the CPU priority that every prober has. It needs no garbage collection.
PROBED_KUBECTL = """\
#!/bin/sh
GOGC=off exec setsid unshare --mount --propagation private sh -c '
    mount --bind "$0" /etc/hosts || exit
    {{ echo {nice} >/proc/self/autogroup; }} 2>/dev/null
    exec nice -n -10 "$@"' {hosts} {kubectl} "$@"
"""
NO_LEASE = re.compile(
    r"^\[WARNING\]: Until the API responds, the lock is only valid on this Ansible host", re.MULTILINE
)
Kept = TypeVar("Kept")


def playbook(name: str, *options: str) -> str:
    """The command that runs a playbook with these extra variables."""
    return " ".join([f"ansible-playbook quorum.kubeadm.{name} -i {INVENTORY}", *(f"-e {one}" for one in options)])


def with_hosts(inventory: Mapping[str, Any], addresses: Mapping[str, str], groups: Sequence[str]) -> dict[str, Any]:
    """A copy of init's hosts.yml in which these hosts have these addresses, and are in these groups."""
    content: dict[str, Any] = json.loads(json.dumps(inventory))
    for name, address in addresses.items():
        content["all"]["hosts"].setdefault(name, {}).update(ansible_host=address, kube_node_ip=address)
        for group in groups:
            content["all"]["children"][group]["hosts"].setdefault(name, None)
    return content


class QuickStartLab(FirstUseLab):
    """A host is a name in the inventory, and a machine is a container. They differ after a replacement."""

    def __init__(self, site: Site, campaign: str) -> None:
        super().__init__(site, campaign)
        # What the current step has measured, and its failures that leave the cluster usable.
        self.notes: list[str] = []
        self.problems: list[str] = []
        # The steps that have reached their end.
        self.completed: set[int] = set()

    def step(self, action: Callable[[QuickStartLab], None]) -> str:
        """Run one step, and return its result."""
        self.notes, self.problems = [], []
        try:
            action(self)
        except LabError as exc:
            self.problems.insert(0, str(exc))
        else:
            self.completed.add(self.number)
            for path in self.controller.root.glob(f"step-{self.number}-*.json"):
                path.unlink()
        self.read_version()
        note = "; ".join(self.notes)
        return Failed("; ".join(self.problems), note) if self.problems else Passed(note)

    def once(self, key: str, compute: Callable[[], Kept]) -> Kept:
        """The value that an unfinished attempt at this step has computed, or else a new one."""
        path = self.controller.root / f"step-{self.number}-{key}.json"
        if not path.exists():
            path.write_text(json.dumps(compute()), encoding="utf-8")
        kept: Kept = json.loads(path.read_text(encoding="utf-8"))
        return kept

    def expect(self, condition: object, problem: str) -> None:
        """Record a failure after which the campaign can continue."""
        if not condition:
            self.progress(f"FAILED: {problem}")
            self.problems.append(problem)

    def note(self, text: str) -> None:
        self.progress(text)
        self.notes.append(text)

    def measured(self, what: str, seconds: float, limit: float | None = None) -> None:
        self.note(f"{what}: {seconds:.2f} s" if seconds < 10 else f"{what}: {seconds:.1f} s")
        if limit is not None:
            self.expect(seconds <= limit, f"{self.notes[-1]}, but the limit is {limit:g} s")

    def run(self, command: str, limit: float | None = None, *, is_outage: bool = False) -> Run:
        """Run and time a playbook that must succeed. In an outage, it may warn that it has no Lease."""
        began = time.monotonic()
        ended = self.shell(command, check=False)
        require(not ended.status, failure(command, ended))
        name = re.sub(r".*?quorum\.kubeadm\.(\w+).*", r"\1", command)
        self.measured(f"`{name}`", time.monotonic() - began, limit)
        warnings = warnings_problem(replace(ended, text=NO_LEASE.sub("", ended.text)) if is_outage else ended)
        self.expect(not warnings, warnings)
        return ended

    def _read(self, name: str) -> dict[str, Any]:
        return dict(yaml.safe_load(self.controller.path(name).read_text(encoding="utf-8")))

    def _write(self, name: str, content: Mapping[str, Any]) -> None:
        self.controller.write(name, yaml.safe_dump(dict(content), sort_keys=False))

    def read_version(self) -> None:
        with suppress(FileNotFoundError):
            self.site.version = self._read(SETTINGS)["kube_version"]

    def set_variables(self, **values: object) -> None:
        """Edit the inventory's settings. None removes a variable."""
        self._write(SETTINGS, {name: one for name, one in (self._read(SETTINGS) | values).items() if one is not None})

    def hosts(self, group: str = NODES) -> dict[str, str]:
        """The address of each member, in the inventory's order."""
        content = self._read(HOSTS)["all"]
        return {name: content["hosts"][name]["kube_node_ip"] for name in content["children"][group]["hosts"]}

    def assign(self, machines: Mapping[str, str], *groups: str) -> None:
        """Give each host its machine's address, and add it to the groups."""
        addresses = {host: self.address(machine) for host, machine in machines.items()}
        self._write(HOSTS, with_hosts(self._read(HOSTS), addresses, groups))

    def delete_host(self, name: str) -> None:
        content = self._read(HOSTS)
        for group in (content["all"], *content["all"]["children"].values()):
            group["hosts"].pop(name, None)
        self._write(HOSTS, content)

    def machine(self, host: str) -> str:
        address = self.hosts()[host]
        return next(name for name in containers(self.site.settings) if self.address(name) == address)

    def create(self, machines: Sequence[str]) -> list[str]:
        """Start fresh machines, and accept their host keys."""
        self.replace_machines(machines)
        self.accept_host_keys(machines)
        return list(machines)

    def spare_machines(self, count: int) -> list[str]:
        """Fresh machines for control plane nodes, at addresses that the cluster has never used."""
        used = max(one.node.index for one in containers(self.site.settings).values() if one.node.role == "cp")
        return self.once("spare", lambda: self.create([f"cp{used + 1 + offset}" for offset in range(count)]))

    def power_off(self, machines: Sequence[str]) -> None:
        existing = containers(self.site.settings)
        self.progress(f"powering off {', '.join(machines)}")
        faults.kill(self.site.settings, [name for name in machines if existing[name].running])

    @property
    def kubeconfig(self) -> Path:
        return self.controller.path(KUBECONFIG)

    def contexts(self) -> dict[str, str]:
        """The address of each context's server, starting with the current context."""
        return {name: str(urlsplit(url).hostname) for name, url in context_servers(self.kubeconfig).items()}

    def context_of(self, host: str) -> str:
        return next(name for name in self.contexts() if name.endswith(f"/{host}"))

    def current_host(self) -> str:
        """The control plane node that kubectl uses."""
        address = next(iter(self.contexts().values()))
        found = [name for name, own in self.hosts(PLANES).items() if own == address]
        require(found, f"the kubeconfig points to {address}, which is not a control plane node")
        return found[0]

    def check_cluster(self) -> None:
        """kubectl must list the inventory's nodes as Ready, and have a context for each control plane node."""
        self.wait_until_ready(self.hosts())
        found, wanted = set(self.contexts().values()), set(self.hosts(PLANES).values())
        self.expect(found == wanted, f"the kubeconfig has the servers {sorted(found)} instead of {sorted(wanted)}")

    def probe(
        self, kubeconfig: Path, rate: float, *, write: bool = False, kill_seconds: float = KILL_SECONDS
    ) -> AbstractContextManager[KubectlProbe]:
        paths = {"hosts": self.controller.hosts, "kubectl": self.binaries / "kubectl"}
        text = PROBED_KUBECTL.format(nice=PROBER_NICE, **{key: shlex.quote(str(one)) for key, one in paths.items()})
        script = self.work / "probed-kubectl"
        # Another probe may be running it.
        if not script.exists() or script.read_text(encoding="utf-8") != text:
            script.write_text(text, encoding="utf-8")
            script.chmod(0o755)
        return kubectl_probing(script, kubeconfig, rate=rate, write=write, kill_seconds=kill_seconds)

    @contextmanager
    def probed(
        self, limit: float | None = None, kubeconfig: Path | None = None, server_nice: int = SERVER_NICE
    ) -> Iterator[KubectlProbe]:
        """Record the longest gap that new kubectl processes see during the block."""
        rate = RATE if limit or kubeconfig else RATE_WITHOUT_LIMIT
        with prioritizing(self.site.settings, server_nice), self.probe(kubeconfig or self.kubeconfig, rate) as probe:
            yield probe
            time.sleep(AFTER_SECONDS)
        gap = probe.longest_gap()
        began = time.strftime("%H:%M:%S", time.localtime(time.time() - time.monotonic() + gap.begin))
        self.progress(f"the longest gap began at {began}; errors: {probe.errors.most_common(3)}")
        counts = f"{probe.errors.total()} of {len(probe.attempts)} failed"
        self.measured(f"kubectl's longest gap ({counts})", gap.seconds, limit)

    @contextmanager
    def long_running_client(self) -> Iterator[None]:
        """Record the longest gap of a client that loads the kubeconfig once, and reconnects to the same server."""
        successes: list[float] = []
        host = self.current_host()
        with connect(self.kubeconfig.read_text(encoding="utf-8"), retries=0) as api:

            def read() -> None:
                with suppress(*API_ERRORS):
                    api.core.read_namespace("default", _request_timeout=CLIENT_TIMEOUT)
                    successes.append(time.monotonic())

            began = time.monotonic()
            with repeating(read, CLIENT_PAUSE):
                yield
        gap = longest_gap(successes, began, time.monotonic())
        self.measured(f"the longest gap of a long-running client of {host}", gap.seconds)
