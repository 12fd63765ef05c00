# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the damaged or disagreeing keys of control planes and etcd machines in a plan.

A component that has loaded its keys keeps working, so the damage would only show after a restart or a join.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ...module_utils.cluster.facts import NodeInfo, parse_node_info
from ...module_utils.cluster.scope import ETCD, PLANES
from ...module_utils.common.findings import FATAL, WARNING, Finding
from ...module_utils.common.unchecked import mapping
from ...module_utils.common.x509 import same_ca
from ...module_utils.host.damaged_files import CERTIFICATES, SHARED_FILES
from ...module_utils.host.key_report import KEY
from ...module_utils.site.evidence import INIT, JOIN, majority_ca
from ...module_utils.verify.agreement import check_agreement
from ...module_utils.verify.damaged_files import check_files
from ...module_utils.verify.host_health import HostHealth
from ..actions.host_results import result_of, untemplated
from ..actions.plain_values import plain
from ..actions.registers import PREFLIGHT_FACTS

CHECK = "keys"


def _members(nodes: Sequence[NodeInfo]) -> Iterator[HostHealth]:
    """A machine that is still joining repairs its own files. One of another cluster has other keys by right."""
    ca_pem = majority_ca((node.kubernetes.kubelet_ca_pem for node in nodes), nodes)
    for node in nodes:
        facts = node.kubernetes
        has_joined = (facts.has_kubelet_conf or facts.etcd_data == "present") and facts.marker not in (INIT, JOIN)
        if has_joined and (facts.kubelet_ca_pem in ("", ca_pem) or same_ca(facts.kubelet_ca_pem, ca_pem)):
            yield HostHealth(node, key_marks=facts.key_marks)


def reported_keys(name: str, result: Mapping[str, Any]) -> HostHealth:
    """result: that of a module which calls report_keys."""
    node = parse_node_info(name, {"kubernetes": plain(result.get(KEY))})
    return HostHealth(node, key_marks=node.kubernetes.key_marks)


def key_findings(hosts: Sequence[HostHealth], needed: Collection[str]) -> list[Finding]:
    """needed: the hosts that the run restarts or copies from. The others get a warning."""
    names = [host.name for host in hosts]
    damaged = [host for host in hosts if host.facts.kubernetes.damaged.keys() & {*SHARED_FILES, *CERTIFICATES}]
    rows = [row for host in damaged for row in check_files(host, names, (), hosts)] + check_agreement(hosts, names, ())
    return [
        Finding(row.subject, CHECK, FATAL if row.subject in needed else WARNING, row.found, row.next_step)
        for row in rows
        if row.status == "fail"
    ]


def check_keys(task_vars: Mapping[str, Any], needed: Collection[str], register: str = PREFLIGHT_FACTS) -> list[Finding]:
    """register: the result of node_info, or of a module that calls report_keys."""
    groups = task_vars.get("groups", {})
    nodes, others = [], []
    for name in map(str, dict.fromkeys([*groups.get(PLANES, ()), *groups.get(ETCD, ())])):
        variables = untemplated(task_vars["hostvars"], name)
        result = result_of(variables, [register])
        if facts := mapping(result.get("node")):
            nodes.append(parse_node_info(name, {"kubernetes": plain(facts.get("kubernetes"))}))
        else:
            others.append(reported_keys(name, result))
    return key_findings([*_members(nodes), *others], needed)
