# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy images from registries with skopeo, into one archive that containerd can import."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
import tarfile
from collections.abc import Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.proxies import Proxy, without_proxies
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import new_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import reproducible

NAME = "io.containerd.image.name"
REF = "org.opencontainers.image.ref.name"
COPY_SECONDS = 1800.0


class Skopeo:
    """Runs skopeo for images of one architecture. proxy: overrides the proxy environment variables."""

    def __init__(self, arch: str, options: Sequence[str] = (), proxy: Proxy | None = None) -> None:
        self.base = ["skopeo", "--insecure-policy", f"--override-arch={arch}", "--override-os=linux"]
        self.options = list(options)
        self.arch = arch
        self.environment = {**without_proxies(os.environ), **proxy.environment()} if proxy else None

    def inspect(self, ref: str) -> tuple[int, str]:
        """The image's download size in bytes and its manifest's digest. The image is not downloaded."""
        text = self._run(["inspect", "--raw", *self.options, f"docker://{ref}"])
        for entry in json.loads(text).get("manifests", []):
            platform = entry.get("platform") or {}
            if (platform.get("os"), platform.get("architecture")) == ("linux", self.arch):
                name = ref.rpartition(":")[0]
                text = self._run(["inspect", "--raw", *self.options, f"docker://{name}@{entry['digest']}"])
                break
        manifest = json.loads(text)
        parts = [manifest.get("config") or {}, *(manifest.get("layers") or [])]
        return sum(int(part.get("size") or 0) for part in parts), hashlib.sha256(text.encode()).hexdigest()

    def digest(self, ref: str) -> str:
        """The digest that a tag points to. For a multi-architecture image, it covers all architectures."""
        text = self._run(["inspect", "--raw", *self.options, f"docker://{ref}"])
        return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"

    def copy(self, ref: str, layout: str, source: str) -> None:
        """Add an image to an OCI layout, under the name `ref`. Existing layers are not downloaded again."""
        flags = [option.replace("--tls-verify", "--src-tls-verify") for option in self.options]
        self._run(["copy", "--quiet", *flags, f"docker://{source}", f"oci:{layout}:{ref}"])

    def _run(self, words: list[str]) -> str:
        try:
            done = subprocess.run(
                [*self.base, *words],
                capture_output=True,
                timeout=COPY_SECONDS,
                check=False,
                env=self.environment,
            )
        except (OSError, subprocess.TimeoutExpired) as exc:
            raise CommandError(
                "skopeo cannot be run", where="the Ansible host", found=str(exc), next_step="Install skopeo"
            ) from exc
        if done.returncode:
            raise CommandError(
                "An image cannot be copied",
                where=words[-2] if words[0] == "copy" else words[-1],
                found=done.stderr.decode(errors="replace").strip()[-600:],
                next_step="Correct its name, or check the registry. Images that were copied are kept",
            )
        # Text mode would change line endings, and with them the digest of a manifest.
        return done.stdout.decode()


def name_images(layout: str) -> dict[str, str]:
    """Annotate the images in a layout with containerd's names. Returns the configurations' digests by reference."""
    path = os.path.join(layout, "index.json")
    with open(path, encoding="utf-8") as stream:
        index: dict[str, Any] = json.load(stream)
    ids = {}
    for entry in index["manifests"]:
        ref = entry["annotations"][REF]
        entry["annotations"][NAME] = ref
        with open(_blob(layout, entry["digest"]), encoding="utf-8") as stream:
            ids[ref] = str(json.load(stream)["config"]["digest"])
    index["manifests"].sort(key=lambda entry: str(entry["annotations"][REF]))
    with open(path, "w", encoding="utf-8") as stream:
        json.dump(index, stream, sort_keys=True)
    return ids


def pack_layout(layout: str, target: str) -> None:
    """Pack a layout into an archive. The same images always give the same archive."""
    with new_file(target, None) as stream, tarfile.open(fileobj=stream, mode="w:", format=tarfile.PAX_FORMAT) as tar:
        for folder, folders, names in os.walk(layout):
            folders.sort()
            for name in sorted(names):
                full = os.path.join(folder, name)
                tar.add(full, os.path.relpath(full, layout), recursive=False, filter=reproducible)
    shutil.rmtree(layout)


def _blob(layout: str, digest: str) -> str:
    kind, _colon, value = digest.partition(":")
    return os.path.join(layout, "blobs", kind, value)
