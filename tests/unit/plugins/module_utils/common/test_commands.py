"""Commands quoted in messages are parsed as intended by both the shell and Ansible."""

from __future__ import annotations

import shlex
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.utils.vars import load_extra_vars

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook


def extra_variables(command: str, monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """Return what ansible-playbook parses from -e when the command is pasted into a shell."""
    words = shlex.split(command)
    given = tuple(value for option, value in zip(words, words[1:]) if option == "-e")
    monkeypatch.setattr("ansible.utils.vars.context.CLIARGS", {"extra_vars": given})
    # Ansible caches the first result as an attribute of the function.
    monkeypatch.delattr(load_extra_vars, "extra_vars", raising=False)
    try:
        return dict(load_extra_vars(DataLoader()))
    finally:
        if hasattr(load_extra_vars, "extra_vars"):
            del load_extra_vars.extra_vars


def test_a_command_is_complete() -> None:
    found = str(Playbook("replace_node", nodes="cp1"))
    assert found == "ansible-playbook quorum.kubeadm.replace_node -i INVENTORY -e nodes=cp1"


def test_a_command_without_options() -> None:
    assert str(Playbook("site")) == "ansible-playbook quorum.kubeadm.site -i INVENTORY"


def test_lists_and_switches_are_written_as_the_playbooks_take_them() -> None:
    found = str(Playbook("add_nodes", nodes=["w4", "w5"], renew_all=True))
    assert found.endswith("-i INVENTORY -e nodes=w4,w5 -e renew_all=true")


def test_a_limit_is_an_option_of_ansible() -> None:
    found = str(Playbook("site", limit=["cp1", "w 1"]))
    assert found == "ansible-playbook quorum.kubeadm.site -i INVENTORY --limit 'cp1,w 1'"


def test_every_source_of_the_inventory_is_given() -> None:
    found = str(Playbook("site", inventory=["/srv/my hosts.yml", "more.yml"]))
    assert found == "ansible-playbook quorum.kubeadm.site -i '/srv/my hosts.yml' -i more.yml"


@pytest.mark.parametrize(
    "value", ["", "a b", "it's", 'say "it"', "a;b", "$HOME", "a=b", r"C:\new", "{{ x }}", "a#b", "*", "~/x"]
)
def test_a_value_arrives_as_it_is(value: str, monkeypatch: pytest.MonkeyPatch) -> None:
    command = str(Playbook("restore_etcd", snapshot=value))
    assert extra_variables(command, monkeypatch) == {"snapshot": value}
