# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster that all groups of the `supplied` campaign share."""

from __future__ import annotations

import json
import shutil
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from lab import addon_files, addons, inventory, nodes
from tests.e2e.support import Site
from tests.faults.addons.addons import AddonCampaign
from tests.faults.support.objects import Object, api_object
from tests.faults.support.steps import problem_of
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "cp1", "w1", "w2")
# The lab builds flannel, so it is not a supplied network.
CALICO, FLANNEL = "calico", ""
# Kyverno and Rook do not support the default Kubernetes version.
OLDER_STEPS = {*range(30, 40), *range(60, 70)}


def selected_network(folder: Path, *, built: bool) -> str:
    """The pod network of a cluster's inventory directory. A new cluster gets Calico if its images are supplied."""
    if not built:
        return CALICO if addon_files.given_images(CALICO) else FLANNEL
    variables = json.loads((folder / addons.INVENTORY_FILE).read_text(encoding="utf-8"))["all"]["vars"]
    return str(variables.get("kube_cni", FLANNEL))


class SuppliedCluster(AddonCampaign):
    """A cluster with Calico or flannel. Each group adds its add-ons and leaves those of other groups installed."""

    machines = MACHINES
    later_versions = ()

    def __init__(self, site: Site, only: Collection[int] = (), *, reuse: bool = False) -> None:
        super().__init__(site, reuse=reuse)
        self.built = reuse and (site.inventory / ".kube" / "config").exists()
        self.network = selected_network(site.inventory, built=self.built)
        needs_older = not only or not OLDER_STEPS.isdisjoint(only)
        if self.network == FLANNEL and not self.built and not needs_older:
            # Only Calico's steps upgrade the cluster.
            site.version = KUBE_VERSION

    def helm_directory(self) -> str:
        """Helm is built only if PATH has none."""
        found = shutil.which("helm")
        return str(Path(found).parent) if found else super().helm_directory()

    def prepare_machines(self) -> None:
        """Write an inventory without add-ons, for fresh machines unless the lab is reused."""
        if not self.reuse:
            self.recreate_machines()
        inventory.write(self.site.settings, self.site.inventory)
        self.choose(())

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

    def install(self, names: Sequence[str], settings: addons.AddonSettings | None = None) -> str:
        """Add these add-ons and run site, which builds the cluster if there is none. Returns the problem, or ""."""
        if not self.built:
            self.prepare_machines()
        self.add(names, settings)
        # Ansible and the add-ons would starve the only API server.
        nodes.favour(self.site.settings, self.site.admin)
        is_repeated = self.built and bool(names) and names[-1] in self.records()
        self.built = True
        if (problem := self.installed(list(self.chosen()))) or not is_repeated:
            return problem
        # site skips the proofs of an add-on that it has not changed.
        return problem_of(self.site.play("verify"))

    def run_pod(self, namespace: str, name: str, container: Object, **spec: Any) -> None:
        """Create a pod with one container that never restarts, and wait until it has started."""
        self.site.apply(api_object("v1", "Namespace", namespace))
        self.wait("The ServiceAccount", lambda: self.field(namespace, "sa/default", ".metadata.name"))
        spec |= {"containers": [{"name": name, **container}], "restartPolicy": "Never"}
        self.site.apply(api_object("v1", "Pod", name, namespace, spec={**spec, "terminationGracePeriodSeconds": 1}))
        self.wait(f"The pod {name}", lambda: self.field(namespace, f"pod/{name}", ".status.phase") != "Pending")
