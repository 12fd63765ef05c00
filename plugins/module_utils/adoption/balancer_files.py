# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a machine's hand-built keepalived and HAProxy, and keep their files during and after a takeover of the VIP."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ..common import paths
from ..common.x509 import names_of
from ..host import keepalived_config
from ..host.atomic_write import copy_file, make_folders, remove, write_file
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.systemd import read_units
from ..reset import owned
from .balancer_config import BRIDGE_INSTANCE, OriginalBalancer, survey_haproxy, survey_keepalived, wire_settings

KEEPALIVED, HAPROXY = owned.UNIT_FILES[owned.KEEPALIVED], owned.UNIT_FILES[owned.HAPROXY]
ORIGINAL, BRIDGED, MANAGED = "original", "bridged", "managed"
SAVED = dict(zip((KEEPALIVED, HAPROXY), paths.VIP_ORIGINALS))
# The content of paths.UNFINISHED_VIP while the services may not have read their files.
SWITCHING = "switching"


def read_state(host: Host) -> str:
    text = host.read_text(KEEPALIVED)
    if not owned.is_marked(text):
        return ORIGINAL
    return BRIDGED if f"vrrp_instance {BRIDGE_INSTANCE} " in str(text) else MANAGED


def is_switching(host: Host) -> bool:
    return host.read_text(paths.UNFINISHED_VIP) == SWITCHING


def read_record(host: Host) -> dict[str, Any]:
    """Empty unless the originals are complete. `wire` has the VRRP password."""
    return json_object(host.read_text(paths.VIP_RECORD) or "") if all(map(host.exists, SAVED.values())) else {}


def _is_untouched(host: Host) -> bool:
    return not is_switching(host) and not any(owned.is_marked(host.read_text(path)) for path in SAVED)


def _other_haproxy_files(host: Host, pid: int) -> list[str]:
    """Red Hat's unit also names a directory, which is empty by default."""
    words = (host.read_text(f"/proc/{pid}/cmdline") or "").split("\0")
    named = [path for option, path in zip(words, words[1:]) if option == "-f" and path != HAPROXY]
    folders = [path for path in named if os.path.isdir(host.real(path))]
    inside = [f"{folder}/{name}" for folder in folders for name in host.visible_names(folder) if name.endswith(".cfg")]
    return [*(path for path in named if path not in folders), *inside]


def _survey(host: Host, vip: str, port: int) -> OriginalBalancer:
    original, units = OriginalBalancer(), read_units(host, [owned.KEEPALIVED, owned.HAPROXY])
    path = keepalived_config.config_path(host, units[owned.KEEPALIVED].main_pid)
    others = [*([path] if path != KEEPALIVED else []), *_other_haproxy_files(host, units[owned.HAPROXY].main_pid)]
    original.refusals += [f"a service reads {other}, which kube_lb does not replace" for other in others]
    original.refusals += [f"{link} is a symbolic link" for link in SAVED if os.path.islink(host.real(link))]
    survey_keepalived(original, list(keepalived_config.read_lines(host, path)), vip)
    survey_haproxy(original, host.read_text(HAPROXY) or "", port)
    return original


def read_balancer(host: Host, vip: str, port: int) -> dict[str, Any]:
    """The fields of balancer_plan.Balancer. `original` is None once the takeover has changed a file."""
    return {
        "state": read_state(host),
        "is_switching": is_switching(host),
        "is_unfinished": host.exists(paths.UNFINISHED_VIP),
        "saved": {name: value for name, value in read_record(host).items() if name != "wire"},
        "original": asdict(_survey(host, vip, port)) if _is_untouched(host) else None,
        "certificate_names": sorted(names_of(host.read_text(f"{paths.PKI}/apiserver.crt") or "")),
    }


def start(host: Host, vip: str, port: int, backends: Mapping[str, str]) -> None:
    """Save the files, unless the takeover has changed one, and keep the other playbooks away."""
    make_folders(os.path.dirname(host.real(paths.VIP_RECORD)), 0o700)
    if _is_untouched(host):
        for path, copy in SAVED.items():
            copy_file(host.real(path), host.real(copy))
        # The files that keepalived includes may be gone by the time of a rollback.
        wire = wire_settings(list(keepalived_config.read_lines(host, KEEPALIVED)), vip)
        record = {"vip": vip, "port": port, "backends": sorted(backends.values()), "wire": wire}
        write_file(host.real(paths.VIP_RECORD), json.dumps(record))
    if not host.exists(paths.UNFINISHED_VIP):
        mark(host, "")


def mark(host: Host, text: str) -> None:
    write_file(host.real(paths.UNFINISHED_VIP), text)


def finish(host: Host) -> None:
    """After a rollback, the originals are back in place, so their copies and HAProxy's additions are deleted."""
    is_rolled_back = not any(owned.is_marked(host.read_text(path)) for path in SAVED)
    if is_rolled_back:
        remove(host.real(paths.HAPROXY_SCRIPT))
        remove(host.real(paths.HAPROXY_DROP_IN))
        host.run(["systemctl", "daemon-reload"])
    remove(host.real(paths.UNFINISHED_VIP))
    if is_rolled_back:
        shutil.rmtree(os.path.dirname(host.real(paths.VIP_RECORD)), ignore_errors=True)
