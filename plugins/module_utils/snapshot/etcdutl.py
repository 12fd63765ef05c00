# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the upstream etcd tools: etcdctl takes snapshots, and etcdutl inspects and restores them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, Shell
from ..errors import CommandError, InputError
from ..host.file_cache import json_object
from ..host.host import Host, Result

# etcdutl prints these if it has no hashkv command, or if hashkv panics on a lease.
NOT_SUPPORTED = ("unknown command", "no lessor to attach lease")
# Inherited variables could set a proxy, or conflict with our flags, which etcdctl rejects.
CLEAN_ENVIRONMENT = ("/usr/bin/env", "-i")
VERSION = re.compile(r"etcdutl version: (\d+\.\d+\.\d+)")


@dataclass(frozen=True)
class SnapshotStatus:
    """The output of `etcdutl snapshot status`."""

    revision: int
    total_keys: int
    hash: str  # hash of the database pages, as printed by `etcdutl snapshot status`
    version: str = ""  # version of the etcd that wrote it; empty before 3.6


class SnapshotTools:
    """etcdctl and etcdutl on one host. `seconds` is the timeout for each call."""

    def __init__(self, host: Host, etcdctl: str, etcdutl: str, seconds: float) -> None:
        self.host = host
        self.etcdctl = etcdctl
        self.etcdutl = etcdutl
        self.seconds = seconds

    @property
    def can_save(self) -> bool:
        return self.host.which(self.etcdctl)

    def require(self, verify: str) -> None:
        """Raise if the verification level needs etcdutl and it is not installed."""
        if verify != "none" and not self.host.which(self.etcdutl):
            raise InputError(
                f"`verify: {verify}` needs etcdutl",
                where=self.etcdutl,
                found="no such binary",
                next_step=NextStep(
                    "site installs it on control plane and etcd hosts: ",
                    Playbook("site"),
                    OR,
                    ". If another tool built the cluster, install etcdutl from the etcd release. Otherwise set "
                    "`etcdutl` to its path, or set `verify: none`",
                ),
            )

    def save(self, url: str, files: Mapping[str, str], path: str) -> None:
        credentials = [f"--cacert={files['ca']}", f"--cert={files['cert']}", f"--key={files['key']}"]
        argv = [*CLEAN_ENVIRONMENT, self.etcdctl, f"--endpoints={url}", *credentials, "snapshot", "save", path]
        self._require_success(self.host.run(argv, self.seconds), "etcdctl could not take a snapshot", url)

    def status(self, path: str) -> SnapshotStatus:
        """Return the revision and key count. This makes etcdutl read the whole database."""
        result = self._run_json(["snapshot", "status", path, "-w", "json"], path)
        if "revision" not in result or "totalKey" not in result:
            raise CommandError(
                "etcdutl did not report the snapshot's contents",
                where=path,
                found=", ".join(sorted(result)) or "no JSON",
                next_step=NextStep("Run ", Shell(f"{self.etcdutl} snapshot status {path} -w json")),
            )
        checksum, version = format(int(result.get("hash", 0)), "x"), str(result.get("version") or "")
        return SnapshotStatus(int(result["revision"]), int(result["totalKey"]), checksum, version)

    def version(self) -> str:
        """The version of etcdutl. Empty when it is not installed."""
        if not self.host.which(self.etcdutl):
            return ""
        found = VERSION.search(self.host.run([self.etcdutl, "version"], self.seconds).out)
        return found.group(1) if found else ""

    def counts_only_keys(self) -> bool:
        """etcdutl 3.5 also counts the members and other metadata as keys, and a restore rewrites those."""
        return not self.version().startswith("3.5.")

    def restore(self, path: str, data_dir: str, *flags: str) -> str:
        """Restore into a new directory. Returns the path of the database in it."""
        argv = [self.etcdutl, "snapshot", "restore", path, f"--data-dir={data_dir}", *flags]
        self._require_success(self.host.run(argv, self.seconds), "etcdutl could not restore the snapshot", path)
        return f"{data_dir}/member/snap/db"

    def key_hash(self, path: str) -> tuple[int, int] | None:
        """Return the compaction revision and key hash of a restored database, or None if etcdutl cannot compute them.

        Versions before 3.6 lack the command, and current versions panic on any key with a lease, which includes every
        Kubernetes event. etcdutl opens the file for writing, so never run this on the snapshot itself.
        """
        result = self.host.run([self.etcdutl, "hashkv", path, "-w", "json"], self.seconds)
        if result.code and any(words in result.text for words in NOT_SUPPORTED):
            return None
        self._require_success(result, "etcdutl could not read the restored data", path)
        hashes = json_object(result.out)
        return int(hashes.get("compactRevision", 0)), int(hashes.get("hash", 0))

    def _run_json(self, arguments: list[str], path: str) -> dict[str, Any]:
        result = self.host.run([self.etcdutl, *arguments], self.seconds)
        self._require_success(result, "etcdutl could not read the snapshot", path)
        return json_object(result.out)

    def _require_success(self, result: Result, what: str, where: str) -> None:
        if result.code:
            found = f"exit status {result.code}: {result.text[-1000:]}"
            raise CommandError(what, where=where, found=found, next_step="Check etcd and the free disk space")
