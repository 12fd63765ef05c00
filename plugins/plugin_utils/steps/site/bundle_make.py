# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a bundle on the controller. Runs in the controller's process to show the progress.

Downloads the upstream binaries, copies the images with `skopeo`, and packs everything into one file with a checksum
manifest, an SBOM (SPDX 2.3) and, if a key is given, a signature. Downloads run in parallel and report their progress.
Interrupted downloads are resumed, even across runs. Runs on the controller, which needs access to the upstream sites or
a mirror.

Options:
    kube_version: The Kubernetes version, such as `1.36.3`.
    arch: Architecture of the hosts.
    dest: Path of the bundle to create.
    list: Only list the bundle's contents, with sizes and checksums. Check mode does the same.
    work: Directory for downloaded files. They are reused in the next run.
    base: Base URL of a mirror of the upstream files. If empty, files are downloaded from upstream.
    checksums: SHA-256 checksums by upstream URL. They take precedence over the collection's table.
    chosen: The versions that replace the pinned ones, by component. Empty values are skipped.
    containerd: Version of containerd, unless `chosen` has one.
    image_repository: Registry for the Kubernetes images.
    cni: The pod network whose images are included, as in `kube_cni`.
    addons: The add-ons whose images, manifests and charts are included, as in `kube_addons`.
    skopeo_options: Additional options for `skopeo`, such as `--authfile=/path` or `--tls-verify=false`.
    ca_pem: CA certificates to trust for downloads, in addition to the system's.
    logins: Download credentials by host. Each has a `username` and a `secret_b64`, the base64-encoded password.
    signing_key_file: Unencrypted Ed25519 private key (PEM) for signing the manifest. If empty, the bundle is unsigned.
    proxy: HTTP proxy for the downloads. If empty, the environment's proxies are used.
        secret_b64: The proxy's URL in base64. It may include credentials.
        direct: Hosts, domains and networks that are reached without the proxy.

Results:
    items: The bundle's content, with `name`, `size` and `sha256`.
    size: The bundle's size in bytes.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import proxies
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.proxies import parse_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener, parse_logins
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_build import BundleBuilder, items_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.image_copy import Skopeo

SPEC: dict[str, Any] = {
    "kube_version": {"type": "str", "required": True},
    "arch": {"type": "str", "choices": ["amd64", "arm64"], "default": "amd64"},
    "dest": {"type": "path", "required": True},
    "list": {"type": "bool", "default": False},
    "work": {"type": "path", "default": "~/.cache/quorum-kubeadm/bundle-work"},
    "base": {"type": "str", "default": ""},
    "checksums": {"type": "dict", "default": {}},
    "chosen": {"type": "dict", "default": {}},
    "containerd": {"type": "str", "default": ""},
    "image_repository": {"type": "str", "default": "registry.k8s.io"},
    "cni": {"type": "str", "default": "flannel"},
    "addons": {"type": "raw"},
    "skopeo_options": {"type": "list", "elements": "str", "default": []},
    "ca_pem": {"type": "str", "default": ""},
    "logins": {"type": "dict", "default": {}, "no_log": True},
    "proxy": proxies.OPTION,
    "signing_key_file": {"type": "path", "default": "", "no_log": False},
}


class Step(PlanAction):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        display = Display()
        proxy = parse_proxy(options["proxy"])
        logins = parse_logins(options["logins"])
        for warning in cleartext_logins([options["base"]], logins):
            display.warning(warning)
        opener = HttpOpener(options["ca_pem"], logins, proxy)
        skopeo = Skopeo(options["arch"], options["skopeo_options"], proxy)
        options["work"] = os.path.expanduser(options["work"])
        builder = BundleBuilder(opener, skopeo, display.display, options)
        if options["list"] or self._task.check_mode:
            items = builder.items()
            display.display(items_table(items))
            rows = [vars(item) for item in items]
            return {"changed": not options["list"] and not os.path.exists(options["dest"]), "items": rows}
        key, path = None, options["signing_key_file"]
        if path:
            try:
                with open(path, "rb") as stream:
                    key = stream.read()
            except OSError as exc:
                found = exc.strerror or str(exc)
                raise InputError(
                    "The signing key cannot be read", where=path, found=found, next_step="Correct signing_key_file"
                ) from exc
        manifest = builder.make(options["dest"], key, path)
        parts = (*manifest["files"], *manifest["images"], *manifest.get("addon_files", ()))
        rows = [{"name": row["path"], "size": row["size"], "sha256": row["sha256"]} for row in parts]
        return {"changed": True, "items": rows, "size": os.stat(options["dest"]).st_size}
