# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster that all groups of the `supplied` campaign share."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from lab import addons, nodes
from tests.faults.addons import AddonCampaign
from tests.faults.addons_apps import Object, api_object
from tests.faults.steps import problem_of

MACHINES = ("lb1", "cp1", "w1", "w2")


class SuppliedCluster(AddonCampaign):
    """A cluster with Calico. Each group adds its add-ons and leaves those of the other groups installed."""

    machines = MACHINES
    network = "calico"
    later_versions = ()

    def chosen(self) -> dict[str, dict[str, Any]]:
        """The settings of the add-ons in the inventory, by name."""
        return {entry["name"]: entry["settings"] for entry in addons.listed(self.site.inventory)}

    def add(self, names: Sequence[str], settings: addons.AddonSettings | None = None) -> None:
        """Add these add-ons to the inventory. An add-on keeps its settings unless `settings` replaces them."""
        chosen = self.chosen()
        self.choose(list(dict.fromkeys([*chosen, *names])), {**chosen, **(settings or {})})

    def drop(self, *names: str) -> None:
        """Take these add-ons out of the inventory. `remove` uninstalls them."""
        rest = {name: settings for name, settings in self.chosen().items() if name not in names}
        self.choose(list(rest), rest)

    def uninstall(self, name: str) -> str:
        """Remove an add-on from the cluster and the inventory. Returns the problem, or ""."""
        if name in self.records() and (problem := self.remove(name).problem()):
            return problem
        self.drop(name)
        kinds = "validatingwebhookconfigurations,mutatingwebhookconfigurations"
        left = [title for title in self.site.kubectl("get", kinds, "-o", "name").split() if name in title]
        left += self.site.kubectl("-n", name, "get", "deployments,daemonsets,services", "-o", "name").split()
        labeled = (
            "apiservices,clusterroles,daemonsets,secrets,storageclasses",
            "-A",
            "-l",
            f"quorum.kubeadm/addon={name}",
        )
        left += self.site.kubectl("get", *labeled, "-o", "name").split()
        return f"left: {left}" if left else ""

    def install(self, label: str, names: Sequence[str], settings: addons.AddonSettings | None = None) -> str:
        """Add these add-ons and run site. Returns the problem, or ""."""
        self.add(names, settings)
        # Ansible and the add-ons would starve the only API server.
        nodes.favour(self.site.settings, self.site.admin)
        is_repeated = bool(names) and names[-1] in self.records()
        if (problem := self.installed(label, list(self.chosen()))) or not is_repeated:
            return problem
        # site skips the proofs of an add-on that it has not changed.
        return problem_of(self.play(f"{label}-verify", "playbooks/verify.yml"))

    def run_pod(self, namespace: str, name: str, container: Object, **spec: Any) -> None:
        """Create a pod with one container that never restarts, and wait until it has started."""
        self.apply(api_object("v1", "Namespace", namespace))
        self.wait("The ServiceAccount", lambda: self.field(namespace, "sa/default", ".metadata.name"))
        spec |= {"containers": [{"name": name, **container}], "restartPolicy": "Never"}
        self.apply(api_object("v1", "Pod", name, namespace, spec={**spec, "terminationGracePeriodSeconds": 1}))
        self.wait(f"The pod {name}", lambda: self.field(namespace, f"pod/{name}", ".status.phase") != "Pending")
