# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook passes the same options to the check and to the drain, and messages name its variables."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import VARIABLES
from tests.consistency.repo import ROOT, playbook_files


def drain_calls(value: Any) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict) and "quorum.kubeadm.kube_drain" in value:
        yield value["quorum.kubeadm.kube_drain"]
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from drain_calls(child)


def test_drain_options_come_from_the_variables_that_messages_name() -> None:
    calls = [
        (str(path.relative_to(ROOT / "playbooks")).removeprefix("tasks/"), call)
        for path in playbook_files("**/*.yml")
        if "kube_drain" in (text := path.read_text()) and path.name != "drill.yml"  # a drill has no drain options
        for call in drain_calls(yaml.safe_load(text))
        if call.get("state") not in ("cordoned", "uncordoned")
    ]
    assert {name for name, _call in calls} == {"inspect/drains.yml", "service/drain.yml"}
    for name, call in calls:
        assert call.get("variable_prefix") == "drain_", name
        for option, variable in VARIABLES.items():
            assert call.get(option) == f"{{{{ lookup('quorum.kubeadm.option', '{variable}') }}}}", name
