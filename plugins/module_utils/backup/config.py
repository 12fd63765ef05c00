# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's backup configuration. It contains passwords, so it is never printed. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import MISSING, dataclass, field, fields
from typing import Any

from ..cluster import backup_encryption
from ..common import user_text
from ..common.next_steps import NextStep, Playbook
from ..errors import InputError
from ..host.file_specs import check_path
from ..snapshot.file import check_cluster
from .manifest import ETCD, PKI

CONFIG_PATH = backup_encryption.CONFIG_PATH
VERIFY = ("none", "status", "restore", "drill")
NAME = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_. ]{0,61}[A-Za-z0-9])?", re.ASCII)
# These values end up in other tools' configuration or arguments, so line breaks and a leading dash are forbidden.
TEXT = re.compile(r"[^\s\x00-\x1f-][^\x00-\x1f]{0,1023}")
HOST = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9.:]{0,253}[A-Za-z0-9])?", re.ASCII)
USER = re.compile(r"[a-z_][a-z0-9_.-]{0,31}", re.ASCII)
BUCKET = re.compile(r"[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]", re.ASCII)
RELATIVE_PATH = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_./]{0,254}[A-Za-z0-9])?", re.ASCII)
HOST_KEY = re.compile(r"(?:ssh|ecdsa|sk)-[a-z0-9@.-]+ [A-Za-z0-9+/=]+", re.ASCII)
BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
OPTION = re.compile(r"[a-z][a-z0-9_]{0,63}", re.ASCII)


@dataclass(frozen=True)
class DestinationConfig:
    """A destination for backup copies. Its type (directory, ssh or s3) determines which other fields apply."""

    name: str
    type: str
    path: str = ""
    mounted: bool = True
    host: str = ""
    port: int = 22
    user: str = ""
    key: str = field(default="", repr=False)
    host_keys: tuple[str, ...] = ()
    bucket: str = ""
    endpoint: str = ""
    region: str = ""
    provider: str = "Other"
    access_key: str = ""
    secret_key: str = field(default="", repr=False)
    options: Mapping[str, str] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class BackupConfig:
    """The configuration file that the etcd_backup role writes to the host."""

    cluster: str
    host: str
    directory: str
    endpoints: tuple[str, ...]
    ca: str
    cert: str
    key: str
    snapshot: bool = True  # this host has an etcd member
    kube_version: str = ""
    verify: str = "drill"
    pki: tuple[str, ...] = ()
    recipient: str = ""
    allow_unencrypted_pki: bool = False
    keep: int = 28  # backups at each destination
    max_age_days: int = 30  # 0 disables the age limit
    interval_hours: int = 6
    delay_minutes: int = 15  # maximum spread between the hosts' timers
    old_after_hours: int = 13
    minimum_free_mib: int = 256
    address: str = ""  # where peers send their copies; empty to accept none
    ssh_port: int = 22
    destinations: tuple[DestinationConfig, ...] = ()
    metrics_dir: str = ""
    etcd: str = "/usr/bin/etcd"
    etcdctl: str = "/usr/bin/etcdctl"
    etcdutl: str = "/usr/bin/etcdutl"
    ctr: str = "/usr/bin/ctr"
    rclone: str = "/usr/bin/rclone"
    wait_seconds: int = 3600
    state_dir: str = "/var/lib/quorum-kubeadm"

    @property
    def interval(self) -> float:
        return self.interval_hours * 3600.0

    @property
    def leader_wait(self) -> float:
        """How long the etcd leader waits, so that another host whose timer fires later can take the backup instead."""
        return self.delay_minutes * 60.0 + 300.0

    @property
    def old_after(self) -> float:
        """Seconds. For long intervals the default allows two, because a timer skips its turn after a manual backup."""
        is_default_too_short = self.old_after_hours == BackupConfig.old_after_hours <= self.interval_hours
        return (2 * self.interval_hours + 1 if is_default_too_short else self.old_after_hours) * 3600.0

    @property
    def kind(self) -> str:
        return ETCD if self.snapshot else PKI

    @property
    def owner(self) -> str:
        """The name used in backup file names. With external etcd, each control plane has a separate PKI backup."""
        return self.cluster if self.snapshot else f"{self.cluster}-{self.host}"

    def snapshot_params(self) -> dict[str, Any]:
        """The equivalent etcd_snapshot module parameters."""
        same = ("directory", "verify", "etcd", "etcdctl", "etcdutl", "ctr", "ca", "cert", "key")
        values = {name: getattr(self, name) for name in same}
        return {
            **values,
            "endpoints": list(self.endpoints),
            "cluster": self.cluster,
            "path": "",
            "keep": 0,
            "minimum_free_bytes": self.minimum_free_mib << 20,
            "timeout": 5.0,
            "wait_seconds": float(self.wait_seconds),
        }


def _invalid(where: str, found: str) -> InputError:
    next_step = NextStep("Correct the variables of the etcd_backup role, then run ", Playbook("backup_etcd"))
    return InputError("The backup configuration is not valid", where=where, found=found, next_step=next_step)


def _converted(name: str, kind: str, value: object, where: str) -> object:
    """Normalize a destination value: numbers may be strings, and keys and passwords come from the user's files."""
    if name == "host_keys" and isinstance(value, list):
        return [entry.strip() if isinstance(entry, str) else entry for entry in value]
    if not isinstance(value, str):
        return value
    if name == "key":
        return user_text.pem(value, where)
    if name in ("access_key", "secret_key"):
        return user_text.clean(value, where)
    text = value.strip().lower()
    if kind == "int" and text.isdecimal():
        return int(text)
    return BOOLEANS.get(text, value) if kind == "bool" else value


def _parse_values(kind: type, raw: object, where: str) -> dict[str, Any]:
    """Check the names and the types of all values."""
    if not isinstance(raw, dict):
        raise _invalid(where, "not a mapping")
    known = {option.name: option for option in fields(kind)}
    unknown = sorted(set(raw) - set(known))
    missing = [
        name
        for name, option in known.items()
        if name not in raw and option.default is MISSING and option.default_factory is MISSING
    ]
    if unknown or missing:
        raise _invalid(where, "; ".join([*(f"unknown: {n}" for n in unknown), *(f"missing: {n}" for n in missing)]))
    values = dict(raw)
    if kind is DestinationConfig:
        values = {name: _converted(name, str(known[name].type), value, where) for name, value in raw.items()}
    invalid = [name for name, value in values.items() if not _has_type(str(known[name].type), value)]
    if invalid:
        raise _invalid(where, f"wrong type: {', '.join(sorted(invalid))}")
    return {name: tuple(value) if isinstance(value, list) else value for name, value in values.items()}


def _has_type(kind: str, value: object) -> bool:
    if kind.startswith("tuple[str"):
        return isinstance(value, list) and all(isinstance(entry, str) for entry in value)
    if kind.startswith("tuple"):
        return isinstance(value, list)
    if kind.startswith("Mapping"):
        return isinstance(value, dict) and all(isinstance(text, str) for pair in value.items() for text in pair)
    if kind == "int":
        return isinstance(value, int) and not isinstance(value, bool) and value >= 0
    return isinstance(value, {"str": str, "bool": bool}[kind])


def parse_destination(raw: object, where: str) -> DestinationConfig:
    """Parse a destination, ensuring that no value can inject an option or a line into the tools that use it."""
    config = DestinationConfig(**_parse_values(DestinationConfig, raw, where))
    where = f"{where} ({config.name})"
    if not NAME.fullmatch(config.name):
        raise _invalid(where, f"invalid characters in the name {config.name[:80]!r}")
    checks = {"directory": _directory, "ssh": _ssh, "s3": _s3}
    if config.type not in checks:
        raise _invalid(where, f"type {config.type[:40]!r}, expected {', '.join(checks)}")
    invalid = checks[config.type](config)
    if invalid:
        raise _invalid(where, f"missing or invalid: {', '.join(invalid)}")
    return config


def _directory(config: DestinationConfig) -> list[str]:
    check_path(config.path)
    return ["path"] if config.path == "/" else []


def _ssh(config: DestinationConfig) -> list[str]:
    checks = {
        "host": HOST.fullmatch(config.host),
        "user": USER.fullmatch(config.user),
        "port": 0 < config.port < 65536,
        "path": config.path == "" or RELATIVE_PATH.fullmatch(config.path.lstrip("/")),
        "key": "PRIVATE KEY" in config.key,
        "host_keys": config.host_keys and all(HOST_KEY.fullmatch(key) for key in config.host_keys),
    }
    return [name for name, value in checks.items() if not value]


def _s3(config: DestinationConfig) -> list[str]:
    texts = {name: getattr(config, name) for name in ("endpoint", "region", "provider", "access_key", "secret_key")}
    invalid = [name for name, value in texts.items() if value and not TEXT.fullmatch(value)]
    invalid += [
        name for name, value in config.options.items() if not (OPTION.fullmatch(name) and TEXT.fullmatch(value))
    ]
    valid_path = config.path == "" or (RELATIVE_PATH.fullmatch(config.path) and ".." not in config.path)
    return invalid + ([] if BUCKET.fullmatch(config.bucket) else ["bucket"]) + ([] if valid_path else ["path"])


def parse_config(text: str | None, where: str = CONFIG_PATH) -> BackupConfig:
    try:
        raw = json.loads(text or "")
    except ValueError:
        raise _invalid(where, "not JSON" if text else "the file is missing or empty") from None
    values = _parse_values(BackupConfig, raw, where)
    each = enumerate(values.get("destinations", ()), 1)
    destinations = tuple(parse_destination(one, f"{where}: destination {number}") for number, one in each)
    recipient = user_text.pem(values.get("recipient", ""), f"{where}: recipient")
    config = BackupConfig(**{**values, "destinations": destinations, "recipient": recipient})
    names = [destination.name for destination in destinations]
    check_cluster(config.owner)
    for path in (
        config.directory,
        config.ca,
        config.cert,
        config.key,
        *config.pki,
        *filter(None, [config.metrics_dir]),
    ):
        check_path(path)
    checks = {
        "destinations: two with the same name": len(set(names)) == len(names),
        "endpoints": bool(config.endpoints),
        "verify": config.verify in VERIFY and (config.verify != "none" or not config.snapshot),
        "keep": config.keep > 0,
        "interval_hours": config.interval_hours > 0,
        "old_after_hours": config.old_after > config.interval,
        "host": bool(NAME.fullmatch(config.host)),
        "address": config.address == "" or bool(HOST.fullmatch(config.address)),
        "recipient": config.recipient == "" or "BEGIN CERTIFICATE" in config.recipient,
        "snapshot or pki": config.snapshot or bool(config.pki),
    }
    invalid = [name for name, value in checks.items() if not value]
    if invalid:
        raise _invalid(where, f"invalid: {', '.join(invalid)}")
    return config
