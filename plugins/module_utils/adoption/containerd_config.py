# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare containerd's effective configurations, and find the settings to carry into the inventory. Pure.

The inputs are the parsed output of `containerd config dump`, so containerd itself has applied its defaults, merged the
imports, migrated older formats and dropped the settings that it does not know.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from ..common.secret_flags import mentions_secret
from ..common.secret_names import SECRET_TABLES
from ..host.containerd_runtimes import HIGHEST_VERSION, IMPORTED, MARK, MOVED
from ..host.containerd_toml import IMAGES_PLUGIN, RUNTIME_PLUGIN, Key, toml_lines, version_3_key
from ..reset.owned import CERTS_D

Settings = dict[Key, Any]
IMAGES, RUNTIME = ("plugins", IMAGES_PLUGIN), ("plugins", RUNTIME_PLUGIN)
SANDBOX, RESTRICTS_OOM = (*IMAGES, "pinned_images", "sandbox"), (*RUNTIME, "restrict_oom_score_adj")
RUNC = (*RUNTIME, "containerd", "runtimes", "runc")
SYSTEMD_CGROUP = (*RUNC, "options", "SystemdCgroup")
HOSTS_DIR, MIRRORS = (*IMAGES, "registry", "config_path"), (*IMAGES, "registry", "mirrors")
BIN_DIR, BIN_DIRS = (*RUNTIME, "cni", "bin_dir"), (*RUNTIME, "cni", "bin_dirs")
MOUNT_OPTIONS = ("plugins", "io.containerd.snapshotter.v1.overlayfs", "mount_options")
DOCKER_CERTS = "/etc/docker/certs.d"
DEFAULT_HOSTS_DIRS = f"{CERTS_D}:{DOCKER_CERTS}"
# These equal an empty value. containerd finds such a runc first in its PATH, and a new node has its runc elsewhere.
IMPLIED_VALUES = ("podsandbox", "/usr/local/sbin/runc", "/usr/local/bin/runc")
# These have their own variables.
BY_VARIABLE = (SANDBOX, RESTRICTS_OOM)
# The rest of the role's config.toml, for the survey, which runs before there is an inventory.
ROLE_SETTINGS: Settings = {
    ("grpc", "address"): "/run/containerd/containerd.sock",
    (*IMAGES, "snapshotter"): "overlayfs",
    HOSTS_DIR: CERTS_D,
    MOUNT_OPTIONS: ["volatile"],
    (*RUNTIME, "containerd", "default_runtime_name"): "runc",
    (*RUNC, "runtime_type"): "io.containerd.runc.v2",
    SYSTEMD_CGROUP: True,
    BIN_DIRS: ["/opt/cni/bin"],
    (*RUNTIME, "cni", "conf_dir"): "/etc/cni/net.d",
}
# From this version on, plugins have these settings. containerd ignores the old keys, which kubespray still writes.
SERVER_PLUGINS_VERSION, SERVER_KEY = 4, re.compile(r"(?:grpc|ttrpc|metrics)\..+|debug\.(?:address|uid|gid)")


def by_key(document: Mapping[str, Any], table: Key = ()) -> Settings:
    settings: Settings = {}
    for name, value in document.items():
        settings |= by_key(value, (*table, name)) if isinstance(value, Mapping) else {(*table, name): value}
    return settings


def nested(settings: Settings) -> dict[str, Any]:
    document: dict[str, Any] = {}
    for key, value in settings.items():
        table = document
        for part in key[:-1]:
            table = table.setdefault(part, {})
        table[key[-1]] = value
    return document


def short_name(key: Key) -> str:
    return ".".join(("cri", *key[2:]) if key[:2] in (IMAGES, RUNTIME) else key)


def effective(dump: Mapping[str, Any], *, has_docker_certs: bool = False) -> Settings:
    """The settings in one spelling, with the defaults that containerd fills in only when it starts."""
    is_old = dump.get("version", HIGHEST_VERSION) < HIGHEST_VERSION
    settings = {version_3_key(key) if is_old else key: value for key, value in by_key(dump).items()}
    if settings.get(BIN_DIR):
        settings[BIN_DIRS] = [settings[BIN_DIR]]
    has_mirrors = any(key[: len(MIRRORS)] == MIRRORS for key in settings)
    if settings.get(HOSTS_DIR) in ("", DEFAULT_HOSTS_DIRS) and not has_mirrors:
        settings[HOSTS_DIR] = DEFAULT_HOSTS_DIRS if has_docker_certs else CERTS_D
    if dump.get("version", 0) >= SERVER_PLUGINS_VERSION:
        settings = {key: value for key, value in settings.items() if not SERVER_KEY.fullmatch(".".join(key))}
    ignored = (("version",), ("imports",), BIN_DIR)
    return {key: value for key, value in settings.items() if key not in ignored and value not in IMPLIED_VALUES}


def changed_settings(before: Mapping[str, Any], after: Mapping[str, Any], *, has_docker_certs: bool) -> Settings:
    """The values of the first dump that the second one lacks.

    A dump lists every plugin that the binary runs, so a plugin that only one of them has is obsolete or disabled.
    """
    old = effective(before, has_docker_certs=has_docker_certs)
    new = effective(after, has_docker_certs=has_docker_certs)
    unused_plugins = set(before.get("plugins", ())) ^ set(after.get("plugins", ()))
    changed = {}
    for key in sorted({*old, *new}):
        # An empty value means the same as none.
        is_same = (old.get(key) or None) == (new.get(key) or None)
        if is_same or (key[0] == "plugins" and key[1] in unused_plugins):
            continue
        if key in old:
            changed[key] = old[key]
        else:
            empty_value = type(new[key])()
            changed[key] = empty_value
    return changed


def is_secret(key: Key, value: Any) -> bool:
    return not set(SECRET_TABLES).isdisjoint(key) or mentions_secret(f"{key[-1]} {json.dumps(value)}")


def main_file() -> str:
    return "\n".join([MARK, *toml_lines({"version": HIGHEST_VERSION, "imports": [IMPORTED], **nested(ROLE_SETTINGS)})])


def drop_in(settings: Settings) -> str:
    lines = toml_lines({"version": HIGHEST_VERSION, **nested(settings)})
    return "\n".join([f"{MOVED} config.toml by quorum.kubeadm. This file is yours.", *lines, ""])
