# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the settings that a node would lose if the collection replaced another tool's config.toml.

Only names leave the host, because the values may be registry passwords.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from .containerd_runtimes import CONFIG, MARK, OWN_FILE, OWN_RUNTIME, imported_files, moved_text, read_runtimes
from .containerd_toml import Key, split_key, statements, tables
from .host import Host

PROGRAMS = ("/usr/local/bin/containerd", "/usr/bin/containerd")
# The CRI plugin has one name in config versions 1 and 2, and three in later versions.
CRI_PLUGINS = ("cri", "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.runtime", "io.containerd.cri.v1.images")
CRI = "cri"
RUNTIMES = (CRI, "containerd", "runtimes")
EMPTY = ('""', "[]", "{}", "0", "false")
# The collection's file sets these, or containerd_runtimes moves them to conf.d.
REPLACED = frozenset({
    ("version",), ("imports",), (CRI, "sandbox_image"), (CRI, "pinned_images", "sandbox"),
    (CRI, "containerd", "default_runtime_name"), (*RUNTIMES, OWN_RUNTIME, "options", "SystemdCgroup"),
})  # fmt: skip
# The values of the collection's file. They take precedence over the defaults, which distributions patch.
OWN: Mapping[Key, str] = {
    (CRI, "cni", "bin_dir"): '"/opt/cni/bin"',
    (CRI, "cni", "bin_dirs"): '["/opt/cni/bin"]',
    (CRI, "cni", "conf_dir"): '"/etc/cni/net.d"',
    (CRI, "registry", "config_path"): '"/etc/containerd/certs.d"',
}
# containerd does not start with these and the collection's config_path, so conf.d cannot keep them.
REGISTRY = tuple((CRI, "registry", name) for name in ("mirrors", "configs", "auths"))
MIRRORS = (CRI, "registry", "mirrors")
# containerd 2.0 has removed these runtime types.
REMOVED_TYPES = ('"io.containerd.runtime.v1.linux"', '"io.containerd.runc.v1"')


def _normalized(key: Key) -> Key:
    return (CRI, *key[2:]) if key[:1] == ("plugins",) and key[1:2] and key[1] in CRI_PLUGINS else key


def read_settings(text: str) -> dict[Key, str]:
    """The values of a configuration file by key, in a spelling that can be compared."""
    found = {}
    for table, lines in tables(text):
        for words in statements("\n".join(lines)):
            if "=" in words:
                equals = words.index("=")
                key = (*table, *split_key("".join(words[:equals])))
                found[_normalized(key)] = "".join(words[equals + 1 :]).replace(",]", "]")
    return found


def selected_settings(config: str, names: Collection[str]) -> str:
    """A file for conf.d with only these settings. names: as lost_settings returns them."""
    selected = []
    for table, lines in tables(config):
        pairs = [("".join(words[: words.index("=")]), words) for words in statements("\n".join(lines)) if "=" in words]
        wanted = [
            f"{key} = {''.join(words[words.index('=') + 1 :])}"
            for key, words in pairs
            if ".".join(_normalized((*table, *split_key(key)))) in names
        ]
        selected += [lines[0].strip(), *wanted] if table and wanted else wanted
    return moved_text(read_runtimes(config), selected)


def _is_lost(key: Key, value: str, defaults: Mapping[Key, str], kept: Mapping[Key, str]) -> bool:
    if key[:3] in REGISTRY:
        return value not in EMPTY
    if key[:3] == RUNTIMES and key[-1] == "runtime_type" and value in REMOVED_TYPES:
        return True
    if key in REPLACED or kept.get(key) == value or (key[:3] == RUNTIMES and key[3:4] != (OWN_RUNTIME,)):
        return False
    return not _is_unchanged(key, value, defaults)


def _is_unchanged(key: Key, value: str, defaults: Mapping[Key, str]) -> bool:
    if key in OWN:
        # The default of config_path also lists Docker's directory.
        return value in (OWN[key], *EMPTY) or (key[-1] == "config_path" and value == defaults.get(key))
    return value == defaults[key] if key in defaults else value in EMPTY


def lost_settings(config: str, default_config: str, dropins: Iterable[str] = ()) -> list[str]:
    """The names of the settings that differ from containerd's defaults, and that no file in conf.d repeats."""
    defaults = read_settings(default_config)
    kept = {key: value for text in dropins for key, value in read_settings(text).items()}
    settings = {**{key: defaults[key] for key in OWN if key in defaults}, **read_settings(config)}
    settings |= {key: value for key, value in kept.items() if key[:3] == MIRRORS}
    lost = (key for key, value in settings.items() if _is_lost(key, value, defaults, kept))
    return sorted({".".join(key[:3] if key[:3] in REGISTRY else key) for key in lost})


def read_lost_settings(host: Host) -> list[str]:
    """Empty if the collection wrote the host's configuration, or if the host has no containerd."""
    config = host.read_text(CONFIG) or ""
    program = next((path for path in PROGRAMS if host.which(path)), "")
    if config.startswith(MARK) or not program:
        return []
    dropins = [text for path, text in imported_files(host).items() if path != OWN_FILE]
    return lost_settings(config, host.run([program, "config", "default"], timeout=20).out, dropins)
