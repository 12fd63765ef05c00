# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubelet settings for a pool, the defaults of a new cluster, and an external cloud provider."""

from __future__ import annotations

import json
from functools import partial
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_facts import CLUSTER_DEFAULTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import UNINITIALIZED
from lab.releases import release
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Run, Site
from tests.faults.support.objects import pod_controller
from tests.faults.support.steps import StepAction, problem_of, refused

KEPT = {"maxPods": 77, "systemReserved": {"ephemeral-storage": "100Mi"}, "evictionHard": {"pid.available": "1%"}}
# The kubelet does not start with another CPU manager policy unless its checkpoint is discarded.
TEMPORARY = {"cpuManagerPolicy": "static", "podPidsLimit": 4000}
CONTROLLER = "cloud-controller"
# The only node of the pool.
MEMBER = "w1"


def configure(site: Site, config: dict[str, Any], **others: Any) -> None:
    """Write a separate inventory file, because the lab's group_vars are a link into the repository."""
    variables = {"kubelet_config": config, "kubelet_reserve_resources": True, "kubelet_graceful_shutdown": True}
    # The lab's group_vars would override `others` as group variables.
    pool = {"hosts": {MEMBER: others or None}, "vars": variables}
    (site.inventory / "settings_kubelet.yml").write_text(yaml.safe_dump({"tuned_kubelets": pool}), encoding="utf-8")


def restart(site: Site) -> Run:
    return site.play("rolling_restart", "-e", f"nodes={MEMBER}")


def configz(site: Site, node: str) -> dict[str, Any]:
    return dict(json.loads(site.kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/configz"))["kubeletconfig"])


def differences(site: Site, node: str, expected: dict[str, Any]) -> str:
    """A mapping may have more keys than expected."""
    running = configz(site, node)
    wrong = {
        name: running.get(name)
        for name, value in expected.items()
        if running.get(name) != ({**running.get(name, {}), **value} if isinstance(value, dict) else value)
    }
    return f"{node} runs with {wrong}" if wrong else ""


def lacks_defaults(site: Site, node: str) -> str:
    status = site.get("node", node)["status"]
    if not status["allocatable"]["cpu"].endswith("m") or "memory" not in configz(site, node).get("kubeReserved", {}):
        return f"{node} reserves nothing: {status['allocatable']}"
    # The lab's containers mask logind, so only a VM can show the kubelet's lock.
    locks = site.on(node, "sh", "-c", "systemctl is-enabled systemd-logind; systemd-inhibit --list --no-pager; true")
    if "kubelet" not in locks and not locks.startswith("masked"):
        return f"the kubelet on {node} does not delay a shutdown: {locks}"
    return differences(site, node, {"shutdownGracePeriod": "45s"})


def in_effect(site: Site) -> str:
    nodes = site.kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}").split()
    others = [node for node in nodes if node != MEMBER]
    is_new = any(site.on(node, "sh", "-c", f"cat {CLUSTER_DEFAULTS} 2>/dev/null; true") for node in nodes)
    problems = [
        differences(site, MEMBER, KEPT),
        # The lab sets this for the whole cluster.
        differences(site, MEMBER, {"evictionHard": {"nodefs.available": "1Gi"}}),
        *(differences(site, node, {"maxPods": 110}) for node in others),
        *(lacks_defaults(site, node) for node in (nodes if is_new else [MEMBER])),
    ]
    return "; ".join(filter(None, problems))


def refusals(site: Site) -> str:
    try:
        configure(site, {}, kube_control_plane_kubelet_config={"maxPods": 20})
        problem = refused(site.play("site"), "differs between hosts", "use kubelet_config")
        configure(site, {"featureGates": {"NoSuchGate": True}})
        return problem or refused(restart(site), "would not start", "NoSuchGate")
    finally:
        (site.inventory / "settings_kubelet.yml").unlink()


def apply(site: Site) -> str:
    configure(site, KEPT | TEMPORARY)
    run = site.play("site")
    if not run.status or f"kubelet.service on {MEMBER} must restart" not in run.text:
        return f"site did not ask for a restart: {run.end()}"
    return problem_of(restart(site)) or differences(site, MEMBER, TEMPORARY) or in_effect(site)


def remove(site: Site) -> str:
    configure(site, KEPT)
    defaults = {"cpuManagerPolicy": "none", "podPidsLimit": -1}
    return problem_of(restart(site)) or differences(site, MEMBER, defaults) or in_effect(site)


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("a cluster-wide value for one pool and an unknown feature gate are refused", partial(refusals, site)),
        ("site reports a pool's kubelet settings, and rolling_restart applies them", partial(apply, site)),
        ("removed kubelet settings go away", partial(remove, site)),
    ]


def cloud_addons(site: Site) -> list[dict[str, Any]]:
    """An application, listed first, and a DaemonSet that removes the taint as a cloud controller manager does."""
    image = release(site.version).test_image
    files = {"kubectl": "/usr/bin/kubectl", "kubeconfig": ADMIN_CONF}
    initialize = {
        "name": "initialize",
        "image": image,
        "command": ["/kubectl", "--kubeconfig=/kubeconfig", "taint", "nodes", "--all", f"{UNINITIALIZED}-"],
        "volumeMounts": [{"name": name, "mountPath": f"/{name}", "readOnly": True} for name in files],
    }
    controller = {
        "hostNetwork": True,
        "nodeSelector": {"kubernetes.io/hostname": site.admin},
        "tolerations": [{"operator": "Exists"}],
        "initContainers": [initialize],
        "containers": [{"name": "idle", "image": image, "args": ["pause"]}],
        "volumes": [{"name": name, "hostPath": {"path": path}} for name, path in files.items()],
    }
    application = pod_controller(
        "Deployment", "cloud-application", agnhost.pod_spec(agnhost.container("web", image)), "kube-system"
    )
    return [
        {"name": "cloud-application", "version": "1.0.0", "objects": [application]},
        {
            "name": CONTROLLER,
            "version": "1.0.0",
            "provides": ["cloud-provider"],
            "objects": [pod_controller("DaemonSet", CONTROLLER, controller, "kube-system")],
        },
    ]


def without_controller(site: Site) -> str:
    run = site.play("site", "-e", "kubelet_cloud_provider=external")
    named = UNINITIALIZED in json.dumps(run.verify) and "Restart CoreDNS" not in run.text
    return problem_of(run) or ("" if named else f"verify does not name the taint: {run.verify}")


def with_controller(site: Site) -> str:
    run = site.play("site", "-e", json.dumps({"kubelet_cloud_provider": "external", "kube_addons": cloud_addons(site)}))
    problem = problem_of(run) or problem_of(run := site.play("verify"))
    return problem or (f"the taint is still there: {run.verify}" if UNINITIALIZED in json.dumps(run.verify) else "")


def fresh_steps(site: Site) -> list[tuple[str, StepAction]]:
    """These need fresh machines, and leave a cluster whose kubelets have --cloud-provider=external."""
    return [
        ("site with an external cloud provider names the missing controller", partial(without_controller, site)),
        ("a cloud controller manager is installed before the add-ons that need it", partial(with_controller, site)),
    ]
