# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an etcd member that kubeadm does not run, and the etcd cluster as a control plane's API server sees it."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Mapping, Sequence
from typing import Any

from ..common import pem
from ..common.x509 import ca_hash, expiry_of, names_of
from ..errors import KubeadmError
from ..etcd.client import tls_context
from ..etcd.health import observe
from ..etcd.options import PKI, connector
from ..host.etcd_start import ENVIRONMENT, MANIFEST, find_process
from ..host.facts import read_hardware
from ..host.host import Host
from ..host.kubeadm_files import MANIFESTS
from ..host.kubernetes import parse_version
from ..host.manifest_flags import flag
from ..host.software_origin import ADOPTION, ETCD_UNIT
from ..host.systemd import read_units
from ..kubeadm.etcd_certificates import CERTIFICATES
from ..reset.owned import ETCD as UNIT
from ..reset.owned import KUBELET_CONF, is_marked

Document = dict[str, Any]
# How a member runs.
SERVICE, POD = "service", "static pod"
# A member's progress. It is UNCHANGED until its first restart, and again after a rollback.
UNCHANGED, SWITCHING, CONVERTED, REVERTING = "unchanged", "switching", "converted", "reverting"
PHASE_FILE = f"{ADOPTION}/etcd-phase"
API_MANIFEST = f"{MANIFESTS}/kube-apiserver.yaml"
CA, CA_KEY = f"{PKI}ca.crt", f"{PKI}ca.key"
CLIENT_FLAGS = ("etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile", "etcd-servers-overrides")
CERTIFICATE_FLAGS = ("cert-file", "peer-cert-file")
CA_FLAGS = ("trusted-ca-file", "peer-trusted-ca-file")
# The files that the etcd role writes on a dedicated machine, apart from its unit.
ROLE_FILES = ("/usr/bin/etcd", ENVIRONMENT, f"{ETCD_UNIT}.d/20-quorum-kubeadm-mounts.conf")
OWNER_DROP_IN = f"{ETCD_UNIT}.d/10-quorum-kubeadm-adopt.conf"
QUERY_SECONDS = 5.0
# A drop-in with one of these would override the collection's unit.
OVERRIDE = re.compile(r"^\s*(?:ExecStart|Environment\w*|User|Group|Type)\s*=", re.MULTILINE)


def parse_settings(arguments: Sequence[str], environment: Sequence[str]) -> dict[str, str]:
    """etcd's settings by flag name. It accepts ETCD_* variables, --name=value, --name value and --name."""
    pairs = (entry.partition("=") for entry in environment if entry.startswith("ETCD_"))
    settings = {name[5:].lower().replace("_", "-"): value for name, _equals, value in pairs if value}
    waiting = ""
    for word in filter(None, arguments):
        if word.startswith("-"):
            name, equals, value = word.lstrip("-").partition("=")
            settings[name], waiting = (value, "") if equals else ("true", name)
        elif waiting:
            settings[waiting], waiting = word, ""
    return settings


def _words(host: Host, pid: int, name: str) -> list[str]:
    return (host.read_text(f"/proc/{pid}/{name}") or "").split("\0")


def _fingerprint(host: Host, path: str) -> str:
    text = (host.read_text(path) or "") if path else ""
    return ca_hash(text) if pem.certificates(text) else ""


def _ca_key(host: Host, ca: str) -> str:
    """The CA's private key, under the names that kubeadm, cfssl and kubespray give it."""
    stem, extension = os.path.splitext(ca)
    for path in filter(host.exists, (f"{stem}.key", f"{stem}-key{extension}", CA_KEY)):
        try:
            tls_context(host.real(ca), host.real(ca), host.real(path))
        except KubeadmError:
            continue
        return path
    return ""


def _find_member(host: Host) -> tuple[str, int]:
    """How the member runs, and its process. A node's static pod is a stacked member, which needs no conversion."""
    manifest = host.read_text(MANIFEST)
    if manifest is not None:
        process = None if host.exists(KUBELET_CONF) else find_process(host, manifest)
        return POD, process.pid if process else 0
    return SERVICE, read_units(host, [UNIT])[UNIT].main_pid


def read_member(host: Host) -> Document:
    """Empty unless etcd itself runs here. A unit that starts Docker has another main process."""
    kind, pid = _find_member(host)
    program, *arguments = _words(host, pid, "cmdline") if pid else [""]
    if os.path.basename(program) != "etcd":
        return {}
    binary = f"/proc/{pid}/exe"
    settings = parse_settings(arguments, _words(host, pid, "environ"))
    usage = host.run([binary, "--help"]).text
    known = set(settings)
    if "--data-dir" in usage:
        # etcd ignores an unknown variable, but would not start with the same setting as a flag.
        given_as_flags = parse_settings(arguments, [])
        known = {*re.findall(r"--([a-z0-9-]+)", usage), *given_as_flags}
    drop_ins = host.run(["systemctl", "show", "--value", "-p", "DropInPaths", UNIT]).out.split()
    overrides = [path for path in drop_ins if OVERRIDE.search(host.read_text(path) or "")]
    owner = os.stat(host.real(f"/proc/{pid}"))
    is_root = owner.st_uid == 0
    is_other_user = not is_root and host.run(["id", "-u", "etcd"]).out.strip() != str(owner.st_uid)
    manifests = host.visible_names(MANIFESTS) if kind == POD else []
    server_certificate = host.read_text(settings.get("cert-file", "")) or ""
    return {
        "kind": kind,
        "is_managed": is_marked(host.read_text(ENVIRONMENT)) and host.exists(ETCD_UNIT),
        "program": program,
        "version": parse_version(host.run([binary, "--version"]).out) or "",
        "settings": {name: value for name, value in settings.items() if name in known},
        "ignored": sorted(set(settings) - known),
        "owner": f"{owner.st_uid}:{owner.st_gid}",
        "is_other_user": is_other_user,
        "overrides": overrides,
        "has_swap": bool(read_hardware(host)["swap"]),
        "other_pods": [name for name in manifests if name != "etcd.yaml"],
        "cas": [_fingerprint(host, settings.get(name, "")) for name in CA_FLAGS],
        "ca_key": _ca_key(host, settings.get("trusted-ca-file", "")),
        "names": sorted(names_of(server_certificate)),
    }


def _client_flags(host: Host) -> dict[str, str]:
    manifest = host.read_text(API_MANIFEST) or ""
    return {name: flag(manifest, name) for name in CLIENT_FLAGS if flag(manifest, name)}


def read_found_etcd(host: Host) -> Document:
    """The part of the node's record that describes etcd. Empty with kubeadm's stacked etcd."""
    parts = {"member": read_member(host), "client": {} if host.exists(MANIFEST) else _client_flags(host)}
    is_machine = bool(parts["member"]) and not host.exists(KUBELET_CONF)
    return {name: part for name, part in {**parts, "is_machine": is_machine}.items() if part}


def changed_files(found: Mapping[str, Any]) -> tuple[str, ...]:
    """The files that the conversion replaces, creates or removes. found: the result of read_found_etcd."""
    pki = (CA, CA_KEY, *(f"{path}.{end}" for _phase, path, _serves in CERTIFICATES for end in ("crt", "key")))
    service = (ETCD_UNIT, OWNER_DROP_IN, *ROLE_FILES, *found["member"]["overrides"]) if "member" in found else ()
    return (*pki, *service) if "client" in found or found.get("is_machine") else ()


def read_phase(host: Host) -> str:
    return host.read_text(PHASE_FILE) or UNCHANGED


def _read_cluster(host: Host, client: Mapping[str, str]) -> Document:
    files = {name: host.real(client.get(f"etcd-{name}file", "")) for name in ("ca", "cert", "key")}
    endpoints = client.get("etcd-servers", "").split(",")
    try:
        sample = observe(endpoints, connector({**files, "timeout": QUERY_SECONDS}))
    except KubeadmError as exc:
        return {"problem": f"{exc.what}: {exc.found}"}
    return {"members": [member.as_dict() for member in sample.members]}


def _unusable_files(host: Host, member: Mapping[str, Any]) -> list[str]:
    """The files that the original member could no longer start with."""
    settings = member["settings"]
    paths = [
        settings[name] for name in (*CA_FLAGS, *CERTIFICATE_FLAGS, "key-file", "peer-key-file") if name in settings
    ]
    paths += [member["program"]] if member["kind"] == SERVICE and os.path.isabs(member["program"]) else []
    served = {settings[name]: host.read_text(settings[name]) or "" for name in CERTIFICATE_FLAGS if name in settings}
    expired = [path for path, text in served.items() if any(expiry_of(b) < time.time() for b in pem.certificates(text))]
    return sorted({*expired, *(path for path in paths if not host.exists(path))})


def read_etcd(host: Host, recorded: Mapping[str, Any] | None) -> Document:
    """recorded: the result of read_found_etcd, if the host has a record. This adds the present state."""
    found = read_found_etcd(host) if recorded is None else recorded
    if not found:
        return {}
    client = _client_flags(host) if "client" in found else {}
    return {
        **found,
        "has_record": recorded is not None,
        "phase": read_phase(host),
        "installed_ca": _fingerprint(host, CA),
        "unusable": _unusable_files(host, found["member"]) if "member" in found else [],
        "client_now": client,
        "cluster": _read_cluster(host, client) if client else {},
    }
