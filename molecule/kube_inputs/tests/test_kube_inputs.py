"""The role reports every invalid shared variable in one run, and a missing endpoint."""

from __future__ import annotations

import json
import os
from pathlib import Path

ERRORS = json.loads(Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "errors.json").read_text())


def test_each_problem_is_reported_and_nothing_else() -> None:
    names = ("kube_api_port", "kube_source")
    assert [sum(name in error for error in ERRORS) for name in names] == [1, 1]
    assert len(ERRORS) == len(names)


def test_a_missing_endpoint_names_both_choices() -> None:
    message = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "missing.txt").read_text()
    assert "neither kube_vip nor kube_local_proxy" in message
