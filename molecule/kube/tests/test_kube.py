"""The role gives a play the defaults of the shared variables, and validates nothing."""

from __future__ import annotations

import json
import os
from pathlib import Path

VALUES = json.loads(Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "values.json").read_text())


def test_an_unset_variable_has_its_default() -> None:
    assert VALUES["cluster_name"] == "kubernetes"


def test_a_derived_default_follows_the_users_value() -> None:
    assert VALUES["bundle_dir"] == "/srv/bundles/1.35.4"


def test_an_invalid_value_is_not_refused() -> None:
    assert VALUES["api_port"] == "many"


def test_no_vip_is_assumed() -> None:
    assert VALUES["vip"] == ""
