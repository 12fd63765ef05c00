"""The example operation that docs/extending.md prints."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

from tests.consistency.repo import ROOT

PAGE = ROOT / "docs" / "extending.md"
FILE = re.compile(r"^\*\*\d\. [^`\n]+, `([\w/.]+\.(?:py|yml))`,[^`]*(?:`[^`]+`[^`]*)*?```\w+\n(.*?)```", re.S | re.M)


@cache
def example_files() -> dict[str, str]:
    """Return the text of each printed file, by its path."""
    return dict(FILE.findall(PAGE.read_text()))


def example_playbook() -> str:
    """Return the name of the printed playbook, which is the one that has an option specification."""
    (specification,) = (Path(name).name for name in example_files() if name.endswith(".meta.yml"))
    return specification.removesuffix(".meta.yml")


def add_example(collection: Path) -> list[str]:
    """Write the printed files into a copy of the collection, and return their names."""
    files = example_files()
    assert len(files) == 4
    for name, text in files.items():
        path = collection / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
    return list(files)
