"""The example operation that docs/extending.md prints."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

from tests.consistency.repo import ROOT

FILE = re.compile(r"^\*\*\d\. [^`\n]+, `([\w/.]+\.(?:py|yml))`,[^`]*(?:`[^`]+`[^`]*)*?```\w+\n(.*?)```", re.S | re.M)


@cache
def example_files() -> dict[str, str]:
    """Return the text of each printed file, by its path."""
    return dict(FILE.findall((ROOT / "docs" / "extending.md").read_text()))


def add_example(collection: Path) -> list[str]:
    """Write the printed files into a copy of the collection, and return their names."""
    files = example_files()
    assert len(files) == 4
    for name, text in files.items():
        path = collection / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
    return list(files)
