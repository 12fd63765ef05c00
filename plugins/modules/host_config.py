#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure files, kernel settings and services of a host in one call."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_config
short_description: (Internal) Configure files, kernel settings and services of a host in one call
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Plans all changes first and validates copies of the new files. If there is an error, nothing is changed.
  - Files are written atomically. C(systemctl daemon-reload) runs automatically when needed.
  - Does not restart services. Notify a handler to do that.
options:
  users:
    description: System users for services, each with a group of the same name and no login. They are created first.
    type: list
    elements: str
    default: []
  directories:
    description: Directories to create or change, parents first.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: Absolute path. A symbolic link is followed.
        type: str
        required: true
      mode:
        description: Octal mode in quotes. Default V(0755) for directories, V(0644) for files.
        type: raw
      owner:
        description: User name or UID.
        type: str
        default: root
      group:
        description: Group name or GID.
        type: str
        default: root
  files:
    description: Files to create or change, each with exactly one of C(content), C(content_b64) and C(secret_b64).
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: Absolute path. Its directory must exist or be in O(directories). A symbolic link is followed.
        type: str
        required: true
      content:
        description: Content of the file.
        type: str
      content_b64:
        description: Base64-encoded content.
        type: str
      secret_b64:
        description: Base64-encoded secret content, on one line. It is never shown in logs, diffs or results.
        type: str
      mode:
        description: Octal mode in quotes. Defaults to V(0644), or V(0600) for a secret.
        type: raw
      owner:
        description: User name or UID.
        type: str
        default: root
      group:
        description: Group name or GID.
        type: str
        default: root
      validate:
        description: Command that validates the new file. V({}) is replaced with the path of a temporary copy.
        type: list
        elements: str
      origin:
        description: The file on the Ansible host that the content comes from. A failed validation names it.
        type: str
  create_parents:
    description: Create the missing directories of O(files). Existing ones keep their mode and owner.
    type: bool
    default: false
  absent:
    description: Files, links and empty directories to remove.
    type: list
    elements: str
    default: []
  prune:
    description: >-
      Files to remove if this collection wrote them. V(registry_mirrors) removes each containerd C(hosts.toml) that is
      not in O(files). V(package_repository) removes the Kubernetes package repository with its key and credentials.
      V(monitor_rules) removes each of a monitor's custom rule files that is not in O(files).
    type: list
    elements: str
    choices: [registry_mirrors, package_repository, monitor_rules]
    default: []
  kernel_modules:
    description: Kernel modules to load if they are neither built in nor loaded. Fails if the kernel lacks one.
    type: list
    elements: str
    default: []
  sysctls:
    description: Sysctls to set immediately. To make them persistent, also write a file in C(/etc/sysctl.d).
    type: dict
    default: {}
  selinux_booleans:
    description: SELinux booleans to turn on permanently. Unknown booleans are ignored, as are hosts without SELinux.
    type: list
    elements: str
    default: []
  swap:
    description:
      - V(off) disables swap immediately and at boot. It comments out the swap entries in C(/etc/fstab), disables swap
        units and services, and masks C(swap.target), which would activate GPT swap partitions.
    type: str
    choices: [keep, "off"]
    default: keep
  hostname:
    description:
      - Hostname to set, both live and in C(/etc/hostname). It also replaces the old name in C(/etc/hosts).
      - If the host has cloud-init, a file in C(/etc/cloud/cloud.cfg.d) keeps it from restoring the old name at boot.
      - An IP address is ignored, because programs would take its first number for the machine's short name.
    type: str
  keep_runtimes:
    description:
      - When O(files) replaces C(/etc/containerd/config.toml), move its runtimes other than runc to C(conf.d). The file
        is left unchanged if the only difference would be importing an empty C(conf.d), and on a node that runs
        containerd 1.x.
    type: bool
    default: false
  kubelet_labels:
    description:
      - This node's labels. On every start, the kubelet resets some labels, such as the zone, to their values at join
        time. On a node that has joined, this option updates those values in C(/var/lib/kubelet/kubeadm-flags.env).
    type: dict
  kubelet_config:
    description:
      - Settings from which to write the kubelet's drop-in files. The keys C(config), C(cluster_config),
        C(cluster_defaults), C(extra_args), C(reserve_resources) and C(graceful_shutdown) are the variables of the
        C(kubelet) role without their prefix. The installed kubelet validates the files before they are written.
    type: dict
  units:
    description: systemd units to enable, start, stop or mask.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the unit. The V(.service) suffix is optional.
        type: str
        required: true
      enabled:
        description: Whether the unit starts at boot.
        type: bool
      state:
        description: V(started) waits until the unit is active.
        type: str
        choices: [started, stopped]
      masked:
        description: Whether the unit is masked.
        type: bool
      reads:
        description:
          - Files that the unit reads when it starts or reloads. A directory means all files in it.
          - If one of them changed after the unit started, the unit is listed in RV(stale_units) and the task reports a
            change. This works even if an earlier run was killed between writing the file and running its handler.
        type: list
        elements: str
        default: []
  packages:
    description:
      - Packages that must already be installed, or the task fails. In check mode, missing packages are only reported,
        because earlier tasks have not installed them. The receipt is proven only while they are installed.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the units to become active.
    type: float
    default: 60.0
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports exactly what a run would do.
  diff_mode:
    support: full
    details: One diff for each file. For secret files it only shows that they change.
"""

EXAMPLES = r"""
- name: Prepare the kernel
  quorum.kubeadm.host_config:
    files:
      - {path: /etc/sysctl.d/90-kubernetes.conf, content: "net.ipv4.ip_forward = 1\n"}
      - {path: /etc/kubernetes/encryption.yaml, secret_b64: "{{ __encryption | b64encode }}"}
    sysctls: {net.ipv4.ip_forward: "1"}
    swap: "off"
    units: [{name: containerd, enabled: true, state: started}]
"""

RETURN = r"""
changed_files:
  description: Paths that were written or removed.
  returned: success
  type: list
  elements: str
changed_units:
  description: Units that were enabled, disabled, started, stopped, masked or unmasked.
  returned: success
  type: list
  elements: str
stale_units:
  description: >-
    Units running with an outdated version of a file in their C(reads). A handler should restart or reload them.
  returned: success
  type: list
  elements: str
running_units:
  description: Units in O(units) that were already running.
  returned: success
  type: list
  elements: str
steps:
  description: What was done, or would be done in check mode, in order.
  returned: success
  type: list
  elements: str
  sample: ["create /etc/sysctl.d/90-kubernetes.conf (0644 root:root)", "sysctl net.ipv4.ip_forward: 0 -> 1"]
proven:
  description: The module was not run on the host, because its receipt was proven earlier in this run.
  returned: when O(receipt) was proven
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_apply import apply_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_plan import SPEC, make_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, labeller
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_validation import validate_dropins


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    host = Host()
    files = Files(host, check_mode=module.check_mode, label=labeller(module))
    try:
        plan = make_plan(host, files, module.params)
        if plan.files.changed:
            validate_dropins(host, plan.kubelet)
        for warning in files.validate(plan.files):
            module.warn(warning)
        apply_plan(host, files, plan, module.params["timeout"], check_mode=module.check_mode)
        receipts.store(host, "host_config", module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    result = plan.result()
    if not module._diff:
        result.pop("diff")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
