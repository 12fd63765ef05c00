"""Generate docs/modules.md: the public modules, filters and lookups, and the callbacks."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from .source import documentation, page, plain, plugin_names, public, table

INTRO = """\
# Modules and plugins

Use these in custom playbooks. Anything that this page does not list is internal: it serves the collection's
playbooks, and `ansible-doc` shows it with "(Internal)". Internal plugins from earlier releases keep working with their
options and results, but do not build on them. Those that ran only on the controller are now deprecated aliases of
`quorum.kubeadm.step`, and have no `ansible-doc` page.

`make docs` generates this page from the plugins' documentation.

## Modules

`ansible-doc quorum.kubeadm.NAME` shows a module's options, examples and return values. All of them support `--check`.
To set `kubeconfig` and `endpoints` once for the Kubernetes API modules, use `group/quorum.kubeadm.api` in
`module_defaults`.
"""
FILTERS = "## Filters\n\nSee `ansible-doc -t filter quorum.kubeadm.NAME`.\n"
LOOKUPS = "## Lookups\n\nSee `ansible-doc -t lookup quorum.kubeadm.NAME`.\n"
CALLBACKS = "## Callbacks\n\n`ansible-doc -t callback quorum.kubeadm.NAME` shows how to enable each one.\n"


def purpose(document: Mapping[str, Any]) -> str:
    return ("(Deprecated) " if document.get("deprecated") else "") + plain(document["short_description"])


def summary(kind: str, names: Iterable[str]) -> list[str]:
    rows = ((f"`{name}`", purpose(documentation(kind, name))) for name in names)
    return table(("Name", "Purpose"), rows)


def render() -> str:
    lines = []
    for heading, kind in ((INTRO, "modules"), (FILTERS, "filter"), (LOOKUPS, "lookup")):
        lines += [heading, *summary(kind, public(kind))]
    return page([*lines, CALLBACKS, *summary("callback", plugin_names("callback"))])
