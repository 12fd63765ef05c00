"""Builds docs/addon-catalog.md from the add-on files and the notes in addons.yml."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.release import AddonRelease
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.settings import Setting
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog

from .source import load, page, table

INTRO = """\
# Add-on catalog

To install one of these [add-on files](../playbooks/addons), see [add-ons](addons.md).

The add-ons have passed their proofs [in the lab](test-status.md#supplied-images), with images built from source.
*Untested* ones have never run on a cluster, and preflight warns about them. It also refuses a Kubernetes version below
an add-on's range, and warns about one above it.

An add-on's namespace has the same name as the add-on, unless its section gives another. Helm is needed only on the
Ansible host.
A setting has the type of its default. Without one, it is a string unless marked otherwise.
"""
Notes = Mapping[str, Any]


def notes() -> Mapping[str, Notes]:
    """The notes for each add-on, in the order of the page."""
    return dict(load(Path(__file__).with_name("addons.yml")))


def cell(text: object) -> str:
    """Escape plain text for a Markdown table."""
    return "".join(f"\\{char}" if char in "|*" else char for char in str(text))


def supported(addon: AddonRelease) -> str:
    """The range of Kubernetes versions, as preflight applies it."""
    if not addon.kubernetes:
        return "Any"
    oldest, newest, tested = (
        addon.kubernetes.oldest.removesuffix(".0"),
        addon.kubernetes.newest,
        addon.kubernetes.tested,
    )
    text = f"{oldest} to {tested or newest}" if tested or newest else f"{oldest} or newer"
    return f"{text}; refused after {newest}" if newest else text


def default(setting: Setting) -> str:
    """A default that depends on the cluster is explained in the setting's description."""
    if setting.required or setting.default in (None, "", [], {}) or "$cluster" in str(setting.default):
        return ""
    return f"`{setting.default if isinstance(setting.default, str) else json.dumps(setting.default)}`"


def setting_item(name: str, setting: Setting) -> str:
    """An item of the list of settings."""
    choices = f" One of {', '.join(f'`{one}`' for one in setting.choices)}." if setting.choices else ""
    shown = default(setting)
    marks = [setting.type] * (setting.type != "string" and not shown) + ["secret"] * setting.secret
    marks += ["**required**"] * setting.required + [f"default: {shown}"] * bool(shown)
    label = f"`{name}` ({', '.join(marks)})" if marks else f"`{name}`"
    return f"- {label}: {cell(setting.description)}{choices}"


def facts(addon: AddonRelease) -> Iterator[tuple[str, str]]:
    """The add-on's requirements, namespace, ports, images and gates."""
    needs = [
        " or ".join(f"[{other}](#{other})" for other in notes() if one.name in (other, *catalog.load(other).provides))
        + " by default" * (one not in addon.requirements_for(None))
        for one in addon.requirements_for({})
    ]
    needs += ["Helm"] if any(step.chart for step in addon.steps) else []
    needs += [f"the kernel module `{name}`" for name in addon.modules_for({})]
    ports = [f"{one['port']}/{one.get('protocol', 'tcp')} from {one['from']}" for one in addon.ports]
    images = [f"`{one.by_tag}`" + " (digest-pinned)" * bool(one.digest) for one in addon.images]
    yield "Requires", ", ".join(needs)
    yield "Namespace", f"`{addon.namespace}`" if addon.namespace and addon.namespace != addon.name else ""
    yield "Node ports", ", ".join(ports)
    yield "Images", ", ".join(images)
    yield "Gates", "; ".join(one["name"] for one in addon.gates)
    yield "Updates", "One minor version at a time" * addon.sequential_upgrades


def description(addon: AddonRelease) -> str:
    """Files in the original format have no description, so the notes provide it."""
    return addon.description or str(notes()[addon.name]["description"])


def settings(addon: AddonRelease) -> list[str]:
    """The list of settings. For an untested add-on, only their names and a link to its file."""
    if not addon.untested:
        items = [setting_item(*one) for one in addon.settings.items()]
        return ["Settings:\n", *items, "\nNotes:\n"] if items else []
    if not addon.settings:
        return ["**Untested.**\n"]
    names = ", ".join(f"`{name}`" + " (required)" * one.required for name, one in addon.settings.items())
    return [f"**Untested.** [Its file](../playbooks/addons/{addon.name}.yml) describes the settings: {names}.\n"]


def section(addon: AddonRelease, note: Notes) -> list[str]:
    """The section of one add-on."""
    # The overview has the first sentence, which the others need as their context.
    details = description(addon) if ". " in description(addon) else ""
    return [
        f"## {addon.name}\n",
        f"{details}\n",
        " ".join(f"{label}: {value}." for label, value in facts(addon) if value) + "\n",
        *settings(addon),
        *(f"- {text}" for text in note["pitfalls"]),
        "",
    ]


def render() -> str:
    """The catalog page."""
    if different := set(notes()) ^ set(catalog.known_names()):
        raise LookupError(f"docs/reference/addons.yml and playbooks/addons differ in {', '.join(sorted(different))}")
    addons = [catalog.load(name) for name in notes()]
    rows = [
        (
            f"[{one.name}](#{one.name})" + " (untested)" * one.untested,
            cell(description(one).partition(". ")[0].removesuffix(".")),
            one.version,
            supported(one),
        )
        for one in addons
    ]
    overview = table(("Add-on", "Purpose", "Version", "Kubernetes"), rows)
    return page([INTRO, *overview, *(line for one in addons for line in section(one, notes()[one.name]))])
