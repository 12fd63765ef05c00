# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""--tags, --limit and selectors, through Ansible."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import public_playbooks
from tests.unit.plays.rehearsal import serving
from tests.unit.plays.test_wrapper_plays import wrap


def refuses_tags(tmp_path: Path, *playbooks: str) -> None:
    """This option also skips the task that is tagged `always`, so only the plays' hosts can stop the run."""
    plays = serving(tmp_path)
    for playbook in playbooks:
        assert plays.play(playbook, "--skip-tags", "all,always") != 0, playbook
        assert "have no tags" in plays.output, plays.output
        assert not plays.calls


def test_tags_are_refused(tmp_path: Path) -> None:
    refuses_tags(tmp_path, "verify")


@pytest.mark.by_hand(
    reason="test_first_plays.py and test_playbook_selection.py cover every playbook without running it"
)
def test_tags_are_refused_by_every_playbook(tmp_path: Path) -> None:
    refuses_tags(tmp_path, *public_playbooks())


def test_a_limit_on_upgrade_is_named_as_the_cause(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("upgrade", "--limit", "kube_control_plane") != 0
    assert "--limit kube_control_plane. Found: it excludes lb1, lb2, w1, w2" in plays.output, plays.output
    assert "remove_node" not in plays.output
    assert not plays.calls


def test_the_tags_of_a_wrapper_select_whole_playbooks(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    imports = [
        {"import_playbook": "backup_etcd.yml"},
        {"import_playbook": "verify.yml", "tags": ["check"], "vars": {"verify_is_one_check": True}},
    ]
    assert plays.play(wrap(plays, *imports), "--tags", "check", "--limit", "cp1") == 0, plays.output
    assert "quorum.kubeadm.backup_etcd is skipped because of --tags check" in " ".join(plays.output.split())
    assert "verify is skipped" not in plays.output
    assert plays.of("cluster_verify")


def test_a_misspelled_selector_stops_the_run_before_any_host_is_contacted(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    (tmp_path / "shared.yml").write_text("node: cp1\n")
    for words in (("-e", "restart_hosts=w1"), ("-e", '{"restart_hosts": ["w1"]}'), ("-e", f"@{tmp_path}/shared.yml")):
        assert plays.play("rolling_restart", *words) != 0
        assert "would run on every machine" in plays.output, plays.output
        assert ("machine, remove it" in plays.output) is ("restart_hosts" in words[1])
        assert not plays.calls
