#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a kubeadm action on a node, unless it is already done."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm
short_description: Run a kubeadm action on a node, unless it is already done
version_added: 0.1.0
description:
  - Creates the cluster CA, starts the first control plane node, uploads the CAs for other control plane nodes, or joins
    a node. On external etcd hosts, it creates the etcd CA and certificates.
  - Does nothing if the action is already done, and resumes an interrupted one. If the node of an interrupted join is
    Ready, its kubelet is first stopped for about a minute, because kubeadm refuses to join a Ready node.
  - Everything that kubeadm writes is synced to disk, and files of a running node are replaced atomically. A resumed
    action first deletes files that a power cut has damaged. A damaged CA or service account key is replaced only if no
    cluster can have started from it.
  - While a control plane node joins, its kubelet is restarted once if that ends its wait for a client certificate
    sooner.
  - If C(/etc/kubernetes/pki/ca-chain.crt) exists, V(init) and V(join) append it to the API server's certificate before
    the server starts.
  - After V(init) and V(join), a stacked etcd member gets the guard of M(quorum.kubeadm.etcd_guard).
  - kubeadm reads its configuration from anonymous memory, so the token and the certificate key never appear in a file
    or on a command line, even after an interruption.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  action:
    description:
      - V(ca) creates C(/etc/kubernetes/pki/ca.crt) and its key.
      - V(init) starts the first control plane node.
      - V(upload_certs) stores the CAs in the Secret C(kubeadm-certs), encrypted with O(certificate_key).
      - V(join) joins this node, as a control plane node if the configuration has a C(controlPlane) section.
      - V(upload_config) stores the cluster configuration in the cluster, where joins and upgrades read it. A kubeadm
        add-on that is disabled there stays disabled.
      - V(upload_all) does the same for both the cluster and the kubelet configuration.
      - V(upgrade_apply) upgrades the first control plane node, V(upgrade_node) every other node. Both need an
        UpgradeConfiguration. V(upgrade_addons) upgrades CoreDNS and kube-proxy.
      - V(api_server) regenerates the API server manifest if its etcd endpoints differ from the configuration, and waits
        until the API server is ready with the new ones.
      - V(files) only writes O(files_b64) and the patches in O(config), and does not run kubeadm.
      - V(etcd_ca) creates C(/etc/kubernetes/pki/etcd/ca.crt) and its key, or writes O(ca_cert) and O(ca_key).
      - V(etcd_certs) creates the etcd server and peer certificates, C(healthcheck-client) and C(apiserver-etcd-client).
        A certificate that lacks a required name is regenerated.
    type: str
    required: true
    choices:
      - ca
      - init
      - upload_certs
      - join
      - upload_config
      - upload_all
      - upgrade_apply
      - upgrade_node
      - upgrade_addons
      - api_server
      - files
      - etcd_ca
      - etcd_certs
  config:
    description: kubeadm configuration documents (kubeadm.k8s.io/v1beta4) without secrets.
    type: list
    elements: dict
    required: true
  files_b64:
    description:
      - Files for the static pods, which V(init), V(join) and V(files) write first. Each entry is an opaque text from
        M(quorum.kubeadm.component_files_info) or P(quorum.kubeadm.control_plane_components#filter).
    type: list
    elements: str
    default: []
  token:
    description: Bootstrap token for V(join). For V(init), the only token that kubeadm creates, valid for 15 minutes.
    type: str
  certificate_key:
    description: Key of 64 hexadecimal digits, for V(upload_certs) and for joining a control plane node.
    type: str
  ca_cert:
    description:
      - The etcd CA certificate (PEM), for V(etcd_ca) and V(etcd_certs). Fails if the host has a different one.
    type: str
  ca_key:
    description: The private key (PEM) for O(ca_cert).
    type: str
  key_group:
    description: Group that may read the etcd server and peer keys, for V(etcd_certs). If empty, only root can.
    type: str
    default: ""
  timeout:
    description: Timeout for kubeadm, in seconds.
    type: int
    default: 300
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns what would be done. Does not run kubeadm.
  diff_mode:
    support: full
    details: Shows the kubeadm commands.
"""

EXAMPLES = r"""
- name: Join | Join the cluster
  quorum.kubeadm.kubeadm:
    action: join
    config: "{{ documents }}"
    token: "{{ bootstrap_token.token }}"
  no_log: true
"""

RETURN = r"""
steps:
  description: What was done. Empty if the action was already done.
  returned: always
  type: list
  elements: str
resumed:
  description: Whether an interrupted run of the same action was finished.
  returned: always
  type: bool
seconds:
  description: How long the action took.
  returned: always
  type: float
output:
  description: The last lines of kubeadm's output, without secrets.
  returned: always
  type: list
  elements: str
ca_pem:
  description: The cluster's CA certificate (public); null when this host has none.
  returned: always
  type: str
etcd_ca_pem:
  description: The etcd CA certificate (public); null when this host has none.
  returned: always
  type: str
"""

import secrets as random
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.chain import (
    CERTIFICATE_PHASES,
    append_chain,
    with_certificate_phases,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.staged_host import StagedHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.api_server import wait_for_new_etcd
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.disabled_addons import UPLOADS, documents_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.etcd_certificates import (
    ACTIONS,
    CA,
    CaKeyPair,
    EtcdCertificatePlan,
    apply_etcd_plan,
    plan_etcd_certificates,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host_files import (
    own_identity,
    unpack,
    write_host_files,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.kubelet import KubeletService
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.kubelet_bootstrap import prompt_bootstrap
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.member_flags import guard_member
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.patches import Patches, files_in
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.resumed_join import (
    paused,
    stopped_kubelet,
    when_node_is_lost,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import (
    COMMANDS,
    MARKED_ACTIONS,
    KubeadmPlan,
    KubeadmSecrets,
    plan_kubeadm,
    run_plan,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

KUBERNETES_ACTIONS = tuple(COMMANDS)
WRITES_MANIFESTS = ("init", "join", "api_server")
CA_FILE = "/etc/kubernetes/pki/ca.crt"


def unused_token() -> str:
    """A throwaway token. `kubeadm init` always creates one, and its default would stay valid for a day."""
    return f"{random.token_hex(3)}.{random.token_hex(8)}"


def run(module: AnsibleModule) -> dict[str, object]:
    """Wait until no other operation runs on this host. Check mode only plans and needs no lock."""
    if module.check_mode:
        return execute(module, StagedHost())
    with operation(module.params["timeout"]) as lock:
        return execute(module, StagedHost(lock))


def execute(module: AnsibleModule, host: StagedHost) -> dict[str, object]:
    started = time.monotonic()
    runners = {**dict.fromkeys(ACTIONS, run_etcd_action), "files": run_files_action}
    plan, steps, output = runners.get(module.params["action"], run_node_action)(module, host)
    return {
        "changed": bool(steps),
        "steps": steps,
        "resumed": plan.resumes,
        "seconds": round(time.monotonic() - started, 2),
        "output": output,
        "ca_pem": host.read(CA_FILE) if host.exists(CA_FILE) else None,
        "etcd_ca_pem": host.read(f"{CA}.crt") if host.exists(f"{CA}.crt") else None,
        "diff": {
            "before": "",
            "after": "".join(f"kubeadm {' '.join(command.arguments)}\n" for command in plan.commands),
        },
    }


def write_files(module: AnsibleModule, host: StagedHost) -> list[str]:
    """The files come first, because a patch may refer to a value in one of them."""
    documents, check_mode = module.params["config"], module.check_mode
    files = [file for packed in module.params.get("files_b64") or () for file in unpack(packed)]
    steps = write_host_files(host, files, own_identity(documents), check_mode=check_mode)
    manifests = StaticPodHost().manifests() if files_in(documents) else {}
    if documents and (not check_mode or not steps) and Patches(host, documents, manifests).store(check_mode=check_mode):
        steps.append("store the patches of the static pods")
    return steps


def run_files_action(module: AnsibleModule, host: StagedHost) -> tuple[KubeadmPlan, list[str], list[str]]:
    return KubeadmPlan("files", ()), write_files(module, host), []


@contextmanager
def managed_kubelet(host: StagedHost, plan: KubeadmPlan, documents: list[dict[str, Any]]) -> Iterator[None]:
    """Stop or restart the kubelet as an init or a join requires."""
    joins = bool(plan.commands) and plan.action == "join"
    with ExitStack() as stack:
        if joins and plan.resumes and host.exists(KUBELET_CONF):
            # The Node may already exist from the interrupted join.
            stack.enter_context(stopped_kubelet(KubeletService(), documents))
        elif plan.discard and plan.action in MARKED_ACTIONS:
            # The kubelet would create an empty file in place of a deleted kubeconfig that a static pod mounts.
            stack.enter_context(paused(KubeletService()))
        if joins:
            stack.enter_context(prompt_bootstrap(host, KubeletService().restart, documents))
        yield


def run_node_action(module: AnsibleModule, host: StagedHost) -> tuple[KubeadmPlan, list[str], list[str]]:
    """Returns the plan, its steps and kubeadm's output."""
    params = module.params
    documents = documents_for(params["action"], params["config"])
    if params["action"] in (*UPLOADS, "api_server"):
        pods = StaticPodHost()
        documents = pods.without_pending_flags(pods.with_inherited_flags(documents))
    plan = with_certificate_phases(host, plan_kubeadm(host, params["action"], documents), documents)
    executed: KubeadmPlan = replace(plan, commands=(), discard=()) if module.check_mode else plan
    steps = write_files(module, host) if executed.commands and plan.action in WRITES_MANIFESTS else []
    token = params["token"] or (unused_token() if params["action"] == "init" else "")
    secrets = KubeadmSecrets(token, params["certificate_key"] or "")

    def complete_certificate() -> None:
        if plan.action in CERTIFICATE_PHASES:
            append_chain(host)

    def run_commands() -> list[str]:
        return run_plan(host, executed, documents, secrets, params["timeout"], before_command=complete_certificate)

    with managed_kubelet(host, executed, params["config"]):
        output = when_node_is_lost(run_commands) if plan.action == "join" and plan.resumes else run_commands()
    if params["action"] == "api_server" and not module.check_mode:
        wait_for_new_etcd(host, params["config"], params["timeout"])
    steps += plan.steps()
    if plan.action in ("init", "join"):
        steps += guard_member(host, StaticPodHost(), check_mode=module.check_mode).steps()
    return plan, steps, output


def run_etcd_action(module: AnsibleModule, host: StagedHost) -> tuple[KubeadmPlan, list[str], list[str]]:
    """Like run_node_action, for an external etcd host."""
    params = module.params
    ca = CaKeyPair(pem(params["ca_cert"] or "", "etcd_ca_cert"), pem(params["ca_key"] or "", "etcd_ca_key"))
    plan = plan_etcd_certificates(host, params["action"], params["config"], ca, params["key_group"])
    executed = EtcdCertificatePlan(KubeadmPlan(params["action"], ())) if module.check_mode else plan
    return plan.kubeadm, plan.steps(), apply_etcd_plan(host, executed, params["config"], ca, params["timeout"])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "action": {"type": "str", "required": True, "choices": [*KUBERNETES_ACTIONS, "files", *ACTIONS]},
            "files_b64": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "config": {"type": "list", "elements": "dict", "required": True},
            "token": {"type": "str", "no_log": True},
            "certificate_key": {"type": "str", "no_log": True},
            "ca_cert": {"type": "str"},
            "ca_key": {"type": "str", "no_log": True},
            "key_group": {"type": "str", "default": "", "no_log": False},
            "timeout": {"type": "int", "default": 300},
        },
        required_if=[("action", "join", ["token"]), ("action", "upload_certs", ["certificate_key"])],
        required_together=[("ca_cert", "ca_key")],
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
