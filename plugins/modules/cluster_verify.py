#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a cluster through its API."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_verify
short_description: (Internal) Check a whole cluster through its API, and wait until it has settled
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Checks that the nodes are those of the inventory, Ready, and have the expected version. Checks C(/readyz) of every
    API server and through the VIP, the zones of the control plane nodes, and that no bootstrap tokens and no Secret
    C(kubeadm-certs) are left over.
  - With O(probe_pods=true) it also starts a few pods, which connect to each other across nodes, to a Service, and to
    that Service by its DNS name. Only the API has to be reachable from where the module runs.
  - Repeats the checks until all pass, until waiting no longer helps, or until O(timeout).
  - Does not fail when a check fails. It returns rows, and the step C(verify_report) fails because of them.
options:
  kubeconfig:
    description: Path of the kubeconfig on the host where the module runs, usually the Ansible host.
    type: path
    required: true
  endpoints:
    description: URLs of API servers, tried in this order. If empty, O(vip_url) is used.
    type: list
    elements: str
    default: []
  version:
    description: Kubernetes version that every kubelet should have, without C(v).
    type: str
    required: true
  control_planes:
    description: Names of the control-plane nodes.
    type: list
    elements: str
    required: true
  workers:
    description: Names of the other nodes.
    type: list
    elements: str
    default: []
  absent:
    description: Names of machines that were removed. What they left behind is a failure, other leftovers are a warning.
    type: list
    elements: str
    default: []
  due:
    description: Names of machines that await their replacement. Their Nodes and Leases are ignored.
    type: list
    elements: str
    default: []
    version_added: 0.6.0
  concerned:
    description: Names of the nodes that this run has changed, empty for all. Problems of other workers are warnings.
    type: list
    elements: str
    default: []
  vip_url:
    description: URL of the API server at the VIP. Empty if the cluster has none.
    type: str
    required: true
  name_url:
    description: URL of the API with a DNS name. Without O(vip_url), each address of that name is checked.
    type: str
    default: ""
  api_port:
    description: Port of the API servers at their own addresses.
    type: int
    default: 6443
  pod_network:
    description: Whether a pod network is required. If not, a node that is not Ready for lack of one is a warning.
    type: bool
    default: true
  addons:
    description: Maps each add-on to the API paths that must respond.
    type: dict
    default: {}
  report_addons:
    description: Whether to check O(addons). If not,
      RV(has_addons) tells whether M(quorum.kubeadm.addon_verify) has work.
    type: bool
    default: true
  probe_pods:
    description: Test the pod network with probe pods. Skipped in check mode, because it creates objects.
    type: bool
    default: true
  performance:
    description: Also measure the API's latency and the probe pods' startup time. A missed target is a warning.
    type: bool
    default: false
  diagnosis:
    description:
      - Also check node conditions, leaders, system pods, admission and aggregated APIs.
      - With V(advisory), they are read once, and never fail. With V(full), they are waited for like the other checks,
        and the probe pods also test a Deployment and large packets, on a random sample of the nodes.
    type: str
    choices: [none, advisory, full]
    default: none
  external_name:
    description: A name outside the cluster that a probe pod must be able to resolve. No connection is made to it.
    type: str
    default: ""
  image:
    description: Image of the probe pods. It must be Kubernetes' C(agnhost). It is pulled only where it is missing.
    type: str
    default: registry.k8s.io/e2e-test-images/agnhost:2.66.1
  sample:
    description: Maximum number of nodes that get a probe pod. They are chosen from all roles and zones.
    type: int
    default: 6
  joined:
    description: Names of new nodes. If given, only they and one other node get probe pods.
    type: list
    elements: str
    default: []
  pods_at_once:
    description: How many probe pods may start or terminate at the same time. Lower it if the hosts share CPUs.
    type: int
    default: 6
  dns_domain:
    description: DNS domain of the cluster.
    type: str
    default: cluster.local
  timeout:
    description: How long to wait until all checks pass, in seconds.
    type: float
    default: 120.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  action_group:
    description: Use C(group/quorum.kubeadm.api) in C(module_defaults) to set O(kubeconfig) and O(endpoints) once.
    support: full
    membership:
      - quorum.kubeadm.api
  check_mode:
    details: Runs the same checks, but starts no probe pods.
notes:
  - Always returns RV(ignore:changed=false). The namespace C(quorum-verify-*) of the probe pods is always deleted. If
    the run is killed, a later run deletes it once it is 10 minutes old.
"""

EXAMPLES = r"""
- name: Check the cluster
  quorum.kubeadm.cluster_verify:
    kubeconfig: ./admin.conf
    endpoints: [https://192.0.2.10:6443, https://192.0.2.11:6443]
    vip_url: https://192.0.2.10:6443
    version: 1.36.3
    control_planes: [cp1, cp2, cp3]
    workers: [w1, w2]
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
rows:
  description: One row for each check that passed, and one for each subject of a check that failed.
  returned: success
  type: list
  elements: dict
  contains:
    check:
      description: Name of the check, one of C(nodes), C(zones), C(leases), C(api), C(probe pods), C(pod network),
        C(service), C(dns), C(add-ons), C(webhooks), C(drills), C(tokens), C(kubeadm-certs), C(api latency),
        C(pod startup), C(endpoint name), C(search domains), or one of O(diagnosis).
      type: str
    subject:
      description: The node or address that was checked, or all nodes if the check passed.
      type: str
    status:
      description: V(ok), V(warn) or V(fail).
      type: str
    found:
      description: What was found.
      type: str
    next_step:
      description: What to do. Empty when there is nothing to do.
      type: str
    evidence:
      description: Log lines or events that show the problem. Absent if there are none.
      type: list
      elements: str
    suspect:
      description: Whether the row is a failure only if a check that depends on it fails. Absent if not.
      type: bool
nodes:
  description: The nodes in the last round of checks.
  returned: success
  type: list
  elements: dict
has_addons:
  description: Whether an add-on is installed. Only looked up with O(report_addons=false).
  returned: success
  type: bool
flannel_version:
  description: The version of the running flannel. Empty if it is unknown, and unless O(diagnosis=full).
  returned: success
  type: str
seconds:
  description: Seconds until each check passed. Checks that never passed are missing.
  returned: success
  type: dict
notes:
  description: What was not checked, and what was cleaned up.
  returned: success
  type: list
  elements: str
"""

import contextlib
import secrets
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import cache, partial
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import resolve
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import daemon_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import FLANNEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import (
    causes,
    cluster,
    old_probes,
    performance,
    probe_pods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.calico_addresses import check_calico_addresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import ExpectedCluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.clients import ApiClients, clean_termination
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.cluster_health import (
    check_cluster_health,
    check_upstream_dns,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.endpoint_name import check_endpoint_name
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.kubelet_api import KubeletProbe
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import START_SECONDS, ProbeSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_search import WildcardSearch
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_workload import probe_workload


def measure(clients: ApiClients, probe: probe_pods.ProbePods | None) -> list[Row]:
    """Runs after the cluster has settled. The client does not retry, so that a retry cannot count as latency."""
    api = clients.new_client()
    rows = performance.check_api_latency(api, api.endpoint, time.monotonic)
    return rows + (performance.check_pod_startup(api, probe.spec.namespace) if probe else [])


def diagnose(
    clients: ApiClients,
    expected: ExpectedCluster,
    probe: probe_pods.ProbePods | None,
    kubelets: KubeletProbe,
    nodes: Sequence[Mapping[str, Any]],
    *,
    daemon_sets: dict[str, Mapping[str, Any]],
) -> list[Row]:
    """The part of the full diagnosis that is repeated until the cluster has settled."""
    rows = check_cluster_health(clients.client(), expected, nodes, daemon_sets)
    if probe and probe.has_pods:
        ready = {node["metadata"]["name"] for node in nodes if is_ready(node)}
        rows += [probe_workload(clients.client(), probe.spec), *kubelets.rows(sorted(ready.intersection(probe.nodes)))]
    return rows


def read_once(clients: ApiClients, expected: ExpectedCluster, depth: str) -> list[Row]:
    """The part of the diagnosis that cannot fail, and so needs no waiting."""
    if depth == causes.ADVISORY:
        return causes.advisory(check_cluster_health(clients.client(), expected))
    # The shared client would wait for an unreachable kubelet once at every endpoint.
    return check_upstream_dns(clients.new_client()) if depth == causes.FULL else []


def start_search(probe: probe_pods.ProbePods) -> WildcardSearch:
    search = WildcardSearch(probe.connect, probe.spec)
    search.start(probe.network.resolving_pods)
    return search


def check_name(clients: ApiClients, url: str, checks: cluster.ClusterChecks) -> list[Row]:
    """A client may try any address of the name first, so each one gets a request."""
    parts = urlsplit(url)
    name = parts.hostname or ""
    if checks.vip_url or name in ("", "localhost", "127.0.0.1"):
        return []
    urls = {address: https_url(address, parts.port or 443) for address in resolve(name)}
    with ThreadPoolExecutor() as pool:
        responses = dict(zip(urls, pool.map(lambda one: clients.check_readyz(name, one, name), urls.values())))
    planes = {node.name: node.address for node in checks.nodes if node.name in checks.expected.control_planes}
    return check_endpoint_name(name, responses, planes)


def run(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Run the checks, and always delete the probe pods."""
    clients = ApiClients(params["kubeconfig"], params["endpoints"] or [params["vip_url"]])
    notes, probe, is_full = [], None, params["diagnosis"] == causes.FULL
    if params["probe_pods"] and check_mode:
        notes.append("probe pods: not started in check mode")
    elif params["probe_pods"]:
        namespace = f"quorum-verify-{secrets.token_hex(4)}"
        at_once = max(1, params["pods_at_once"])
        start_seconds = min(START_SECONDS, params["timeout"] / 2)
        spec = ProbeSpec(
            namespace, params["image"], params["dns_domain"], at_once, is_full, params["external_name"], start_seconds
        )
        probe = probe_pods.ProbePods(clients.new_client, spec, required=params["joined"])
        with contextlib.suppress(ApiError, UnreachableError):
            deleted = old_probes.delete_old_namespaces(clients.client(), clients.now())
            notes += [f"probe pods: deleted {name}, which an interrupted run left behind" for name in deleted]
    expected = ExpectedCluster(
        version=params["version"],
        control_planes=tuple(name for name in params["control_planes"] if name not in params["due"]),
        workers=tuple(name for name in params["workers"] if name not in params["due"]),
        due=tuple(params["due"]),
        absent=tuple(params["absent"]),
        concerned=tuple(params["concerned"]),
        pod_network=params["pod_network"],
        addons=params["addons"],
    )
    checks = cluster.ClusterChecks(
        connect=clients.client,
        check_readyz=clients.check_readyz,
        read_version=clients.read_version,
        expected=expected,
        vip_url=params["vip_url"],
        api_port=params["api_port"],
        now=clients.now,
        probe=probe,
        sample=params["sample"],
        joined=tuple(params["joined"]),
        report_addons=params["report_addons"],
    )
    daemon_sets: dict[str, Mapping[str, Any]] = {}
    if is_full:
        kubelets = KubeletProbe(clients.new_client, lambda: checks.ready_servers)
        checks.diagnose = partial(diagnose, clients, expected, probe, kubelets, daemon_sets=daemon_sets)
        checks.read_token_keys = cache(clients.read_token_keys)
        checks.turn = secrets.randbelow(1 << 30)
    try:
        result = cluster.wait_until_settled(checks.run_checks, time.monotonic, time.sleep, params["timeout"])
        search = start_search(probe) if probe and (is_full or params["external_name"]) else None
        rows = result.rows + (read_once(clients, expected, params["diagnosis"]) if checks.nodes else [])
        # This reads every pod, which is too slow for a caller that does not wait, such as status.
        if checks.nodes and params["timeout"] and params["diagnosis"] != causes.NONE:
            rows += check_calico_addresses(clients.client())
        rows += check_name(clients, params["name_url"], checks)
        rows += measure(clients, probe) if params["performance"] and checks.nodes else []
        if search:
            rows += search.rows()
            notes += search.notes
    finally:
        if probe is not None:
            probe.close(clients.persistent_client())
    return {
        "changed": False,
        "rows": [row.result() for row in rows],
        "nodes": cluster.node_summaries(checks.nodes),
        "has_addons": checks.has_addons,
        "flannel_version": daemon_version(daemon_sets.get(FLANNEL, {})),
        "seconds": result.seconds,
        "notes": notes,
    }


SPEC: dict[str, Any] = {
    "kubeconfig": {"type": "path", "required": True},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "version": {"type": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "workers": {"type": "list", "elements": "str", "default": []},
    "absent": {"type": "list", "elements": "str", "default": []},
    "due": {"type": "list", "elements": "str", "default": []},
    "concerned": {"type": "list", "elements": "str", "default": []},
    "vip_url": {"type": "str", "required": True},
    "name_url": {"type": "str", "default": ""},
    "api_port": {"type": "int", "default": 6443},
    "pod_network": {"type": "bool", "default": True},
    "addons": {"type": "dict", "default": {}},
    "report_addons": {"type": "bool", "default": True},
    "probe_pods": {"type": "bool", "default": True},
    "performance": {"type": "bool", "default": False},
    "diagnosis": {"type": "str", "choices": causes.DEPTHS, "default": causes.NONE},
    "external_name": {"type": "str", "default": ""},
    "image": {"type": "str", "default": "registry.k8s.io/e2e-test-images/agnhost:2.66.1"},
    "sample": {"type": "int", "default": 6},
    "joined": {"type": "list", "elements": "str", "default": []},
    "pods_at_once": {"type": "int", "default": 6},
    "dns_domain": {"type": "str", "default": "cluster.local"},
    "timeout": {"type": "float", "default": 120.0},
}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    with clean_termination():  # deletes the probe pods even if the process is terminated
        return run(params, check_mode)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
