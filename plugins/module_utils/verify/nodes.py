# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the nodes match the inventory, are Ready, run the expected version, and are spread over zones."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from ..common.next_steps import CONTROLLER, OR, AddHost, Manual, NextStep, Playbook, SetVariable, Shell, Wait
from ..common.report_rows import Row, names
from ..kube.node import Node
from ..kube.workloads import LABEL
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS, SITE, ExpectedCluster, has_failed
from .repairs import restart_unit

NOT_IN_CLUSTER = "not in the cluster"


def check_nodes(nodes: Sequence[Node], expected_cluster: ExpectedCluster) -> list[Row]:
    """The nodes must be those of the inventory, Ready, and have the expected version."""
    by_name = {node.name: node for node in nodes}
    others = set(expected_cluster.others)
    concerned = [name for name in expected_cluster.nodes if name not in others]
    rows = [row for name in concerned for row in _check_node(name, by_name.get(name), f"v{expected_cluster.version}")]
    # Once a node is Ready, the user has installed a pod network, and every node needs it.
    if not (
        expected_cluster.pod_network or any(by_name[name].ready for name in expected_cluster.nodes if name in by_name)
    ):
        rows = list(map(_without_network, rows))
    if not has_failed(rows) and all(by_name[name].ready for name in concerned):
        rows.insert(0, Row("nodes", names(concerned), "ok", f"{len(concerned)} Ready at v{expected_cluster.version}"))
    extra = sorted(set(by_name) - set(expected_cluster.nodes))
    rows += [
        Row(
            "nodes",
            name,
            "warn",
            "extra: in the cluster, not in the inventory",
            NextStep(
                AddHost(name).saying("Add it to the inventory"), OR, ", or run ", Playbook("remove_node", nodes=name)
            ),
        )
        for name in extra
    ]
    return rows + _check_other_workers(by_name, expected_cluster)


def lacks_network(reason: str) -> bool:
    """Whether this is the kubelet's reason while there is no pod network."""
    return "NetworkPluginNotReady" in reason


def _without_network(row: Row) -> Row:
    if not lacks_network(row.found):
        return row
    step = NextStep(
        "kube_cni is none, so install a CNI", OR, ", or ", Wait().saying("wait for yours to start on this node")
    )
    return Row(row.check, row.subject, "warn", "not Ready: it has no pod network yet", step)


def _not_ready_step(node: Node) -> NextStep:
    if lacks_network(node.reason):
        # The agent writes the CNI configuration when it starts.
        agents = Shell(f"kubectl get pods -A --field-selector spec.nodeName={node.name}", CONTROLLER)
        restart = Manual("delete the pod of the network's agent, so that it starts again")
        return NextStep("List its pods with ", agents, ", and ", restart)
    return restart_unit("containerd" if re.search("PLEG|container runtime", node.reason) else "kubelet", node.name)


def _check_node(name: str, node: Node | None, expected: str) -> list[Row]:
    if node is None:
        step = NextStep("Run ", SITE)
        return [Row("nodes", name, "fail", NOT_IN_CLUSTER, step, SHORT_PATIENCE_SECONDS)]
    rows = []
    if not node.ready:
        step = NextStep(_not_ready_step(node), OR, ". If it cannot be repaired: ", Playbook("replace_node", nodes=name))
        rows.append(Row("nodes", name, "fail", f"not Ready: {node.reason}", step, PATIENCE_SECONDS))
    if node.version != expected:
        found = f"runs {node.version or 'an unknown version'}, expected {expected}"
        step = NextStep(
            "Run ",
            Playbook("upgrade", kube_version=expected.removeprefix("v")),
            OR,
            ", or ",
            SetVariable("kube_version"),
            " to the running version",
        )
        rows.append(Row("nodes", name, "fail", found, step))
    if node.excluded:
        found = "excluded from load balancers by a drain"
        step = NextStep(
            "Finish the interrupted playbook", OR, ", or run ", Shell(f"kubectl label node {name} {LABEL}-", CONTROLLER)
        )
        rows.append(Row("nodes", name, "warn", found, step))
    if node.cordoned:
        rows.append(
            Row(
                "nodes",
                name,
                "warn",
                "cordoned",
                NextStep("When its maintenance is over: ", Shell(f"kubectl uncordon {name}", CONTROLLER)),
            )
        )
    return rows


def _check_other_workers(by_name: Mapping[str, Node], expected_cluster: ExpectedCluster) -> list[Row]:
    """Only warn about workers that this run did not change. In a large cluster some node is always down."""
    known = [(name, by_name.get(name)) for name in expected_cluster.others]
    kinds = (
        (NOT_IN_CLUSTER, [name for name, node in known if node is None]),
        ("not Ready", [name for name, node in known if node and not node.ready]),
        (
            "on another version",
            [name for name, node in known if node and node.version != f"v{expected_cluster.version}"],
        ),
    )
    step = NextStep("This run has not changed it. Run ", Playbook("verify"))
    return [Row("nodes", names(found), "warn", f"{len(found)} {kind}", step) for kind, found in kinds if found]


def check_zones(nodes: Sequence[Node], expected_cluster: ExpectedCluster) -> list[Row]:
    zones = {node.name: node.zone for node in nodes if node.name in expected_cluster.control_planes}
    labelled = sorted({zone for zone in zones.values() if zone})
    if len(zones) < 2 or not labelled:
        return []
    if len(labelled) == 1 and all(zones.values()):
        step = "Spread the control plane nodes over several zones, since an outage of this zone stops the cluster"
        return [Row("zones", names(sorted(zones)), "warn", f"all control plane nodes are in {labelled[0]}", step)]
    return [Row("zones", names(sorted(zones)), "ok", f"spread over {names(labelled)}")]
