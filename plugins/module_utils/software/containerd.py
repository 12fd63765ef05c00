# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""containerd's images, through its client `ctr`."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import CommandError
from ..host.file_cache import json_object
from ..host.host import Host, Result

PIN_LABEL = "io.cri-containerd.pinned"
NAMESPACE = r"[A-Za-z0-9]+(?:[._-][A-Za-z0-9]+)*"
# The directory of a layer in the overlayfs snapshotter's mounts.
LAYER_FOLDER = re.compile(r'/[^":=]+/snapshots/\d+/fs')
CHECK_LOG = NextStep("Check ", Shell("journalctl -u containerd"))


@dataclass(frozen=True)
class ContainerdImage:
    """An image in containerd. The kubelet's garbage collection never deletes pinned images."""

    digest: str
    pinned: bool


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

    def document(self, digest: str) -> dict[str, Any]:
        """An index, a manifest or a configuration. {} if containerd does not have it."""
        answer = self._call(["content", "get", digest])
        if "not found" not in answer.err:
            self._check(answer, f"containerd could not read {digest}", CHECK_LOG)
        return json_object(answer.out)

    def snapshots(self) -> set[str] | None:
        """The names of all snapshots, or None if they cannot be listed."""
        answer = self._call(["snapshots", "ls"])
        return None if answer.code else {line.split()[0] for line in answer.out.splitlines()[1:] if line.strip()}

    def snapshot_folders(self, name: str) -> list[str]:
        """The directories of a snapshot and its parents, lowest first. [] if overlayfs has no such snapshot.

        Only a view reveals them. If the process is killed, containerd's garbage collection removes it.
        """
        view = f"quorum-kubeadm-{os.urandom(8).hex()}"
        answer = self._call(["snapshots", "view", "--mounts", view, name])
        if answer.code and re.search("not found|not loaded|invalid argument", answer.err):
            return []
        self._check(answer, f"containerd could not open the snapshot {name}", CHECK_LOG)
        self._call(["snapshots", "rm", view])
        return LAYER_FOLDER.findall(answer.out)[::-1]

    def unpack(self, digest: str) -> None:
        """A failure is harmless: the host may use another snapshotter, and containerd unpacks what a pod needs."""
        self._call(["snapshots", "unpack", digest])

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
        self._check(answer, f"containerd could not pin {ref}", CHECK_LOG)

    def unpin(self, ref: str) -> None:
        """Allow garbage collection again. `ctr` removes a label without a value."""
        answer = self._call(["images", "label", ref, f"{PIN_LABEL}="])
        self._check(answer, f"containerd could not unpin {ref}", CHECK_LOG)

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
