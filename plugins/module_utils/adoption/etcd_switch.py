# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hand an etcd member's data over from another tool's service or static pod to the collection's, and back.

The successor is enabled before its predecessor stops, so a member runs wherever a switch is interrupted. The two cannot
run at once, because they need the same ports and etcd locks its database. The caller checks the quorum.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ..common import polling
from ..common.host_timeouts import scaled
from ..common.next_steps import THEN_RERUN, Manual, NextStep, Shell
from ..errors import CommandError, KubeadmError, UnreachableError
from ..etcd.environment import DATA_DIR
from ..etcd.health import observe
from ..etcd.options import OPTIONS, connector
from ..host.atomic_write import make_folders, new_file, remove, write_file
from ..host.etcd_manifest import with_guard
from ..host.etcd_start import MANIFEST, find_process
from ..host.host import Host
from ..host.kubernetes import manifest_image
from ..host.software_origin import ETCD_UNIT
from ..reset.owned import ETC, KUBELET, KUBELET_CONF
from ..reset.owned import ETCD as UNIT
from ..software.release_images import pull_if_missing
from . import record
from .etcd_files import CA, CA_KEY, CONVERTED, OWNER_DROP_IN, PHASE_FILE, POD, REVERTING, ROLE_FILES, SWITCHING
from .etcd_plan import PKI_FILES

# The kubelet waits up to five minutes before it restarts a pod that an interrupted switch has left failing.
START_SECONDS, BACKOFF_SECONDS = scaled(120.0), 300.0
# systemd runs this once the old process has exited. The role's service does not run as root.
CHANGE_OWNER = f"[Service]\nExecStartPre=+/bin/chown -R etcd:etcd {DATA_DIR}/member\n"


def _remove(host: Host, *paths: str) -> None:
    for path in paths:
        remove(host.real(path))


def _write(host: Host, path: str, content: str, mode: int) -> None:
    make_folders(os.path.dirname(host.real(path)))
    write_file(host.real(path), content, mode)


def missing_files(host: Host, etcd: Mapping[str, Any]) -> dict[str, str]:
    """The CA and client files to copy to kubeadm's paths, by target. etcd: the result of read_found_etcd."""
    member = etcd.get("member")
    if member:
        sources = {CA_KEY: member["ca_key"], CA: member["settings"]["trusted-ca-file"]}
    else:
        sources = {target: etcd["client"][name] for name, target in PKI_FILES.items()}
    # Without a member, nothing issues a client certificate here, so one at kubeadm's path may be a leftover.
    return {
        target: source
        for target, source in sources.items()
        if source and not (host.exists(target) and (member or host.read_text(target) == host.read_text(source)))
    }


def copy_files(host: Host, files: Mapping[str, str]) -> None:
    for target, source in files.items():
        _write(host, target, host.read_text(source) or "", 0o600 if target.endswith(".key") else 0o644)


def fetch_image(host: Host, manifest: str) -> None:
    """The node has only the collection's etcd image, and the inventory may pin another one."""
    image = manifest_image(manifest) or ""
    if error := pull_if_missing(host, image):
        step = NextStep(Manual("Import the image into containerd, or add it to your registry"), ", ", THEN_RERUN)
        raise UnreachableError(
            "etcd's image cannot be pulled; the member was not stopped", where=image, found=error, next_step=step
        )


def member_problem(host: Host, url: str, name: str) -> str:
    """Why the member at this client URL is not healthy under this name, or ""."""
    files = {option: host.real(OPTIONS[option]["default"]) for option in ("ca", "cert", "key")}
    try:
        members = observe([url], connector({**files, "timeout": OPTIONS["timeout"]["default"]})).members
    except KubeadmError as exc:
        return f"{exc.what}: {exc.found}"
    is_healthy = any(member.healthy and member.name == name and url in member.client_urls for member in members)
    return "" if is_healthy else f"the member {name} is not healthy"


@dataclass
class MemberSwitch:
    host: Host
    # The member before the adoption, from etcd_files.read_member.
    member: Mapping[str, Any]
    url: str
    seconds: float = START_SECONDS

    def prepare_service(self) -> None:
        """This precedes the role's unit, so that the member also starts if the machine reboots in between."""
        self._enter(SWITCHING)
        _write(self.host, OWNER_DROP_IN, CHANGE_OWNER, 0o644)

    def convert(self, name: str, manifest: str = "") -> None:
        """manifest: kubeadm's, on a control plane. If the member does not become healthy, the old one is restored."""
        self._enter(SWITCHING)
        try:
            if manifest:
                self._to_pod(with_guard(manifest))
            else:
                self._to_service()
            self._wait(name)
        except CommandError as exc:
            self.revert()
            what = f"{exc.what}, so it runs from its original {self.member['kind']} again"
            raise CommandError(what, where=exc.where, found=exc.found, next_step=exc.next_step) from exc
        if self.member["kind"] == POD:
            self._systemctl("disable", "--now", KUBELET)
        _remove(self.host, OWNER_DROP_IN)
        self._systemctl("daemon-reload")
        self._enter(CONVERTED)

    def revert(self) -> None:
        self._enter(REVERTING)
        _remove(self.host, OWNER_DROP_IN)
        if self.member["kind"] == POD:
            self._systemctl("enable", "--now", KUBELET)
            self._to_pod(self.host.read_text(record.COPIES + MANIFEST) or "")
            _remove(self.host, *ROLE_FILES)
        else:
            self._to_original_service()
        self._change_owner()
        self._wait(self.member["settings"].get("name", "default"))
        _remove(self.host, PHASE_FILE)

    def _enter(self, phase: str) -> None:
        write_file(self.host.real(PHASE_FILE), phase)

    def _to_pod(self, manifest: str) -> None:
        self.seconds += BACKOFF_SECONDS if self.host.exists(MANIFEST) else 0
        with new_file(self.host.real(MANIFEST), folder=self.host.real(ETC)) as stream:
            stream.write(manifest.encode())
        # Both fail if an interrupted run has already removed the unit.
        self.host.run(["systemctl", "disable", UNIT])
        self.host.run(["systemctl", "stop", UNIT], self.seconds)
        if not self.host.run(["systemctl", "is-active", "--quiet", UNIT]).code:
            raise self._error("The etcd service did not stop", "it is still active")
        _remove(self.host, ETCD_UNIT)
        self._systemctl("daemon-reload")

    def _to_service(self) -> None:
        _remove(self.host, *self.member["overrides"])
        self._start_service(replaces_pod=self.member["kind"] == POD)

    def _to_original_service(self) -> None:
        is_node = self.host.exists(KUBELET_CONF)
        record.restore_files(self.host, [ETCD_UNIT, *self.member["overrides"], *(() if is_node else ROLE_FILES)])
        self._start_service(replaces_pod=is_node, before=self._change_owner)

    def _start_service(self, *, replaces_pod: bool, before: Callable[[], None] = lambda: None) -> None:
        self._systemctl("daemon-reload")
        self._systemctl("reenable", UNIT)
        if replaces_pod:
            self._systemctl("start", "--no-block", UNIT)
            _remove(self.host, MANIFEST)
            if polling.wait(self._is_pod_running, self.seconds):
                raise self._error("The kubelet did not stop etcd's static pod", "its process is still running")
            before()
        self.host.run(["systemctl", "reset-failed", UNIT])
        # A start can fail once while the predecessor exits, so only the member's health counts.
        self.host.run(["systemctl", "start" if replaces_pod else "restart", UNIT], self.seconds)

    def _is_pod_running(self) -> bool:
        peer_url = self.member["settings"]["initial-advertise-peer-urls"]
        process = find_process(self.host, f"- --initial-advertise-peer-urls={peer_url}\n")
        return bool(process and process.pod_uid)

    def _change_owner(self) -> None:
        self.host.run(["chown", "-R", self.member["owner"], f"{DATA_DIR}/member"])

    def _wait(self, name: str) -> None:
        if problem := polling.wait(lambda: member_problem(self.host, self.url, name), self.seconds):
            raise self._error("The etcd member did not become healthy", problem)

    def _systemctl(self, *words: str) -> None:
        result = self.host.run(["systemctl", *words], self.seconds)
        if result.code:
            raise self._error(f"systemctl {' '.join(words)} failed", result.text[-500:])

    def _error(self, what: str, found: str) -> CommandError:
        logs = Shell(f"journalctl -u {UNIT} -u {KUBELET}")
        step = NextStep(Manual("Fix the problem in its log"), " (", logs, ", /var/log/pods), ", THEN_RERUN)
        return CommandError(what, where=self.url, found=found, next_step=step)
