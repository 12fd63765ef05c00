# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a bundle's images into containerd, if they are missing or different, and pin them."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import CommandError, InputError
from ..host.file_cache import FileCache, json_object, write_json
from ..host.file_specs import check_path
from ..host.host import Host, Result
from ..host.kubernetes import BUNDLE_STATE
from .bundle import ImageArchive, parse_bundle
from .bundle_files import verify_sources

PIN_LABEL = "io.cri-containerd.pinned"
STATE = "/var/lib/quorum-kubeadm/images.json"
RECORDED_ARCHIVES = 20
NAMESPACE = r"[A-Za-z0-9]+(?:[._-][A-Za-z0-9]+)*"


@dataclass(frozen=True)
class ContainerdImage:
    """An image in containerd. The kubelet's garbage collection never deletes pinned images."""

    digest: str
    pinned: bool


@dataclass(frozen=True)
class ImagePlan:
    """Archives to import, and existing images to pin."""

    imports: tuple[ImageArchive, ...]
    pins: tuple[str, ...]

    def steps(self) -> list[str]:
        return [f"import {a.path} ({', '.join(a.refs)})" for a in self.imports] + [f"pin {ref}" for ref in self.pins]


def parse_images(text: str) -> dict[str, ContainerdImage]:
    """Parse `ctr images ls`: reference, type, digest, size (two words), platforms, labels."""
    images = {}
    for line in text.splitlines()[1:]:
        words = line.split()
        digest = next((word for word in words[1:] if word.startswith("sha256:")), None)
        if digest:
            images[words[0]] = ContainerdImage(digest, f"{PIN_LABEL}=pinned" in words[-1].split(","))
    return images


def parse_config_digest(text: str) -> str | None:
    """The digest of the configuration in an image's manifest."""
    config = json_object(text).get("config")
    return str(config["digest"]) if isinstance(config, dict) and "digest" in config else None


class Containerd:
    """containerd, through its client `ctr`. With `absent_is_empty`, a missing containerd has no images."""

    def __init__(self, host: Host, ctr: str, namespace: str, timeout: float, *, absent_is_empty: bool = False) -> None:
        self.host = host
        self.base = [ctr, "-n", namespace]
        self.timeout = timeout
        self.absent_is_empty = absent_is_empty

    def images(self) -> dict[str, ContainerdImage]:
        answer = self._call(["images", "ls"])
        if answer.code and self.absent_is_empty:
            return {}
        self._check(answer, "containerd could not list its images", NextStep("Start containerd, ", THEN_RERUN))
        return parse_images(answer.out)

    def config_digest(self, digest: str) -> str | None:
        answer = self._call(["content", "get", digest])
        return None if answer.code else parse_config_digest(answer.out)

    def load(self, path: str, *, unpack: bool) -> None:
        """Import and pin in one call. With --local it takes half the time of containerd's transfer service."""
        flags = ["--local"] + ([] if unpack else ["--no-unpack"])
        answer = self._call(["images", "import", *flags, "--label", f"{PIN_LABEL}=pinned", path])
        if answer.code and "flag provided but not defined" in answer.text:
            answer = self._call(["images", "import", *([] if unpack else ["--no-unpack"]), path])
        self._check(answer, f"containerd could not import {path}", "Check the free disk space and containerd's log")

    def pull(self, ref: str, hosts_dir: str) -> None:
        """Pull an image with the same registry configuration as the kubelet."""
        answer = self._call(["images", "pull", "--hosts-dir", hosts_dir, ref])
        self._check(
            answer, f"containerd could not pull {ref}", "Check the registry, and containerd's configuration in certs.d"
        )

    def pin(self, ref: str) -> None:
        answer = self._call(["images", "label", ref, f"{PIN_LABEL}=pinned"])
        self._check(answer, f"containerd could not pin {ref}", NextStep("Check ", Shell("journalctl -u containerd")))

    def unpin(self, ref: str) -> None:
        """Allow garbage collection again. `ctr` removes a label without a value."""
        answer = self._call(["images", "label", ref, f"{PIN_LABEL}="])
        self._check(answer, f"containerd could not unpin {ref}", NextStep("Check ", Shell("journalctl -u containerd")))

    def used(self) -> list[str]:
        """The images of all containers, including stopped ones: init containers run again with their pod."""
        answer = self._call(["containers", "ls"])
        self._check(answer, "containerd could not list its containers", NextStep("Start containerd, ", THEN_RERUN))
        rows = [line.split() for line in answer.out.splitlines()[1:]]
        return sorted({row[1] for row in rows if len(row) > 2 and row[1] != "-"})

    def _call(self, words: list[str]) -> Result:
        return self.host.run([*self.base, *words], timeout=self.timeout)

    def _check(self, answer: Result, what: str, next_step: str) -> None:
        if answer.code:
            lines = [line for line in answer.text.splitlines() if "DEPRECATION" not in line]
            found = f"exit status {answer.code}: " + "\n".join(lines)[-1000:]
            raise CommandError(what, where="containerd", found=found, next_step=next_step)


class ImageImporter:
    """Imports archives. Records the digests of imported images, so a second run needs only one call."""

    def __init__(self, host: Host, containerd: Containerd) -> None:
        self.host = host
        self.containerd = containerd
        archives = json_object(host.read_text(STATE)).get("archives")
        self.recorded: dict[str, Any] = archives if isinstance(archives, dict) else {}

    def plan(self, archives: list[ImageArchive]) -> ImagePlan:
        images = self.containerd.images()
        imports = [a for a in archives if not all(self._is_current(a, ref, images.get(ref)) for ref in a.refs)]
        imported = {ref for archive in imports for ref in archive.refs}
        refs = [ref for archive in archives for ref in archive.refs if ref not in imported]
        return ImagePlan(tuple(imports), tuple(ref for ref in refs if not images[ref].pinned))

    def _is_current(self, archive: ImageArchive, ref: str, image: ContainerdImage | None) -> bool:
        if image is None:
            return False
        known = self.recorded.get(archive.sha256)
        if isinstance(known, dict) and ref in known:
            return bool(known[ref] == image.digest)
        return self.containerd.config_digest(image.digest) == archive.refs[ref]

    def apply(self, plan: ImagePlan, source: str, archives: list[ImageArchive], *, unpack: bool) -> None:
        for archive in plan.imports:
            self.containerd.load(self.host.real(f"{source}/{archive.path}"), unpack=unpack)
        images = self.containerd.images() if plan.imports or self._is_unrecorded(archives) else {}
        for ref in [*plan.pins, *self._unpinned(plan.imports, images)]:
            self.containerd.pin(ref)
        if images:
            self._record(archives, images)

    def _unpinned(self, archives: tuple[ImageArchive, ...], images: dict[str, ContainerdImage]) -> list[str]:
        refs = [ref for archive in archives for ref in archive.refs]
        missing = [ref for ref in refs if ref not in images]
        if missing:
            raise CommandError(
                "An archive does not contain all the images listed in the bundle's manifest",
                where=", ".join(archive.path for archive in archives),
                found=f"missing in containerd after the import: {', '.join(missing)}",
                next_step="Create the bundle again",
            )
        return [ref for ref in refs if not images[ref].pinned]

    def _is_unrecorded(self, archives: list[ImageArchive]) -> bool:
        return any(set(self.recorded.get(archive.sha256, {})) != set(archive.refs) for archive in archives)

    def _record(self, archives: list[ImageArchive], images: dict[str, ContainerdImage]) -> None:
        for archive in archives:
            self.recorded.pop(archive.sha256, None)
            self.recorded[archive.sha256] = {ref: images[ref].digest for ref in archive.refs}
        kept = dict(list(self.recorded.items())[-RECORDED_ARCHIVES:])
        write_json(self.host, STATE, {"archives": kept})


def import_images(host: Host, params: dict[str, Any], *, effects: bool) -> dict[str, Any]:
    """Compare the images, verify the archives to import, then import and pin them."""
    source = check_path(params["source"])
    if not re.fullmatch(NAMESPACE, params["namespace"]):
        found = repr(params["namespace"][:80])
        raise InputError("Invalid containerd namespace", found=found, next_step="Correct `namespace`")
    archives = parse_bundle(host.read_text(f"{source}/manifest.json"), source).images_for(params["roles"])
    ctr = check_path(params["ctr"])
    store = ImageImporter(
        host, Containerd(host, ctr, params["namespace"], params["timeout"], absent_is_empty=not effects)
    )
    plan = store.plan(archives)
    cache = FileCache(host, BUNDLE_STATE)
    verify_sources(cache, source, {archive.path: archive.sha256 for archive in plan.imports})
    if effects:
        cache.save()
        store.apply(plan, source, archives, unpack=params["unpack"])
    return {
        "changed": bool(plan.steps()),
        "imported": [archive.path for archive in plan.imports],
        "refs": sorted(ref for archive in archives for ref in archive.refs),
        "steps": plan.steps(),
    }
