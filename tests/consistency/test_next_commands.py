"""Every command that a message, comment or document suggests names an existing playbook and valid options.

This covers commands that are written out. test_next_steps.py covers those that are built from values,
which includes the messages of the timers on the hosts.
"""

from __future__ import annotations

import re
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import rules
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from tests.consistency import recipe
from tests.consistency.repo import ROLES, ROOT, defaults, load, options, where
from tests.consistency.rules import rule

# Matches to the end of the line or the closing quote. Variables in the command are substituted later.
COMMAND = re.compile(r"(?:playbooks/|quorum\.kubeadm\.)(\w+)(?:\.yml)?((?:\s+(?:-[ei]|with)\s+[^\s`'\"]+)+)")
PLAYBOOK = re.compile(r"ansible-playbook\s+quorum\.kubeadm\.(\w+)")
VARIABLE = re.compile(r"-e\s+(\w+)=")
# bundle and help run on the controller and need no inventory.
WITHOUT_INVENTORY = re.compile(r"ansible-playbook\s+quorum\.kubeadm\.(?!bundle\b|help\b)\w+(?!\w|\s+-i\s)")
FOLDERS = ("plugins", "playbooks", "roles", "docs", "inventories")
FILES = sorted(
    path
    for folder in FOLDERS
    for path in (ROOT / folder).rglob("*")
    if path.suffix in (".py", ".yml", ".md", ".j2") and "__pycache__" not in path.parts
)
# The inputs of every role, since an extra variable reaches all of them.
INPUTS = {name for role in ROLES for name in (*options(role), *defaults(role))}


def text_of(playbook: Path) -> str:
    """The text of a playbook, its imported playbooks and its task files."""
    text = playbook.read_text()
    names = re.findall(r"(?:import_playbook|import_tasks|include_tasks): ([\w./]+\.yml)", text)
    below = [(playbook.parent / name).resolve() for name in names]
    return "\n".join([text, *(text_of(path) for path in below if path.exists() and path != playbook)])


def written(text: str) -> list[tuple[str, str]]:
    """The playbook and variable of every command in a text. Adjacent Python string literals are joined."""
    joined = re.sub(r"\"\s*\n\s*f?\"", "", text)
    return [(name, variable) for name, rest in COMMAND.findall(joined) for variable in VARIABLE.findall(rest)]


def commands(path: Path) -> list[tuple[str, str]]:
    return written(path.read_text())


@rule([*FILES, ROOT / "README.md"])
def test_a_command_gives_its_playbook_what_it_knows(path: Path) -> None:
    for name, variable in commands(path):
        playbook = ROOT / "playbooks" / f"{name}.yml"
        assert playbook.exists(), f"{where(path)} names the playbook {name}"
        known = not variable or variable in INPUTS or re.search(rf"\b{variable}\b", text_of(playbook))
        assert known, f"{where(path)}: {name} does not know -e {variable}="


@rule([path for path in FILES if path.parts[len(ROOT.parts)] != "docs"])
def test_a_command_in_a_message_has_its_inventory(path: Path) -> None:
    assert WITHOUT_INVENTORY.findall(path.read_text()) == []


@rule(FILES)
def test_a_command_without_options_names_an_existing_playbook(path: Path) -> None:
    existing = set(specs.public_playbooks())
    if path == recipe.PAGE:
        # The recipe shows the playbook that it tells the reader to write.
        existing.add(recipe.example_playbook())
    assert set(PLAYBOOK.findall(path.read_text())) - {"NAME"} <= existing


def unknown_names(annotation: str) -> set[str]:
    """Prose can name a playbook too. Every other name with an underscore must be one of its options, or a variable."""
    text = re.sub(r"\{\{.*?\}\}|node_exporter", "", annotation)
    names = {*PLAYBOOK.findall(text), *VARIABLE.findall(text), *re.findall(r"\b[a-z]+(?:_[a-z]+)+\b", text)}
    playbooks = names.intersection(specs.public_playbooks())
    return names - playbooks - INPUTS - {name for playbook in playbooks for name in specs.accepted_options(playbook)}


def test_alerts_suggest_existing_playbooks_with_their_own_options() -> None:
    alerts = [rule for group in rules()["groups"] for rule in group["rules"] if "alert" in rule]
    unknown = {rule["alert"]: unknown_names(" ".join(rule["annotations"].values())) for rule in alerts}
    assert {alert: names for alert, names in unknown.items() if names} == {}
    assert unknown_names("Finish it with rotate_ca and -e rotate_drop=true") == set()
    assert unknown_names("ansible-playbook quorum.kubeadm.verify -i INVENTORY -e rotate_drop=true") == {"rotate_drop"}
    assert unknown_names("Run renew_certs, or ansible-playbook quorum.kubeadm.repairs") == {"renew_certs", "repairs"}


def test_commands_are_found() -> None:
    found = {pair for path in FILES for pair in commands(path)}
    wanted = {("reset", "nodes"), ("replace_node", "nodes"), ("upgrade", "kube_version")}
    assert wanted <= found, wanted - found
    assert load(ROOT / "playbooks" / "reset.yml")
    assert written('"ansible-playbook playbooks/reset.yml "\n    "-e node={host}"') == [("reset", "node")]
    assert WITHOUT_INVENTORY.search("ansible-playbook quorum.kubeadm.reset -e reset_hosts=w1")
