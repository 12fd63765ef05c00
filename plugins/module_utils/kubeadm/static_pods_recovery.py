# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""End a restart of static pods that was interrupted, through injected I/O. Needs neither the API nor etcd's quorum.

The saved manifests are the restart's journal. If all new pods were started and work, it is committed. Otherwise it is
rolled back.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from ..common import polling
from ..host.etcd_manifest import with_guard
from .static_pods import COMPONENTS, ETCD, POLL_SECONDS, StaticPodRunner, upgrades_etcd

# How long etcd has before its clients start anyway, and how long the kubelet has to start a pod.
START_SECONDS = 30.0


@dataclass(frozen=True)
class StaticPodRecovery:
    """restore_files: brings back the files that were saved together with the manifests."""

    runner: StaticPodRunner
    restore_files: Callable[[], None]
    restart_kubelet: Callable[[], None]

    def run(self) -> list[str]:
        """Returns the steps. Pods that stay unhealthy are no error, because the other etcd members may be down."""
        pods = self.runner.pods
        saved, current = pods.saved_manifests(), pods.manifests()
        if set(saved) <= set(current) and self._new_manifests_work(saved, current):
            pods.delete_saved()
            return ["keep the new manifests, which work"]
        names = [name for name in COMPONENTS if name in saved and not self._must_stay(name, saved, current)]
        for name in reversed(names):
            pods.remove(name)
        self.runner.wait_until_stopped(names)
        self.restore_files()
        for name in names:
            pods.write_manifest(name, with_guard(saved[name]) if name == ETCD else saved[name])
            if name == ETCD:
                self._become_healthy({ETCD: saved[ETCD]}, START_SECONDS)
        pods.delete_saved()
        # A kubelet that cannot reach an API server may never finish the old pods, and so never start these.
        if self._wait(lambda: not all(map(pods.is_running, names)), START_SECONDS):
            self.restart_kubelet()
        self._become_healthy(pods.manifests(), self.runner.timeout)
        return [f"start {name} from its saved manifest" for name in names]

    def _new_manifests_work(self, saved: Mapping[str, str], current: Mapping[str, str]) -> bool:
        """An old container can be healthy too, which says nothing about the new manifest."""
        is_healthy = self._become_healthy(current, self.runner.timeout)
        return is_healthy and not any(self.runner.pods.differences(name, current[name]) for name in saved)

    def _must_stay(self, name: str, saved: Mapping[str, str], current: Mapping[str, str]) -> bool:
        """Quorum may depend on a healthy member, and an upgraded one may have converted its data."""
        if name != ETCD or ETCD not in current:
            return False
        return upgrades_etcd(saved, current) or not self.runner.pods.health_problem(ETCD, current[ETCD])

    def _become_healthy(self, manifests: Mapping[str, str], seconds: float) -> bool:
        problem = self.runner.pods.health_problem
        return not self._wait(lambda: any(problem(name, text) for name, text in manifests.items()), seconds)

    def _wait(self, is_pending: Callable[[], bool], seconds: float) -> bool:
        """Returns whether it is still pending."""
        clock = polling.Clock(self.runner.clock, self.runner.sleep)
        return bool(polling.wait(is_pending, seconds, POLL_SECONDS, clock))
