# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads kube_monitor_rule_files on the controller.

The files reach the monitors as text, so Ansible never expands their templates, and promtool reports the user's lines.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import MONITOR_RULES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import load_manifest

PROMTOOL = ("promtool", "check", "rules", "{}")
FORMAT = "Write one YAML document like groups: [{name: NAME, rules: [{alert: NAME, expr: QUERY}]}]"
RULE_KEYS = ("alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations")


@dataclass(frozen=True)
class CustomRule:
    name: str
    expression: str
    is_alert: bool
    severity: str


@dataclass(frozen=True)
class RuleFile:
    source: Path
    text: str
    rules: Sequence[CustomRule]

    @property
    def destination(self) -> str:
        # Prometheus reads the path as a glob pattern.
        name = re.sub(r"[^\w.-]", "_", self.source.stem)
        return f"{MONITOR_RULES}/{name}.yml"


def _malformed(source: Path, found: str, next_step: str = FORMAT) -> InputError:
    return InputError("The rule file is not valid", where=str(source), found=found, next_step=next_step)


def _groups(text: str, source: Path) -> list[Any]:
    try:
        documents = load_manifest(text, str(source), unique_keys=True) or [None]
    except InputError as exc:
        raise _malformed(source, exc.found, exc.next_step or FORMAT) from None
    if any(documents[1:]):
        raise _malformed(source, "it has several documents, and Prometheus would read only the first")
    document = documents[0] if isinstance(documents[0], dict) else {}
    if document.get("kind") == "PrometheusRule":
        raise _malformed(source, "it is a PrometheusRule object", "Keep only the content of its spec")
    if set(document) != {"groups"} or not isinstance(document["groups"], list):
        raise _malformed(source, "its only top-level key must be groups, with a list")
    return document["groups"]


def _rule(entry: Any, group: dict[str, Any], place: str, source: Path) -> CustomRule:
    if not isinstance(entry, dict) or bool(entry.get("alert")) == bool(entry.get("record")):
        raise _malformed(source, f"{place} needs either alert or record")
    unknown = [key for key in entry if key not in RULE_KEYS]
    if unknown:
        raise _malformed(source, f"{place} has the unknown key {unknown[0]}", f"Use {', '.join(RULE_KEYS)}")
    if entry.get("expr") in (None, ""):
        raise _malformed(source, f"{place} has no expr")
    inherited, labels = group.get("labels") or {}, entry.get("labels") or {}
    if not (isinstance(inherited, dict) and isinstance(labels, dict)):
        raise _malformed(source, f"the labels of {place} are not a mapping", "Write them like {severity: ticket}")
    name, severity = entry.get("alert") or entry["record"], (inherited | labels).get("severity") or ""
    return CustomRule(str(name), str(entry["expr"]), bool(entry.get("alert")), str(severity))


def _rules(text: str, source: Path) -> Iterator[CustomRule]:
    for group_number, group in enumerate(_groups(text, source), 1):
        if not (isinstance(group, dict) and group.get("name") and isinstance(group.get("rules"), list)):
            raise _malformed(source, f"group {group_number} needs a name and a list of rules")
        for number, entry in enumerate(group["rules"], 1):
            yield _rule(entry, group, f"rule {number} of the group {group['name']}", source)


def _read(path: str) -> RuleFile:
    source = Path(os.path.expanduser(path))
    if not source.is_absolute():
        step = 'Prefix it with "{{ inventory_dir }}/"'
        raise InputError("The path of a rule file must be absolute", where=path, next_step=step)
    try:
        text = clean(source.read_bytes(), path)
    except OSError as exc:
        step = "List each file with its path on the Ansible host"
        raise InputError("Cannot read the rule file", where=path, found=exc.strerror or "", next_step=step) from exc
    return RuleFile(source, text, list(_rules(text, source)))


def read_rule_files(paths: Sequence[str]) -> list[RuleFile]:
    """Read the files and check their structure. Only promtool can check their queries and templates."""
    files: dict[str, RuleFile] = {}
    for path in paths:
        file = _read(str(path))
        if file.destination in files:
            both = f"{files[file.destination].source} and {file.source}"
            raise InputError("Two rule files have the same name", where=both, next_step="Rename or remove one of them")
        files[file.destination] = file
    return list(files.values())


def host_files(paths: Sequence[str], *, validate: bool) -> list[dict[str, Any]]:
    """Return the files as the option `files` of host_config."""
    files = []
    for file in read_rule_files(paths):
        validation = {"validate": list(PROMTOOL), "origin": str(file.source)} if validate else {}
        files.append({"path": file.destination, "content": file.text, **validation})
    return files
