"""Ansible skips a play that matches no hosts. No playbook may succeed just because its first play was skipped."""

from __future__ import annotations

from pathlib import Path

from tests.consistency.repo import entry_playbooks, load
from tests.consistency.rules import rule

PLAYBOOKS = entry_playbooks()


def requires_hosts(path: Path) -> bool:
    """Whether the first play, or what imports it, fails without hosts."""
    for play in load(path):
        imported = play.get("ansible.builtin.import_playbook")
        hosts = str(play.get("hosts") or (play.get("vars") or {}).get("site_hosts"))
        if "quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all" in hosts:
            return True
        if imported and Path(imported).stem in ("start", "layout"):
            continue
        if imported:
            return requires_hosts(path.parent / imported)
        # With --limit, Ansible skips the controller, too.
        if hosts != "localhost":
            return False
    return False


@rule(PLAYBOOKS)
def test_a_playbook_fails_without_a_host(path: Path) -> None:
    assert requires_hosts(path), "give its first play hosts with the filter require_hosts"
