"""The environment for the newest ansible-core differs from the default one only in ansible-core."""

from __future__ import annotations

import re

from tests.consistency.repo import ROOT


def pins(*names: str) -> dict[str, str]:
    text = "".join((ROOT / "requirements" / f"{name}.txt").read_text() for name in names)
    return dict(re.findall(r"^([\w-]+)==(\S+)$", text, re.MULTILINE))


def test_both_environments_pin_the_same_versions() -> None:
    default, newest = pins("run", "test"), pins("newest")
    assert {name for name, version in newest.items() if default.get(name) != version} == {"ansible-core"}
    assert set(pins("run")) <= set(newest), "`make install` takes its versions from newest.txt"
