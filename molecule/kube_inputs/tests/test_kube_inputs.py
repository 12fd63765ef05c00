"""The role reports every missing or invalid shared variable in one run."""

from __future__ import annotations

import json
import os
from pathlib import Path

ERRORS = json.loads(Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "errors.json").read_text())


def test_each_problem_is_reported_and_nothing_else() -> None:
    names = ("kube_vip", "kube_api_port", "kube_source")
    assert [sum(name in error for error in ERRORS) for name in names] == [1, 1, 1]
    assert len(ERRORS) == len(names)
