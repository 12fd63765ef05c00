# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""pod_network_plan: its output and its errors."""

from __future__ import annotations

from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.pod_network_plan import SPEC, Step

NODE = {"switched": False, "cordoned": False, "inside": 0, "outside": 2}
RUNNING = {
    "versions": {"flannel": "0.28.4"},
    "pool": "",
    "is_second": False,
    "policies": 3,
    "nodes": {"cp1": NODE, "w1": NODE},
}
VARIABLES = {"kube_cni": "cilium", "kube_proxy": True, "kube_cni_cilium_pod_cidr": "10.245.0.0/16"}
BLOCKED = {"node": "w1", "pod": "shop/web", "found": "its budget allows no disruption", "next": "Add a replica"}


@dataclass
class Screen:
    columns: int = 120
    lines: list[str] = field(default_factory=list)

    def display(self, text: str, **_how: Any) -> None:
        self.lines.append(text)

    @property
    def words(self) -> str:
        return " ".join(" ".join(self.lines).split())


def migrate(**given: Any) -> tuple[dict[str, Any], str]:
    """Return the result and the output."""
    screen = Screen()
    options = {name: option.get("default") for name, option in SPEC.items()}
    options |= {"running": RUNNING, "variables": VARIABLES, "control_planes": ["cp1"], "workers": ["w1"], **given}
    action: Any = SimpleNamespace(_display=screen)
    return Step._migrate(action, options, ("hosts.yml",), {"hostvars": {"cp1": {}, "w1": {}}}), screen.words


def test_the_plan_is_printed_with_what_is_worth_knowing() -> None:
    result, told = migrate()
    assert result["plan"]["nodes"] == ("w1", "cp1")
    assert result["plan"]["node_config"]["kind"] == "CiliumNodeConfig"
    assert "does not enforce the 3 NetworkPolicies" in told
    assert "w1: drain, Cilium serves its pods" in told


def test_a_pod_that_cannot_leave_stops_it_unless_it_may_be_waited_for() -> None:
    result, told = migrate(drains=[BLOCKED])
    assert result["failed"]
    assert "shop/web: its budget allows no disruption. Next: Add a replica" in result["msg"]
    assert "drain, Cilium" not in told
    assert "plan" in migrate(drains=[BLOCKED], policy="wait")[0]


def test_an_upgrade_says_both_versions() -> None:
    screen = Screen()
    given = {"running": {"versions": {"cilium": "1.19.6"}}, "variables": {"kube_cni": "cilium"}}
    action: Any = SimpleNamespace(_display=screen)
    plan = Step._upgrade(action, given)
    assert (plan["provider"], plan["running"]) == ("cilium", "1.19.6")
    assert "Cilium 1.19.6 will be upgraded to" in screen.words
