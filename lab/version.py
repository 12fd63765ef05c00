# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the Kubernetes version of `make lab`, and record it in the inventory."""

from __future__ import annotations

import json
import re
from pathlib import Path

from lab import artifacts, conda, published
from lab.errors import LabError
from lab.podman import containers, inside
from lab.releases import DEFAULT, release
from lab.settings import Settings
from lab.shell import say

# Ansible reads every file in an inventory directory.
INVENTORY_FILE = "version.json"
# An inventory from `init` pins the version in this file, which takes precedence.
SETTINGS_FILE = "group_vars/all.yml"
PINNED = re.compile(r"""^kube_version: *['"]?([\w.-]+).*$""", re.MULTILINE)
MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
IMAGE = re.compile(r"^\s*image: \S*kube-apiserver:v([\w.-]+)", re.MULTILINE)


def recorded(inventory: Path) -> str:
    """Return the version in the inventory, or "" if it uses the default."""
    if pinned := _pinned(inventory):
        return pinned[1]
    path = inventory / INVENTORY_FILE
    return str(json.loads(path.read_text(encoding="utf-8"))["all"]["vars"]["kube_version"]) if path.is_file() else ""


def record(inventory: Path, version: str) -> None:
    """Make the playbooks use this version."""
    if pinned := _pinned(inventory):
        (inventory / SETTINGS_FILE).write_text(PINNED.sub(f"kube_version: {version}", pinned.string), encoding="utf-8")
        return
    path = inventory / INVENTORY_FILE
    if version == DEFAULT:
        path.unlink(missing_ok=True)
        return
    inventory.mkdir(parents=True, exist_ok=True)
    fresh = path.with_name(f".{path.name}")
    fresh.write_text(json.dumps({"all": {"vars": {"kube_version": version}}}) + "\n", encoding="utf-8")
    fresh.replace(path)


def _pinned(inventory: Path) -> re.Match[str] | None:
    path = inventory / SETTINGS_FILE
    return PINNED.search(path.read_text(encoding="utf-8")) if path.is_file() else None


def of_lab(settings: Settings, inventory: Path, named: str) -> str:
    """Return the version that the user names or that the existing lab has, or "" if the choice is free."""
    if named:
        release(named)
    nodes = [one for one in containers(settings).values() if one.node.group]
    planes = [one.node.name for one in nodes if one.node.role == "cp" and one.running]
    manifests = (inside(settings, name, f"cat {MANIFEST}", check=False) for name in planes)
    running = next((found[1] for text in manifests if (found := IMAGE.search(text))), "")
    if named and running and named != running:
        raise LabError(
            f"The lab {settings.name!r} runs Kubernetes {running}, so it cannot be installed with {named}.",
            "Run `make lab-down` and then this command again, or omit KUBE_VERSION",
        )
    # Nodes that are stopped, or whose installation was interrupted, have the version of the last run.
    return named or running or (recorded(inventory) if nodes else "")


def quickest(cache: Path) -> str:
    """Return the default version, unless it would have to be compiled and conda-forge has another one."""
    names = artifacts.missing(cache, release(DEFAULT))
    if "kubernetes" not in names or published.exists(cache, DEFAULT) or published.answer():
        return DEFAULT
    newest = conda.NEWEST_KUBERNETES
    try:
        conda.KUBERNETES[newest].fetch(cache)
    except LabError as exc:
        say(f"{exc}\nWithout conda-forge's prebuilt Kubernetes, the lab builds {DEFAULT} from source, which is slower.")
        return DEFAULT
    say(
        f"The lab uses Kubernetes {newest}, prebuilt by conda-forge, because upstream cannot be reached. "
        f"`make lab KUBE_VERSION={DEFAULT}` compiles the default version instead, in {artifacts.estimate(names)}."
    )
    return newest
