# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No playbook reads a report again, but users' scripts do. So today's reports keep every field of the released ones."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import record as upgrade_record
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page
from tests.unit.released.samples import load


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """Yield the path and the type of every value in a JSON document."""
    if isinstance(value, (dict, list)):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(inner, f"{path}/{key}")
    else:
        yield path, type(value).__name__


def test_a_drill_report_gets_the_same_verdict_and_fields_and_can_be_rendered() -> None:
    released = json.loads(load("bb5b03f8/drill_report").text("controller", ".json"))
    drill = released["drill"]
    result = report.DrillResult(drill["plan"], drill["measurement"], drill["verified"], False, "")
    about = {name: drill[name] for name in ("cluster", "version", "by")}
    current = report.document(result, about, drill["alerts"], drill["earlier"])
    assert current["drill"]["verdict"] == drill["verdict"] == "slower"
    assert set(leaves(released)) <= set(leaves(current))
    assert report.report_text(drill, []).splitlines()[-1].endswith("slower")
    assert "3.6 s" in report_page(drill)


def test_an_upgrade_record_keeps_its_fields() -> None:
    sample = load("00c0072/upgrade_record")
    released = json.loads(sample.text("controller", ".json"))
    # The events are private to one run, and have been renamed since.
    events = sample.text("controller", ".events").replace('"begun"', '"started"').replace('"told"', '"summary"')
    current = upgrade_record.record([json.loads(line) for line in events.splitlines()])
    assert set(leaves(released)) <= set(leaves(current))
    assert [current[name] for name in ("result", "from", "to", "began")] == [
        released[name] for name in ("result", "from", "to", "began")
    ]
