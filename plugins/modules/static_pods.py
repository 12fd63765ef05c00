#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply kubeadm's static pod manifests on a control plane."""

from __future__ import annotations

DOCUMENTATION = r"""
module: static_pods
short_description: (Internal) Apply kubeadm's static pod manifests on a control plane node
version_added: 0.1.0
description:
  - Compares the manifests in C(/etc/kubernetes/manifests) with those that kubeadm generates from O(config), and
    replaces those that differ. Components whose manifest stays the same keep running.
  - Stops the changed components first, the API server before etcd. Once all their processes have exited, writes the new
    manifests and waits until every component is healthy.
  - If they do not become healthy, rolls back to the previous manifests and fails with the last lines of the logs. An
    interrupted call is resumed.
  - Adds or preserves the guard of M(quorum.kubeadm.etcd_guard) in the etcd manifest. The guard alone causes no restart.
  - Performs no safety check. Run M(quorum.kubeadm.etcd_gate) first, to ensure that another control plane node keeps
    serving.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  config:
    description: kubeadm's InitConfiguration and ClusterConfiguration (kubeadm.k8s.io/v1beta4), without secrets.
    type: list
    elements: dict
    required: true
  files:
    description:
      - All files that belong in C(/etc/kubernetes/component-files). Others there are removed. If omitted, the files are
        left alone.
      - A component whose files differ is restarted. They are replaced while it is stopped, and rolled back together
        with the manifests.
    type: list
    elements: dict
    suboptions:
      path:
        description: Path of the file, in the directory of its component.
        type: str
        required: true
      secret_b64:
        description: The content in base64. It is never shown.
        type: str
        required: true
  kubeadm:
    description: Path of the kubeadm binary that generates the manifests. Its version must match O(config).
    type: str
    default: /usr/bin/kubeadm
  restart:
    description: Components to restart even if their manifests stay the same.
    type: list
    elements: str
    choices: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
    default: []
  renew_certificates:
    description:
      - Renew the certificates while the components are stopped, as C(kubeadm upgrade) does. Nothing is renewed if no
        component is stopped, or if the CA key is not on this host.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the components to stop, and again for them to become healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Compares the manifests with kubeadm's dry run. Changes nothing.
  diff_mode:
    support: full
    details: Shows the manifests before and after.
"""

EXAMPLES = r"""
- name: Upgrade | Start the new control plane version
  quorum.kubeadm.static_pods:
    config: "{{ documents }}"
    renew_certificates: true
"""

RETURN = r"""
steps:
  description: What was done. Empty when all manifests were the same.
  returned: success
  type: list
  elements: str
components:
  description: Components that were started from new manifests.
  returned: success
  type: list
  elements: str
touches_etcd:
  description: Whether etcd is one of them.
  returned: success
  type: bool
resumed:
  description: Whether an interrupted call was finished.
  returned: success
  type: bool
seconds:
  description: How long it took to C(stop) and to C(start) the components.
  returned: success
  type: dict
"""

import time
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.private_copy import run_on_copy
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_timeouts import scaled
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, Manual, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.host import take_over
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import manifest_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_file_update import ComponentFileUpdate
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import decode
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.member_flags import guard_member, with_member_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.patches import Patches
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import (
    read_marker,
    redact,
    remove_marker,
    write_marker,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    StaticPodPlan,
    StaticPodRunner,
    marked,
    plan_static_pods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.containerd import Containerd
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_images import CTR, pull_if_missing

CTR_SECONDS = 60.0
KUBEADM_SECONDS = scaled(60.0)
CA_KEY = "/etc/kubernetes/pki/ca.key"
# Recorded in the host's marker file while the pods are replaced.
ACTION = "upgrade"


def require_images(plan: StaticPodPlan) -> None:
    """Without its image, a component would be stopped and never come back."""
    current = Containerd(Host(), CTR, "k8s.io", CTR_SECONDS).images()
    images = {name: manifest_image(plan.manifests[name]) or "" for name in plan.start}
    missing = sorted({image for image in images.values() if image not in current})
    # The playbooks install the release's images, but the inventory may pin another etcd.
    if missing == [images.get(ETCD)]:
        error = pull_if_missing(Host(), images[ETCD])
        missing = [f"{images[ETCD]}: {error}"] if error else []
    if missing:
        raise RefusedError(
            "Images for the new manifests are missing on this host; nothing was stopped",
            where="containerd, namespace k8s.io",
            found=", ".join(missing),
            next_step=NextStep(Manual("Import or pull these images on this host"), ", ", THEN_RERUN),
        )


def renew_certificates(host: KubeadmHost, kubeadm: str, documents: list[dict[str, Any]]) -> None:
    """Renew all certificates that a CA on this host can sign."""
    argv = [kubeadm, "certs", "renew", "all"]
    code, printed = run_on_copy(host, argv, documents, KUBEADM_SECONDS)
    if code:
        raise CommandError(
            f"kubeadm could not renew the certificates (exit {code})",
            where=" ".join(argv),
            found=redact(printed)[-1000:],
            next_step=NextStep("Fix the problem that kubeadm reports, ", THEN_RERUN, ": it continues here"),
        )


def execute(module: AnsibleModule, host: KubeadmHost) -> dict[str, Any]:
    params, pods = module.params, StaticPodHost()
    # Add the guard first, so that a rollback also restores a guarded manifest.
    guard = guard_member(host, pods, check_mode=module.check_mode)
    current = pods.manifests()
    # A call that was interrupted at the very end has left only its marker.
    resumed = bool(pods.saved_manifests()) or (read_marker(host) or {}).get("action") == ACTION
    generated = pods.generate_manifests(params["kubeadm"], params["config"], KUBEADM_SECONDS)
    known = {**pods.saved_manifests(), **current}
    desired = with_member_flags(generated, known)
    copied = take_over(Host(), known.get(API, ""), desired.get(API, ""), check_mode=module.check_mode)
    given, patches = params.get("files"), Patches(Host(), params["config"], known)
    files = ComponentFileUpdate(
        Host(), None if given is None else decode({one["path"]: one["secret_b64"] for one in given})
    )
    plan = plan_static_pods(current, desired, [*params["restart"], *files.components])
    seconds: dict[str, float] = {}
    if not module.check_mode and (plan.start or resumed):
        require_images(plan)
        runner = StaticPodRunner(pods, params["timeout"])
        renew = params["renew_certificates"] and plan.start and host.exists(CA_KEY)

        def while_stopped() -> None:
            files.apply()
            if renew:
                renew_certificates(host, params["kubeadm"], params["config"])

        with marked(partial(write_marker, host, ACTION, time.time()), partial(remove_marker, host)):
            runner.run(plan, while_stopped, files.restore)
        seconds = runner.seconds
    patches.store(check_mode=module.check_mode)
    components = plan.start
    return {
        "changed": bool(components or guard.after),
        "steps": guard.steps() + copied + files.steps() + plan.steps(),
        "components": list(components),
        "touches_etcd": plan.touches_etcd,
        "resumed": resumed,
        "seconds": seconds,
        "diff": {
            "before": patches.hide(guard.before + "".join(current.get(name, "") for name in components)),
            "after": patches.hide(guard.after + "".join(plan.manifests[name] for name in components)),
        },
    }


def run(module: AnsibleModule) -> dict[str, Any]:
    """Wait until no other operation runs on this host. Check mode only compares and needs no lock."""
    if module.check_mode:
        return execute(module, KubeadmHost())
    with operation(module.params["timeout"]) as lock:
        return execute(module, KubeadmHost(lock))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "config": {"type": "list", "elements": "dict", "required": True},
            "files": {
                "type": "list",
                "elements": "dict",
                "options": {
                    "path": {"type": "str", "required": True},
                    "secret_b64": {"type": "str", "required": True, "no_log": True},
                },
            },
            "kubeadm": {"type": "str", "default": "/usr/bin/kubeadm"},
            "restart": {"type": "list", "elements": "str", "choices": list(COMPONENTS), "default": []},
            "renew_certificates": {"type": "bool", "default": False},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
