# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane's static pods, for every test of code that stops, starts or probes them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import without_guard
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import COMPONENTS
from tests.unit.doubles.clock import FakeClock
from tests.unit.doubles.killed import Killed


class FakeStaticPods:
    """Implements StaticPodIo with manifests, processes and a clock.

    A process starts or exits shortly after its manifest appears or disappears. Like the real kubelet, this one is slow
    to notice a manifest that is replaced while its process is running. If `instant`, processes follow at once.
    """

    ends_after, starts_after, replaces_after = 1.0, 1.0, 12.0

    def __init__(self, running: Mapping[str, str], *, instant: bool = False) -> None:
        self.clock = FakeClock(on_sleep=self._run_kubelet)
        self.instant = instant
        self.files: dict[str, str] = dict(running)
        self.aside: dict[str, str] = {}
        self.running: dict[str, str] = dict(running)
        self.due: dict[str, float] = {}
        # The manifests whose processes respond with 503, and other health problems by component.
        self.ill: set[str] = set()
        self.problems: dict[str, str] = {}
        # The components that the kubelet neither starts nor stops, and those that ignore SIGTERM.
        self.stuck: set[str] = set()
        self.frozen: set[str] = set()
        # The components that it does not start until its backoff is reset, and the number of such requests.
        self.backed_off: set[str] = set()
        self.backoff_checks = 0
        # Second manifests of a pod, which the kubelet prefers once it starts the pod again.
        self.copies: dict[str, str] = {}
        # The manifests that kubeadm generates, and the arguments of each call.
        self.generated: dict[str, str] = {}
        self.asked_for: list[tuple[object, ...]] = []
        self.log: list[str] = []
        self.effects = 0
        self.dies_after = -1

    def effect(self, words: str) -> None:
        """Log a change. The run is killed after change number `dies_after`."""
        if self.instant:
            self.running = dict(self.files)
        self.log.append(words)
        self.effects += 1
        if self.effects == self.dies_after:
            raise Killed

    def manifests(self) -> dict[str, str]:
        return dict(self.files)

    def saved_manifests(self) -> dict[str, str]:
        return dict(self.aside)

    def save_manifest(self, component: str) -> None:
        self.aside.setdefault(component, self.files[component])
        self.effect(f"copy {component}")
        del self.files[component]
        self.effect(f"stop {component}")

    def remove(self, component: str) -> None:
        self.files.pop(component, None)
        self.effect(f"remove {component}")

    def write_manifest(self, component: str, text: str) -> None:
        assert component not in self.running, f"the old {component} still runs"
        self.files[component] = text
        self.effect(f"start {component}")

    def delete_saved(self) -> None:
        self.aside.clear()
        self.effect("forget")

    def is_running(self, component: str) -> bool:
        return component in self.running

    def stop_processes(self, component: str, *, by_force: bool) -> None:
        self.log.append(f"{'kill' if by_force else 'tell'} {component}")
        if by_force or component not in self.frozen:
            del self.running[component]

    def health_problem(self, component: str, manifest: str) -> str:
        if component not in self.running:
            return "it is not running"
        return "503" if self.running[component] in self.ill else self.problems.get(component, "")

    def differences(self, component: str, manifest: str) -> list[str]:
        running = self.running.get(component, manifest)
        return [] if without_guard(running) == without_guard(manifest) else [f"it runs {running}"]

    def reset_backoff(self, components: Sequence[str]) -> None:
        self.backoff_checks += 1
        if self.backed_off & set(components):
            self.backed_off.clear()

    def recent_log(self, component: str) -> str:
        return f"the log of {component}"

    def generate_manifests(self, *arguments: object) -> dict[str, str]:
        self.asked_for.append(arguments)
        return dict(self.generated)

    def _run_kubelet(self) -> None:
        for name in COMPONENTS:
            if self.running.get(name) == self._preferred(name) or name in self.stuck | self.backed_off:
                self.due.pop(name, None)
                continue
            wait = self.ends_after if name not in self.files else self.starts_after
            if name in self.files and name in self.running:
                wait = self.replaces_after
            if self.clock.time >= self.due.setdefault(name, self.clock.time + wait):
                self.due.pop(name)
                self._change(name)

    def _preferred(self, name: str) -> str | None:
        return self.copies.get(name, self.files[name]) if name in self.files else None

    def _change(self, name: str) -> None:
        if name in self.running:
            del self.running[name]
            self.log.append(f"end {name}")
        else:
            self.running[name] = self.copies.get(name, self.files[name])
            self.log.append(f"begin {name}")

    def wait_until_healthy(self, seconds: float) -> None:
        for _ in range(int(seconds / 0.1)):
            self.clock.sleep(0.1)

    def reset(self, running: Mapping[str, str]) -> None:
        """Set the manifests and their processes, as if they had been running all along."""
        self.files, self.running = dict(running), dict(running)
