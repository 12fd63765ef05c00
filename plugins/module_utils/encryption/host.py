# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The encryption configuration on this host, and the one that its running API server has loaded.

The file is mounted into the pod and is only ever replaced by a rename, so the process still sees the file that existed
when its container started.
"""

from __future__ import annotations

import base64
import binascii
import os

from ..common.next_steps import OR, NextStep, Playbook
from ..common.times import format_stamp
from ..common.yaml_source import load_yaml
from ..errors import InputError, RefusedError
from ..host.atomic_write import leftovers, make_folders, remove, sync_files, write_file
from ..host.host import Host
from ..host.processes import static_pod_containers
from ..kubeadm.config import ENCRYPTION_CONFIG
from ..kubeadm.mounted_files import flag_file
from ..kubeadm.static_pods import API
from .config import TAKE_OVER, EncryptionConfig, parse

# Tolerance in seconds, because file times and process start times are not read at the same instant.
SLACK = 2.0


def read_config(path: str, *, enabling: bool = False) -> EncryptionConfig:
    """Read the file. Errors never contain any of its contents."""
    try:
        with open(path, encoding="utf-8") as stream:
            document = load_yaml(stream.read())
    except OSError as exc:
        raise InputError(
            "The encryption configuration cannot be read",
            where=path,
            found=exc.strerror or type(exc).__name__,
            next_step=NextStep(
                "Restore it from another control plane node or from a backup. Secrets cannot be read without its keys",
                OR,
                ". If the cluster was created without encryption, run ",
                Playbook("enable_encryption"),
            ),
        ) from None
    except ValueError:
        raise InputError(
            "The encryption configuration cannot be read", where=path, found="neither JSON nor YAML"
        ) from None
    return parse(document, path, enabling=enabling)


def require_in_use(path: str, manifest: str) -> None:
    """A rotation of a file that the API server does not read would drop no key, or the wrong one."""
    used = flag_file(manifest, "encryption-provider-config")
    if used not in ("", path):
        raise RefusedError("The API server has a custom encryption configuration", where=used, next_step=TAKE_OVER)


def take_over(host: Host, current: str, desired: str, *, check_mode: bool) -> list[str]:
    """Copy a custom configuration to the collection's path if the new manifest moves there. Returns the steps."""
    source, target = (flag_file(manifest, "encryption-provider-config") for manifest in (current, desired))
    if target != ENCRYPTION_CONFIG or source in ("", target):
        return []
    content, existing = host.read_bytes(source), host.read_bytes(target)
    if content is None or existing not in (None, content):
        raise RefusedError(
            "The encryption configuration cannot be taken over; nothing was stopped",
            where=source,
            found="it cannot be read" if content is None else f"{target} exists with other content",
            next_step=f"Make {target} a copy of the file that the API server uses. Keep any other keys elsewhere",
        )
    if not check_mode and existing is None:
        make_folders(host.real(os.path.dirname(target)), 0o700)
        write_file(host.real(target), content)
    return [f"copy {source} to {target}"] if existing is None else []


def decode_config(source_b64: str, *, enabling: bool = False) -> EncryptionConfig:
    """Parse another host's file, as the slurp module returns it."""
    try:
        document = load_yaml(base64.b64decode(source_b64, validate=True).decode())
    except (binascii.Error, ValueError):
        raise InputError(
            "source_b64 is not a base64-encoded encryption configuration", found="neither JSON nor YAML"
        ) from None
    return parse(document, "source_b64", enabling=enabling)


def read_loaded_config(path: str, host: Host | None = None, *, enabling: bool = False) -> EncryptionConfig | None:
    """The running API server's configuration. None if it is not running; without keys if it cannot be determined."""
    host = host or Host()
    running = static_pod_containers(host, API)
    if not running:
        return None
    mounted = host.real(f"/proc/{running[0].main.pid}/root{path}")
    unknown = EncryptionConfig({"resources": []}, {})
    try:
        # The file may have been edited in place after the process read it.
        edited = os.stat(mounted).st_mtime > running[0].main.started_at + SLACK
        return unknown if edited else read_config(mounted, enabling=enabling)
    except (OSError, InputError):
        return unknown


def archive_config(path: str, now: float) -> str:
    """Keep a copy of the file, because older etcd snapshots need the keys that are about to be dropped."""
    stamp = format_stamp(now)
    copy = f"{os.path.dirname(path)}/retired-{stamp}.yaml"
    os.link(path, copy)
    sync_files([copy])
    return copy


def remove_leftovers(path: str) -> None:
    """Delete temporary files left by interrupted calls, because they contain keys."""
    for name in leftovers(path):
        remove(name)
