# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Receive a bundle on a host: find what is missing, store what arrives, and write the manifest last."""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence

from ..common.next_steps import NextStep, Rerun
from ..errors import InputError, RefusedError
from ..host.atomic_write import make_folders, move, sync_files, write_file
from ..host.file_cache import FileCache, file_sha256
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from .bundle import Bundle, parse_bundle
from .downloads import RESERVE_BYTES

MANIFEST = "manifest.json"


class BundleReceiver:
    """A bundle's directory on the host. It holds the full manifest, but only the files for the host's roles."""

    def __init__(self, host: Host, dest: str, manifest: str) -> None:
        self.host = host
        self.dest = check_path(dest)
        self.text = manifest
        self.bundle: Bundle = parse_bundle(manifest, "the manifest from the Ansible host")
        self.cache = FileCache(host, BUNDLE_STATE)

    def needed(self, roles: list[str]) -> dict[str, tuple[str, int]]:
        """Checksum and size of the parts for these roles, by path."""
        return {one.path: (one.sha256, one.size) for one in self.bundle.parts() if one.roles & set(roles)}

    def missing(self, roles: list[str]) -> list[str]:
        """The parts that do not exist or have the wrong content."""
        return [path for path, (sha256, _size) in self.needed(roles).items() if self._sha256(path) != sha256]

    def has_manifest(self) -> bool:
        """Whether the host has exactly this manifest."""
        return self.host.read_text(f"{self.dest}/{MANIFEST}") == self.text

    def require_space(self, missing: Sequence[str], roles: list[str]) -> None:
        """Refuse the transfer if there is not enough space."""
        parts = self.needed(roles)
        needed = sum(parts[path][1] for path in missing) + RESERVE_BYTES
        folder = self.host.real(self.dest)
        while not os.path.isdir(folder):
            folder = os.path.dirname(folder)
        info = os.statvfs(folder)
        free = info.f_bavail * info.f_frsize
        if missing and free < needed:
            found = f"{free >> 20} MiB free, {needed >> 20} MiB needed"
            raise RefusedError(
                "There is not enough space for the bundle", where=self.dest, found=found, next_step="Free up disk space"
            )

    def store_incoming(self, incoming: dict[str, str]) -> None:
        """Verify the transferred files and move them into place."""
        sums = {path: sha256 for path, (sha256, _size) in self.needed(["control_plane", "worker", "etcd"]).items()}
        for path, source in incoming.items():
            target = self.host.real(f"{self.dest}/{path}")
            make_folders(os.path.dirname(target))
            temporary = os.path.join(os.path.dirname(target), f".{os.path.basename(target)}.part")
            shutil.move(source, temporary)
            actual = file_sha256(temporary)
            if actual != sums[path]:
                os.unlink(temporary)
                raise InputError(
                    "A part of the bundle was corrupted in transit. No service was changed",
                    where=path,
                    found=f"expected SHA-256 {sums[path]}, found {actual}",
                    next_step=NextStep(Rerun()),
                )
            os.chmod(temporary, 0o644)
            os.chown(temporary, os.geteuid(), os.getegid())
            sync_files([temporary])
            move(temporary, target)
            self.cache.put(f"{self.dest}/{path}", sha256=actual)

    def write_manifest(self) -> None:
        """Write the manifest. This is the last step, so a bundle with a manifest is complete."""
        real = self.host.real(f"{self.dest}/{MANIFEST}")
        make_folders(os.path.dirname(real))
        write_file(real, self.text, 0o644)

    def _sha256(self, path: str) -> str:
        try:
            return self.cache.sha256(f"{self.dest}/{path}")
        except OSError:
            return ""
