"""The example operation that CONTRIBUTING.md prints."""

from __future__ import annotations

import re
from pathlib import Path

from tests.consistency.repo import ROOT

FILE = re.compile(r"^\*\*\d\. [^`\n]+, `([\w/.]+\.(?:py|yml))`,[^`]*(?:`[^`]+`[^`]*)*?```\w+\n(.*?)```", re.S | re.M)


def add_example(collection: Path) -> list[str]:
    """Write the printed files into a copy of the collection, and return their names."""
    files = dict(FILE.findall((ROOT / "CONTRIBUTING.md").read_text()))
    assert len(files) == 4
    for name, text in files.items():
        path = collection / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
    return list(files)
