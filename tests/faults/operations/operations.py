# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Years of operation: settings, drift, teams and reboots on one cluster, which is then upgraded and repaired.

With --keep, it can resume at any step:

    python3 -m tests.faults operations --keep --points 1-29
    python3 -m tests.faults operations --keep --points 30-99
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import partial

from lab import nodes
from tests.e2e.support import Site
from tests.faults.operations import (
    operations_apiserver,
    operations_drift,
    operations_inputs,
    operations_kubelet,
    operations_outage,
    operations_reboot,
    operations_rolling,
    operations_service,
    operations_stopped,
    operations_teams,
    operations_vm,
)
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
# Without KVM, a VM needs a whole core.
BESIDE_A_VM = ("lb1", "cp2")
MINUTES = 40
REPLACED = ("cp3", "w2")
SETTINGS = (operations_apiserver, operations_kubelet, operations_rolling, operations_inputs, operations_drift)
# By default containerd samples every container each second, which uses a quarter of a core in an idle lab.
SAMPLE_LESS_OFTEN = """
mkdir -p /etc/containerd/conf.d
cat >/etc/containerd/conf.d/lab.toml <<'TOML'
version = 3
[plugins."io.containerd.cri.v1.runtime"]
  stats_collect_period = "30s"
TOML
"""
SETUP = "3 control planes, 2 workers, 1 or 2 load balancers (not in the VM steps)."


def blank(site: Site, version: str) -> str:
    """Recreate the machines, and drop the settings of earlier steps."""
    site.version = version
    site.cluster.recreate()
    operations_reboot.on_each(site, SAMPLE_LESS_OFTEN)
    for path in site.inventory.glob("settings_*.yml"):
        path.unlink()
    return ""


def install(site: Site, version: str) -> str:
    return blank(site, version) or problem_of(site.play("site"))


def replace_nodes(site: Site) -> str:
    for name in REPLACED:
        nodes.recreate(site.settings, [name])
        if problem := problem_of(site.play("replace_node", "-e", f"nodes={name}")):
            return f"{name}: {problem}"
    return ""


def in_effect(site: Site) -> str:
    return "; ".join(filter(None, (module.in_effect(site) for module in SETTINGS)))


def groups(site: Site) -> dict[int, Steps]:
    fresh = ("fresh machines", partial(blank, site, KUBE_VERSION))
    small = Site(site.settings, BESIDE_A_VM, site.work)
    small.minutes = MINUTES
    return {
        1: [("`site` installs the cluster", partial(install, site, KUBE_VERSION_BEFORE))],
        2: operations_outage.steps(site),
        4: operations_stopped.steps(site),
        7: operations_outage.guard_steps(site),
        10: operations_drift.steps(site),
        20: operations_teams.steps(site),
        30: operations_apiserver.steps(site),
        34: [("the timer defragments etcd", partial(operations_apiserver.defragments, site))],
        40: operations_kubelet.steps(site),
        50: operations_rolling.steps(site),
        60: operations_inputs.steps(site),
        70: operations_reboot.steps(site),
        75: operations_service.steps(site),
        80: [
            ("`upgrade` from a read-only project", partial(operations_teams.upgrade_through_runner, site)),
            ("every setting is in effect after the upgrade", partial(in_effect, site)),
            ("`replace_node` replaces a control plane and a worker", partial(replace_nodes, site)),
            ("every setting is in effect after the replacements", partial(in_effect, site)),
        ],
        84: [("`site` installs one control plane", partial(install, small, KUBE_VERSION)), *operations_vm.steps(small)],
        88: [("the VM is removed", partial(operations_vm.remove, small))],
        90: [fresh, *operations_kubelet.fresh_steps(site)],
        95: [fresh, *operations_inputs.fresh_steps(site)],
    }


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all). `reuse` means that the cluster is already running."""
    site.minutes = MINUTES
    if reuse and site.cluster.kubeconfig.exists():
        site.version = numbered_steps.running_version(site)
    return numbered_steps.run(site, groups(site), only)
