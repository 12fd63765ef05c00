# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons for the lab, on demand: a bundle with their images and files, and the inventory file that selects them."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import MappingProxyType
from typing import Any

from lab import addon_files, addon_images, artifacts, extended, published, s3
from lab.addon_files import Wanted
from lab.cache import cached, content_key, file_sha256
from lab.errors import LabError
from lab.images import base_layer
from lab.inventory import write_variables
from lab.settings import CHECKOUT, Settings
from lab.shell import run, say

# The collection's add-on files pin the versions and list the upstream artifacts.
sys.path.append(str(CHECKOUT / ".build" / "collections"))
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.release import AddonRelease
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import load_manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog

WEB = ("metallb", "traefik", "local-path")
ALL = ("metallb", "gateway-api", "traefik", "local-path", "velero", "gatekeeper", "argo-rollouts")
GROUPS = {"web": WEB, "all": ALL}
# The lab builds these. Any other add-on of the catalog needs an image archive from the user.
KNOWN = (*ALL, "metrics-server", "kube-network-policies")
INVENTORY_FILE = "addons.json"
DOMAIN = "lab.test"
BUCKET = "velero"
# The last octets of MetalLB's pool. Traefik gets the first one.
POOL = (200, 219)
PATCHES = Path(__file__).with_name("addon-patches")
AddonSettings = Mapping[str, Mapping[str, Any]]


def _exposure(name: str, names: Sequence[str]) -> dict[str, Any]:
    """Without MetalLB, Traefik serves on the workers' own addresses."""
    return {"host_ports": True} if name == "traefik" and "metallb" not in names else {}


def selected(text: str) -> list[str]:
    """Expand a list of add-ons and groups, separated by commas or spaces, and check their dependencies."""
    words = text.replace(",", " ").split()
    names = list(dict.fromkeys(name for word in words for name in GROUPS.get(word, (word,))))
    if not names or not all(name in KNOWN or addon_files.given_images(name) for name in names):
        raise LabError(
            f"The lab cannot run the add-ons {text!r}.",
            f"Choose from {', '.join((*GROUPS, *KNOWN))}, or supply images/NAME.tar in {addon_files.VARIABLE}",
        )
    try:
        catalog.chosen([{"name": name, "settings": _exposure(name, names)} for name in names])
    except KubeadmError as exc:
        raise LabError(str(exc)) from exc
    return names


def ingress_address(settings: Settings) -> str:
    return f"{settings.subnet}.{POOL[0]}"


def certificate(cache: Path) -> Path:
    """Create or reuse a self-signed certificate for *.lab.test. Its key is next to it, in tls.key."""

    def make(work: Path) -> None:
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "tls.key")
        names = ("-subj", f"/CN={DOMAIN}", "-addext", f"subjectAltName=DNS:*.{DOMAIN}")
        run(["openssl", "req", "-x509", "-days", "3650", *key, *names, "-out", "tls.crt"], cwd=work)

    return cached(cache, "certificates", DOMAIN, content_key(DOMAIN), make) / "tls.crt"


def lab_settings(settings: Settings, name: str, names: Sequence[str]) -> dict[str, Any]:
    """The settings that one of these add-ons needs in this lab. For Velero, this starts the S3 server."""
    if name == "metallb":
        return {"addresses": ["-".join(f"{settings.subnet}.{octet}" for octet in POOL)]}
    if name == "traefik":
        path = certificate(settings.cache)
        pair = {"tls_cert": path.read_text(), "tls_key": path.with_suffix(".key").read_text()}
        return (_exposure(name, names) or {"address": ingress_address(settings)}) | pair
    if name == "velero":
        store = s3.up(settings)
        keys = {"access_key": store.access_key, "secret_key": store.secret_key}
        return {"s3_url": store.url, "bucket": BUCKET, "region": store.region, **keys}
    return {}


def _patches(name: str) -> dict[str, Any]:
    path = PATCHES / f"{name}.yml"
    return dict(load_manifest(path.read_bytes(), str(path))[0]) if path.exists() else {}


def wanted_files(addon: AddonRelease, given: Mapping[str, Any]) -> list[Wanted]:
    """The add-on's manifests and charts, except those of steps that depend on a setting that is not given."""
    steps = [step for step in addon.steps if not step.when or given.get(step.when)]
    return [Wanted(addon.name, addon.version, file.url, file.sha256) for step in steps for file in step.files]


def _given_images(cache: Path, name: str) -> Path:
    archive = addon_files.given_images(name)
    if not archive:
        raise LabError(
            f"The lab cannot build the images of {name}.",
            f"Save them as images/{name}.tar in the directory that {addon_files.VARIABLE} names",
        )
    return extended.given_archive(cache, name, archive)


def _network_variables(cache: Path, network: str) -> dict[str, str]:
    """Select a pod network in its VXLAN mode, with upstream's file from the user's directory."""
    pinned = RELEASES[network]
    path = addon_files.local_copy(cache, Wanted(network, pinned.version, *pinned.files["vxlan"]))
    return {"kube_cni": network, "kube_cni_release_file": str(path)}


def archive_of(cache: Path, addon: AddonRelease, *, download: bool = False) -> Path:
    """Build or reuse the archive of an add-on's images. Returns its directory."""
    name = f"{addon.name}-{addon.version}"
    if addon_files.given_images(addon.name) or not (download or addon.name in KNOWN):
        return _given_images(cache, addon.name)
    if download:
        return published.image_archive(cache, name, {image.by_tag: image.source for image in addon.images})
    images = [addon_images.image(cache, image.by_tag) for image in addon.images]
    return extended.image_archive(cache, name, images, base_layer(cache))


def prepare(
    settings: Settings,
    names: Sequence[str],
    versions: Sequence[str],
    inventory: Path,
    more: AddonSettings = MappingProxyType({}),
    *,
    network: str = "",
    prefer_published: bool = False,
    answer: Callable[[], bool] = published.answer,
) -> Path:
    """Build or reuse a bundle for each Kubernetes version, and write the add-ons into the inventory directory.

    more: further settings, by add-on. prefer_published: download from upstream instead, if it is reachable.
    network: a pod network whose manifest and images the user supplies. The default is the inventory's.
    """
    cache, addons = settings.cache, [catalog.load(name) for name in names]
    download = prefer_published and answer()
    if prefer_published and not download:
        say("The upstream download servers cannot be reached, so the add-ons are built from source, once.")
    find = published.addon_file if download else addon_files.local_copy
    # Look for the files first, so that a missing one is reported before the long builds.
    files = {file: find(cache, file) for addon in addons for file in wanted_files(addon, more.get(addon.name, {}))}
    network_variables = _network_variables(cache, network) if network else {}
    archives = [_given_images(cache, network)] if network else []
    archives += [archive_of(cache, addon, download=download) for addon in addons if addon.images]
    rows = [
        (
            {
                "path": f"addons/{file.addon}/{file.name}",
                "addon": file.addon,
                "version": file.version,
                "source": file.url,
            },
            path,
        )
        for file, path in files.items()
    ]
    suffix = f"addons-{content_key(sorted([*names, network] if network else names))}"
    plain = artifacts.build_all(settings, versions, prefer_published=prefer_published)
    bundles = [
        extended.extend(cache, one, f"{version}-{suffix}", archives, rows)
        for version, one in zip(versions, plain, strict=True)
    ]
    # The controller reads these files only from a packed bundle, and the lab's are directories.
    copies = {file: bundles[0] / row["path"] for file, (row, _path) in zip(files, rows, strict=True)}
    entries = [
        {
            "name": name,
            "settings": {**lab_settings(settings, name, names), **more.get(name, {})},
            "files": {file.name: str(path) for file, path in copies.items() if file.addon == name},
            **_patches(name),
        }
        for name in names
    ]
    variables: dict[str, Any] = {
        "kube_bundle_dir": f"/srv/bundles/{{{{ kube_version }}}}-{suffix}",
        "kube_addons": entries,
        **network_variables,
    }
    if repacked := {file.url: found for file, path in files.items() if (found := file_sha256(path)) != file.sha256}:
        variables["kube_source_checksums"] = repacked
    if "metrics-server" in names:
        variables["kube_kubelet_serving_certificates"] = True
    return write_variables(inventory / INVENTORY_FILE, variables)


def listed(inventory: Path) -> list[dict[str, Any]]:
    """The entries of kube_addons that `prepare` has written."""
    return list(json.loads((inventory / INVENTORY_FILE).read_text(encoding="utf-8"))["all"]["vars"]["kube_addons"])
