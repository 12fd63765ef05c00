"""Generate requirements/completion-words, from which requirements/completion.sh completes a command."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import catalog, specs

from .source import ROOT

PATH = ROOT / "requirements" / "completion-words"
HEADER = (
    "# `make docs` generates this file from playbooks/*.meta.yml. Each line has a playbook, and what may follow its -e."
)


def _words(playbook: str) -> list[str]:
    if playbook == "help":
        return [f"playbook={name}" for name in specs.public_playbooks()]
    words = []
    for option in catalog.describe_options(specs.accepted_options(playbook)):
        if not option.alias_of:
            values = (option.value,) if option.is_switch else option.choices
            words += [f"{option.name}={value}" for value in values or ("",)]
    return sorted(words)


def render() -> str:
    lines = [" ".join([f"quorum.kubeadm.{name}", *_words(name)]) for name in specs.public_playbooks()]
    return "\n".join([HEADER, *lines, ""])
