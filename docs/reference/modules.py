"""Generate docs/modules.md: the public modules, filters and lookups, and the callbacks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .source import documentation, page, plain, plugin_names, public, table

INTRO = """\
# Modules and plugins

Use these in custom playbooks. Anything that this page does not list is internal. Internal plugins from earlier releases
keep working, but do not build on them. Those that ran only on the Ansible host are deprecated aliases of
`quorum.kubeadm.step`.

## Modules

`ansible-doc -l quorum.kubeadm` shows what each module does, and `ansible-doc quorum.kubeadm.NAME` shows its options,
examples and return values. All of them support `--check`.
To set `kubeconfig` and `endpoints` once for the Kubernetes API modules, use `group/quorum.kubeadm.api` in
`module_defaults`.
"""
PLUGINS = """\
## Other plugins

`ansible-doc -t TYPE quorum.kubeadm.NAME` shows how to use each one.
"""


def purpose(document: Mapping[str, Any]) -> str:
    return ("(Deprecated) " if document.get("deprecated") else "") + plain(document["short_description"])


def render() -> str:
    modules = ", ".join(f"`{name}`" for name in public("modules"))
    names = {"filter": public("filter"), "lookup": public("lookup"), "callback": plugin_names("callback")}
    plugins = [(f"`{name}`", kind, purpose(documentation(kind, name))) for kind in names for name in names[kind]]
    return page([INTRO, f"The modules are {modules}.\n", PLUGINS, *table(("Name", "Type", "Purpose"), plugins)])
