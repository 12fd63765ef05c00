# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker on a real kernel: the `reboot` playbook, and graceful node shutdown, which needs logind."""

from __future__ import annotations

import json
import os
from dataclasses import replace
from functools import partial

from lab import inventory, nodes, vm
from lab.errors import LabError
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.operations import operations_reboot
from tests.faults.support.steps import StepAction, problem_of

NODE, POD = "w3", "graceful-shutdown"


def join(site: Site) -> str:
    # Without KVM, a VM is too slow beside busy containers.
    nodes.up(replace(site.settings, cpus=os.cpu_count() or 1), [NODE], vms=[NODE])
    inventory.write(site.settings, site.inventory)
    if problem := problem_of(site.play("add_nodes", "-e", f"nodes={NODE}")):
        return problem
    locks = site.on(NODE, "systemd-inhibit", "--list", "--no-pager")
    return "" if "kubelet" in locks else f"the kubelet does not delay a shutdown: {locks}"


def boot_id(site: Site) -> str:
    return site.kubectl("get", "node", NODE, "-o", "jsonpath={.status.nodeInfo.bootID}")


def graceful_shutdown(site: Site) -> str:
    """The node is not drained, so only the kubelet can stop the pod."""
    # The reboot takes longer than the default toleration, after which the pod would be deleted with its status.
    overrides = json.dumps({"apiVersion": "v1", "spec": {"nodeName": NODE, "tolerations": [{"operator": "Exists"}]}})
    site.kubectl("run", POD, f"--image={release(site.version).test_image}", f"--overrides={overrides}", "--", "pause")
    try:
        site.kubectl("wait", "--for=condition=Ready", f"pod/{POD}", "--timeout=300s")
        before = boot_id(site)
        site.on(NODE, "systemd-run", "--quiet", "--on-active=2", "systemctl", "reboot")
        wait_for(f"{NODE} after its reboot", lambda: boot_id(site) != before, 2 * vm.BOOT_TIMEOUT, pause=10)
        message = site.kubectl("get", "pod", POD, "-o", "jsonpath={.status.message}")
        site.kubectl("wait", "--for=condition=Ready", f"node/{NODE}", "--timeout=300s")
    except LabError as exc:
        return str(exc)
    finally:
        site.kubectl("delete", "pod", POD, "--wait=false", "--ignore-not-found")
    return "" if "node shutdown" in message else f"the kubelet did not stop the pod: {message!r}"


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
        ("a reboot without a drain stops the VM's pods gracefully", partial(graceful_shutdown, site)),
        ("the VM is removed", partial(remove, site)),
    ]
