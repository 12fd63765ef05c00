# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible warns about a host pattern that names an absent group, and only kube_control_plane is in every inventory."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from jinja2 import Environment, nodes

from ansible_collections.quorum.kubeadm.plugins.filter.scope import OPTIONAL_GROUPS
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import OWN
from tests.consistency.repo import load, playbook_files
from tests.consistency.rules import rule

OPTIONAL = set(OWN) - {"kube_control_plane"}
# Imported plays take their hosts from these variables.
HOST_VARIABLES = re.compile(r"\w+_(hosts|scope|balancers)|version_required_on")


def unguarded(node: nodes.Node) -> Iterator[str]:
    """The optional groups that reach the result by name, whether or not the inventory has them."""
    if isinstance(node, (nodes.Getitem, nodes.Compare)):
        return
    if isinstance(node, nodes.Filter):
        selects = node.name == "select" and [getattr(one, "name", "") for one in node.args] == ["", "groups"]
        if selects or node.name.endswith("require_hosts"):
            return
    if isinstance(node, (nodes.Const, nodes.TemplateData)):
        yield from OPTIONAL.intersection(
            re.findall(r"\w+", str(node.as_const() if isinstance(node, nodes.Const) else node.data))
        )
    for child in node.iter_child_nodes():
        yield from unguarded(child)


def absent_groups(pattern: object) -> set[str]:
    return set(unguarded(Environment(autoescape=True).parse(str(pattern))))


@rule(playbook_files())
def test_no_play_names_a_group_that_may_be_absent(path: Path) -> None:
    for play in load(path):
        passed = [value for name, value in (play.get("vars") or {}).items() if HOST_VARIABLES.fullmatch(name)]
        for pattern in passed if "hosts" not in play else [play["hosts"]]:
            assert not absent_groups(pattern), f"{play['name']}: filter the groups with select('in', groups)"


def test_require_hosts_drops_every_group_that_may_be_absent() -> None:
    assert set(OPTIONAL_GROUPS) == OPTIONAL


@pytest.mark.parametrize(
    "pattern",
    ["kube_control_plane:kube_node", ["kube_node"], "{{ 'kube_node' if x else [] }}", "{{ ['kube_node'] | list }}"],
)
def test_an_unguarded_group_is_detected(pattern: object) -> None:
    assert absent_groups(pattern) == {"kube_node"}
