"""`make docs`: generate the reference and index pages, the tables in other pages, usage comments and completions."""

from __future__ import annotations

import sys
from collections.abc import Callable

from docs.reference import (
    addons,
    completion,
    figures,
    indexes,
    modules,
    playbooks,
    support,
    tables,
    unfinished,
    variables,
)
from docs.reference.source import ROOT, fill

DOCS, README = ROOT / "docs", ROOT / "README.md"
PAGES: dict[str, Callable[[], str]] = {
    "addon-catalog.md": addons.render,
    "measurements.md": figures.render,
    "modules.md": modules.render,
    "playbooks.md": playbooks.render,
    "unfinished.md": unfinished.render,
    "variables-roles.md": variables.render_roles,
    "variables.md": variables.render_variables,
}
# The index pages of the source tree, by their directories.
INDEXES: dict[str, Callable[[], str]] = {"playbooks": indexes.render_playbooks, "plugins": indexes.render_plugins}
# The generated tables of the hand-written pages, by their markers.
TABLES: dict[str, dict[str, Callable[[], list[str]]]] = {
    "configuration.md": {"changeable": tables.changeable_settings, "fixed": tables.fixed_settings},
    "requirements.md": {"ports": tables.required_ports, "support": support.versions},
    "runs.md": {"options": playbooks.common_options},
    "upgrade.md": {"containerd": tables.oldest_containerd},
}


def with_tables(name: str) -> str:
    """Return a hand-written page with its tables up to date."""
    text = (DOCS / name).read_text()
    for marker, render in TABLES[name].items():
        text = fill(text, marker, render())
    return text


def main() -> int:
    for name, render in PAGES.items():
        (DOCS / name).write_text(render())
    for name, render in INDEXES.items():
        (ROOT / name / "README.md").write_text(render())
    for name in playbooks.names():
        (playbooks.FOLDER / f"{name}.yml").write_text(playbooks.with_usage_comment(name))
    completion.PATH.write_text(completion.render())
    README.write_text(figures.headlines(README.read_text()))
    for name in TABLES:
        (DOCS / name).write_text(with_tables(name))
    return 0


if __name__ == "__main__":
    sys.exit(main())
