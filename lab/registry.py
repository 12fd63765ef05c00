# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the images of a bundle's archive to the storage directory of a container registry.

A push would compress every layer, and every node would then decompress it.
"""

from __future__ import annotations

import hashlib
import json
import shutil
import tarfile
from pathlib import Path

MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
CONFIG = "application/vnd.docker.container.image.v1+json"
LAYER = "application/vnd.docker.image.rootfs.diff.tar"


def add_archive(storage: Path, path: Path) -> None:
    """Add all images of an archive from `images.write_archive`, which names each file after its digest."""
    root = storage / "docker" / "registry" / "v2"
    with tarfile.open(path) as archive:
        index = archive.extractfile("manifest.json")
        for image in json.load(index) if index else ():
            config = _add_blob(root, archive, image["Config"], CONFIG)
            layers = [_add_blob(root, archive, name, LAYER) for name in image["Layers"]]
            manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": layers}
            content = json.dumps(manifest).encode()
            digest = hashlib.sha256(content).hexdigest()
            _blob_path(root, digest).write_bytes(content)
            for ref in image["RepoTags"]:
                # The registry ignores host names. That works because registry.k8s.io and ghcr.io share no image name.
                name, _, tag = ref.partition("/")[2].rpartition(":")
                repository = root / "repositories" / name
                for file in (image["Config"], *image["Layers"]):
                    _link(repository / "_layers" / "sha256" / Path(file).stem, Path(file).stem)
                _link(repository / "_manifests" / "revisions" / "sha256" / digest, digest)
                _link(repository / "_manifests" / "tags" / tag / "current", digest)


def _add_blob(root: Path, archive: tarfile.TarFile, name: str, media_type: str) -> dict[str, object]:
    """Copy a file of the archive, unless another image has it too. Returns its descriptor."""
    digest, source = Path(name).stem, archive.extractfile(name)
    target = _blob_path(root, digest)
    if source and not target.exists():
        with target.open("wb") as stream:
            shutil.copyfileobj(source, stream, 1 << 20)
    return {"mediaType": media_type, "size": target.stat().st_size, "digest": f"sha256:{digest}"}


def _blob_path(root: Path, digest: str) -> Path:
    folder = root / "blobs" / "sha256" / digest[:2] / digest
    folder.mkdir(parents=True, exist_ok=True)
    return folder / "data"


def _link(folder: Path, digest: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "link").write_text(f"sha256:{digest}")
