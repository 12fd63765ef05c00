"""Writes the reference pages, the README's figures and the table of versions: `make docs`. A test keeps them fresh."""

from __future__ import annotations

import sys
from collections.abc import Callable

from docs.reference import figures, modules, playbooks, support, variables
from docs.reference.source import ROOT

DOCS, README = ROOT / "docs", ROOT / "README.md"
REQUIREMENTS = DOCS / "requirements.md"
PAGES: dict[str, Callable[[], str]] = {
    "measurements.md": figures.render,
    "modules.md": modules.render,
    "playbooks.md": playbooks.render,
    "variables-roles.md": variables.render_roles,
    "variables.md": variables.render_variables,
}


def main() -> int:
    """All of them."""
    for name, render in PAGES.items():
        (DOCS / name).write_text(render())
    README.write_text(figures.headlines(README.read_text()))
    REQUIREMENTS.write_text(support.update(REQUIREMENTS.read_text()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
