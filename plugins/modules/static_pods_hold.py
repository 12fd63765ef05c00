#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop a control plane's static pods until they are started again."""

from __future__ import annotations

DOCUMENTATION = r"""
module: static_pods_hold
short_description: Stop a control plane node's static pods until they are started again
version_added: 0.1.0
description:
  - To stop a component, moves its manifest to C(/var/lib/quorum-kubeadm/manifests), where the kubelet does not see it,
    and waits until its processes have exited.
    The component stays stopped after a reboot, unless O(temporary) is set.
  - To start it, moves the manifest back and waits until the component is healthy. etcd starts before the API server.
  - Performs no safety check. C(recover_quorum.yml) and C(restore_etcd.yml) use it when the cluster is already down or
    all of its data is being replaced.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - Stop the components, start them again, or only report their state (V(queried)).
      - V(recovered) ends a restart that was interrupted, whatever O(components) is. It keeps the new manifests if all
        pods work, and otherwise starts the saved ones, even if etcd has no quorum. It never starts pods that a restore,
        a move, a drill or V(stopped) without O(temporary) has stopped.
    type: str
    choices: [queried, stopped, started, recovered]
    required: true
  components:
    description: Components to stop or start. When stopping, those without a manifest are ignored.
    type: list
    elements: str
    choices: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
    default: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
  temporary:
    description: With O(state=stopped), the stop is part of a restart. The next boot, or V(recovered), starts the pods.
    type: bool
    default: false
  graceful:
    description:
      - With O(state=stopped), give the API server time to finish its requests, and etcd to hand over the leadership.
      - V(false) kills a component that has not exited after 4 seconds. Use it only when the whole cluster stops.
    type: bool
    default: true
    version_added: 0.6.0
  wait:
    description:
      - Wait until the started components are healthy. Set this to V(false) when starting several etcd members, because
        none of them is healthy until a majority has started.
    type: bool
    default: true
  timeout:
    description: Seconds to wait for the components to stop, and for each of them to become healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Stop the control plane, with etcd last
  quorum.kubeadm.static_pods_hold:
    state: stopped

- name: Start it again
  quorum.kubeadm.static_pods_hold:
    state: started
"""

RETURN = r"""
steps:
  description: What was done, or would be done in check mode, in order. Empty if there was nothing to do.
  returned: success
  type: list
  elements: str
known:
  description: Components with a manifest on this host, either active or moved aside.
  returned: success
  type: list
  elements: str
held:
  description: Components that are stopped until this module starts them again.
  returned: success
  type: list
  elements: str
starting:
  description: Components that were started again by a call that has not seen them healthy. V(started) finishes that.
  returned: success
  type: list
  elements: str
runs:
  description: Components with a running process.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import record_hold
from ansible_collections.quorum.kubeadm.plugins.module_utils.interrupted.static_pods import recover
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import MANIFESTS, StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import COMPONENTS, StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import (
    read_status,
    require_manifests,
    start_pods,
    start_steps,
    stop_pods,
    stop_steps,
)


def execute(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    pods, names = StaticPodHost(), params["components"]
    status = read_status(pods)
    steps: list[str] = []
    if params["state"] == "stopped":
        steps = stop_steps(status, names)
        # This also fences the pods that an interrupted restart has already stopped.
        if not check_mode and (steps or status.saved_manifests):
            record_hold(Host(), temporary=params["temporary"])
        if not check_mode and steps:
            stop_pods(StaticPodRunner(pods, params["timeout"]), names, graceful=params["graceful"])
    elif params["state"] == "recovered":
        steps = recover(Host(), StaticPodRunner(pods, params["timeout"]), check_mode=check_mode)
    elif params["state"] == "started":
        external = "etcd" not in {**status.manifests, **status.saved_manifests}
        names = [name for name in names if not (external and name == "etcd")]
        require_manifests(status, names, MANIFESTS)
        steps = start_steps(status, names)
        if not check_mode and status.saved_manifests:
            start_pods(StaticPodRunner(pods, params["timeout"]), names, wait=params["wait"])
    after = status if check_mode else read_status(pods)
    return {"changed": bool(steps), "steps": steps, **after.facts()}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["queried", "stopped", "started", "recovered"], "required": True},
            "components": {
                "type": "list",
                "elements": "str",
                "choices": list(COMPONENTS),
                "default": list(COMPONENTS),
            },
            "temporary": {"type": "bool", "default": False},
            "graceful": {"type": "bool", "default": True},
            "wait": {"type": "bool", "default": True},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    params = module.params
    try:
        if module.check_mode or params["state"] == "queried":
            module.exit_json(**execute(params, check_mode=True))
        with operation(params["timeout"]):
            result = execute(params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
