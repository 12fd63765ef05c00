# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker on a real kernel: the `reboot` playbook, and the kubelet's inhibitor lock, which needs logind."""

from __future__ import annotations

import os
from dataclasses import replace
from functools import partial

from lab import inventory, nodes
from tests.e2e.support import Site
from tests.faults.operations import operations_reboot
from tests.faults.support.steps import StepAction, problem_of

NODE = "w3"


def join(site: Site) -> str:
    # Without KVM, a VM is too slow beside busy containers.
    nodes.up(replace(site.settings, cpus=os.cpu_count() or 1), [NODE], vms=[NODE])
    inventory.write(site.settings, site.inventory)
    if problem := problem_of(site.play("add_nodes", "-e", f"nodes={NODE}")):
        return problem
    locks = site.on(NODE, "systemd-inhibit", "--list", "--no-pager")
    return "" if "kubelet" in locks else f"the kubelet does not delay a shutdown: {locks}"


def remove(site: Site) -> str:
    if problem := problem_of(site.play("remove_node", "-e", f"nodes={NODE}")):
        return problem
    nodes.remove(site.settings, [NODE])
    inventory.write(site.settings, site.inventory)
    return ""


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("a VM joins, and its kubelet holds an inhibitor lock", partial(join, site)),
        ("`reboot` of the VM, killed and resumed", partial(operations_reboot.killed_and_resumed, site, [NODE])),
    ]
