"""Generate playbooks/README.md and plugins/README.md, which say what each file or directory there is for."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import catalog

from . import playbooks
from .source import ROOT, load, page, plugin_names, public, table

SOURCE = Path(__file__).with_name("directories.yml")
PLUGINS = ROOT / "plugins"
GENERATED = "<!-- `make docs` generates this page. Edit docs/reference/indexes.py or directories.yml. -->\n"
PLAYBOOKS_INTRO = """\
# Playbooks

`NAME.yml` is the playbook `quorum.kubeadm.NAME`, and `NAME.meta.yml` specifies its options. To run one, see the
[reference](../docs/playbooks.md). To change one, see the [design](../docs/design.md#playbook-structure).
"""
PLUGINS_INTRO = """\
# Plugins

Of the {modules} modules, {internal} are internal parts of the playbooks.
The [reference](../docs/modules.md) lists the public plugins.
`module_utils/` and `plugin_utils/` are private.

To follow a task, start at its name: `quorum.kubeadm.NAME` is in `modules/` or `action/`, and a
`quorum.kubeadm.step` is below `plugin_utils/steps/`. The unit tests in `tests/unit/plugins/` have the same directories.
"""
LAYERS_INTRO = "## module_utils\n\nA package imports only from lower layers. Every package may import `errors.py`.\n"


def layers() -> list[Mapping[str, str]]:
    """Return the packages of module_utils with their purposes, lowest layer first."""
    return list(load(SOURCE)["module_utils"])


def directory_rows(parent: Path, purposes: Mapping[str, str], base: Path) -> list[tuple[str, str]]:
    """Return a link and the purpose of each directory in `parent`, for a page in `base`."""
    # Git leaves a removed directory behind if it holds bytecode, so only those with source files count.
    sources = (path for pattern in ("*/**/*.py", "*/**/*.yml") for path in parent.glob(pattern))
    present = {path.relative_to(parent).parts[0] for path in sources}
    if mismatched := sorted(present ^ purposes.keys()):
        raise LookupError(f"Add or remove {', '.join(mismatched)} under {parent.name} in {SOURCE.relative_to(ROOT)}")
    return [(f"[`{name}/`]({(parent / name).relative_to(base)})", purpose) for name, purpose in purposes.items()]


def render_playbooks() -> str:
    directories = directory_rows(playbooks.FOLDER, load(SOURCE)["playbooks"], playbooks.FOLDER)
    lines = [GENERATED, PLAYBOOKS_INTRO, *table(("Directory", "Contents"), directories)]
    for topic, names in catalog.names_by_topic().items():
        rows = [(f"[`{name}`]({name}.yml)", playbooks.playbook(name).title) for name in names]
        lines += [f"## {topic}\n", *table(("Playbook", "Purpose"), rows)]
    return page(lines)


def _package_rows() -> list[tuple[str, str, str]]:
    purposes = {name: purpose for layer in layers() for name, purpose in layer.items()}
    numbers = [str(number) for number, layer in enumerate(layers(), start=1) for _name in layer]
    rows = directory_rows(PLUGINS / "module_utils", purposes, PLUGINS)
    return [(number, *row) for number, row in zip(numbers, rows, strict=True)]


def render_plugins() -> str:
    modules = plugin_names("modules")
    return page(
        [
            GENERATED,
            PLUGINS_INTRO.format(modules=len(modules), internal=len(modules) - len(public("modules"))),
            *table(("Directory", "Contents"), directory_rows(PLUGINS, load(SOURCE)["plugins"], PLUGINS)),
            LAYERS_INTRO,
            *table(("Layer", "Package", "Contents"), _package_rows()),
            "## plugin_utils\n",
            *table(
                ("Package", "Contents"), directory_rows(PLUGINS / "plugin_utils", load(SOURCE)["plugin_utils"], PLUGINS)
            ),
            "## Steps\n",
            *table(
                ("Topic", "Contents"), directory_rows(PLUGINS / "plugin_utils/steps", load(SOURCE)["steps"], PLUGINS)
            ),
        ]
    )
