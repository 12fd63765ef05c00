# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a bundle that has another version of an image than the one that the cluster will start."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, SetVariable, join_steps
from ..common.version import image_version, parse_version
from ..errors import InputError
from ..host.file_specs import check_path
from ..host.host import Host
from .bundle import parse_bundle


def _other_versions(refs: Iterable[str], required: Mapping[str, str]) -> dict[str, str]:
    """The bundle's version of each image that it has, but not in the required version."""
    offered: dict[str, list[str]] = {}
    for ref in refs:
        if version := image_version(ref):
            offered.setdefault(ref.rpartition("/")[2].partition(":")[0], []).append(str(version))
    return {name: found[0] for name, found in offered.items() if name in required and required[name] not in found}


def check_images(host: Host, params: Mapping[str, Any]) -> None:
    """Reads the references, because the manifests of older bundles do not list flannel's version."""
    required = {name: str(parse_version(value, name)) for name, value in (params["images"] or {}).items() if value}
    if not required:
        return
    source = check_path(params["source"])
    bundle = parse_bundle(host.read_text(f"{source}/manifest.json"), source)
    others = _other_versions((ref for archive in bundle.images_for(params["roles"]) for ref in archive.refs), required)
    if not others:
        return
    options = {f"kube_{name}_version": version for name, version in required.items()}
    arguments = " ".join(f"-e {variable}={version}" for variable, version in options.items())
    step = NextStep(
        Playbook("bundle", **options).saying(f"Create a bundle with {arguments}"),
        ", and ",
        SetVariable("kube_bundle_file").saying("set kube_bundle_file to it"),
    )
    if not params["images_run"]:
        settings = [SetVariable(f"kube_{name}_version", version) for name, version in others.items()]
        step = NextStep(step, OR, ". To use this bundle: ", join_steps(". ", settings))
    lacking = ", ".join(f"{name} {required[name]}" for name in others)
    user = "the cluster runs" if params["images_run"] else "this run would start"
    raise InputError(
        f"The bundle does not have {lacking}, which {user}. Nothing was installed",
        where=source,
        found=", ".join(f"{name} {version}" for name, version in others.items()),
        next_step=step,
    )
