"""`make docs`: generate the reference pages, the playbooks' usage comments, and the figure and version tables."""

from __future__ import annotations

import sys
from collections.abc import Callable

from docs.reference import addons, figures, modules, playbooks, support, unfinished, variables
from docs.reference.source import ROOT

DOCS, README = ROOT / "docs", ROOT / "README.md"
REQUIREMENTS = DOCS / "requirements.md"
PAGES: dict[str, Callable[[], str]] = {
    "addon-catalog.md": addons.render,
    "measurements.md": figures.render,
    "modules.md": modules.render,
    "playbooks.md": playbooks.render,
    "unfinished.md": unfinished.render,
    "variables-roles.md": variables.render_roles,
    "variables.md": variables.render_variables,
}


def main() -> int:
    for name, render in PAGES.items():
        (DOCS / name).write_text(render())
    for name in playbooks.names():
        (playbooks.FOLDER / f"{name}.yml").write_text(playbooks.with_usage_comment(name))
    README.write_text(figures.headlines(README.read_text()))
    REQUIREMENTS.write_text(support.update(REQUIREMENTS.read_text()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
