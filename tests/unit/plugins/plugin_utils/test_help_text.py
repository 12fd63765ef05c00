# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""help lists every playbook, explains each one, and suggests the one that was meant."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import help_text, specs


def test_every_playbook_is_listed_and_explained() -> None:
    overview = help_text.overview("docs")
    for name in specs.public_playbooks():
        assert f"\n  {name} " in overview
        text = help_text.explain(name, "docs")
        assert f"\n  ansible-playbook quorum.kubeadm.{name}" in text
        assert all(f"  -e {option}=" in text for option in specs.own_options(name))
        assert "`" not in text
        assert not any(f" {markup}(" in text for markup in "COV")


def test_an_option_is_shown_with_its_meaning_and_its_default() -> None:
    text = " ".join(help_text.explain("shutdown", "docs").split())
    assert "-e shutdown_backup=false Power off without taking a backup first. -e" in text
    assert "as confirmation. Required." in text
    assert "may take to stop. Default: 600." in text
    assert "shutdown_confirm" not in text
    assert "Guide: docs/maintenance.md" in text


@pytest.mark.parametrize("typed", ["add_nodes", "quorum.kubeadm.add_nodes", "Add-Nodes", "add_nodes.yml"])
def test_a_name_has_several_spellings(typed: str) -> None:
    assert help_text.find_playbook(typed) == "add_nodes"


@pytest.mark.parametrize(
    ("typed", "meant"),
    [("add_node", "add_nodes"), ("backup", "backup_etcd"), ("upgarde", "upgrade"), ("cilium", "migrate_cni")],
)
def test_a_near_miss_is_suggested_first(typed: str, meant: str) -> None:
    with pytest.raises(InputError, match=rf"Did you mean {meant}\b"):
        help_text.find_playbook(typed)


def test_an_unrelated_word_leads_to_the_list() -> None:
    with pytest.raises(InputError, match="Next: To list all playbooks"):
        help_text.find_playbook("xyzzy")
