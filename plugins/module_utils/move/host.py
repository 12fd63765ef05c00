# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host I/O for a move: files, certificates, the etcd member, and the record of an unfinished move."""

from __future__ import annotations

import json
import os
import socket
import tempfile
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from ..certificates.chain import append_chain
from ..certificates.host import KUBEADM_SECONDS, with_more_names
from ..certificates.inventory import PKI
from ..common import paths, polling
from ..common.addresses import is_address
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import KUBELET_CONF
from ..common.unchecked import items
from ..common.x509 import names_of
from ..errors import CommandError, KubeadmError, RefusedError
from ..etcd import operations
from ..etcd.client import member_id
from ..etcd.member_probe import list_members
from ..etcd.options import OPTIONS, connector
from ..host.atomic_write import make_folders, write_file
from ..host.file_cache import json_object
from ..host.key_pairs import NewFile, replace_files
from ..host.kubernetes import yaml_scalar
from ..host.network import read_network
from ..kubeadm.host import KubeadmHost
from ..kubeadm.kubelet import KubeletService
from ..kubeadm.run import format_documents, redact
from ..kubeadm.static_pod_host import SCRATCH_DIR
from ..kubeadm.static_pods import API, ETCD
from .local_routes import route_commands
from .rewrite import Move, canonical, other_uses
from .switch import API_CERTIFICATE, PEER_CERTIFICATE, SERVER_CERTIFICATE, AddressSwitch, kubelet_addresses

# Lists the old and the new addresses until the node is back in service and the other hosts know about the move.
# Under `pods`, it has the addresses for which the host-network pods have been recreated.
RECORD = paths.MOVE_RECORD
# The files of each certificate and of its CA in the PKI directory, without their extensions.
FILES = {
    API_CERTIFICATE: ("apiserver", "ca"),
    SERVER_CERTIFICATE: ("etcd/server", "etcd/ca"),
    PEER_CERTIFICATE: ("etcd/peer", "etcd/ca"),
}
Document = dict[str, Any]


@dataclass(frozen=True)
class MoveSettings:
    name: str
    documents: list[Document]
    etcd_endpoints: Sequence[str]
    timeout: float


def certificate_documents(documents: list[Document], address: str, names: Collection[str], pki: str) -> list[Document]:
    """The kubeadm documents for one certificate with these names. kubeadm adds its default names."""
    etcd = {"local": {"dataDir": "/var/lib/etcd", "serverCertSANs": sorted(names), "peerCertSANs": sorted(names)}}
    changed = []
    for one in documents:
        if one["kind"] == "InitConfiguration":
            changed.append({**one, "localAPIEndpoint": {**one["localAPIEndpoint"], "advertiseAddress": address}})
        elif one["kind"] == "ClusterConfiguration":
            # The inventory's names are left out, because a rollback must not keep the new address.
            changed.append({**one, "apiServer": {}, "etcd": etcd})
    return with_more_names(changed, names, pki)


class MoveHost:
    def __init__(self, settings: MoveSettings, lock: int | None = None) -> None:
        self._settings = settings
        self._host = KubeadmHost(lock)

    def read(self, path: str) -> str:
        return self._host.read_text(path) or ""

    def write(self, files: Mapping[str, str]) -> None:
        replace_files({path: NewFile.replacing(path, text.encode(), 0o600) for path, text in files.items()})

    def addresses(self) -> Collection[str]:
        return canonical(str(row["address"]) for row in read_network(self._host)["addresses"])

    def set_local_routes(self, move: Move) -> None:
        members = [urlsplit(url).hostname or "" for url in self._settings.etcd_endpoints]
        # A member to which there is no route has no connection to protect.
        answers = (self._host.run(["ip", "-j", "route", "get", one]) for one in members if is_address(one))
        routes = [path for answer in answers if not answer.code for path in json.loads(answer.out)]
        for argv in route_commands(json.loads(self._ip(["ip", "-j", "address"])), move, members, routes):
            self._ip(argv)

    def _ip(self, argv: list[str]) -> str:
        result = self._host.run(argv)
        if result.code:
            raise CommandError(
                f"Cannot set the source address of the node's connections (exit {result.code})",
                where=" ".join(argv),
                found=result.err.strip(),
                next_step=NextStep("Fix the problem that ip reports, ", THEN_RERUN),
            )
        return result.out

    def certificate_names(self, phase: str) -> frozenset[str]:
        return names_of(self.read(f"{PKI}/{FILES[phase][0]}.crt"))

    def issue(self, phase: str, address: str, names: Collection[str]) -> dict[str, str]:
        """kubeadm never overwrites a certificate, so it works in a scratch directory."""
        os.makedirs(SCRATCH_DIR, mode=0o700, exist_ok=True)
        name, ca = FILES[phase]
        with tempfile.TemporaryDirectory(dir=SCRATCH_DIR, prefix="certificates.") as folder:
            os.mkdir(f"{folder}/etcd")
            for path in (f"{ca}.crt", f"{ca}.key"):
                os.symlink(f"{PKI}/{path}", f"{folder}/{path}")
            documents = certificate_documents(self._settings.documents, address, names, folder)
            argv = ["/usr/bin/kubeadm", "init", "phase", "certs", phase]
            code, printed = self._host.kubeadm(argv, format_documents(documents), KUBEADM_SECONDS)
            if code or not os.path.exists(f"{folder}/{name}.crt"):
                raise CommandError(
                    f"kubeadm could not issue the {phase} certificate for {address} (exit {code})",
                    where=" ".join(argv),
                    found=redact(printed)[-1000:],
                    next_step=NextStep("Fix the problem that kubeadm reports, ", THEN_RERUN),
                )
            if phase == API_CERTIFICATE:
                append_chain(self._host, f"{folder}/{name}.crt")
            return {f"{PKI}/{name}.{kind}": self._host.read(f"{folder}/{name}.{kind}") for kind in ("key", "crt")}

    def set_peer_urls(self, urls: Sequence[str], *, wait: bool) -> bool:
        seconds = self._settings.timeout if wait else 0
        return polling.retry(lambda: self._update_member(list(urls)), KubeadmError, seconds)

    def _update_member(self, urls: list[str]) -> bool:
        connect = connector({name: option["default"] for name, option in OPTIONS.items()})
        listed = list_members(self._settings.etcd_endpoints, connect)
        own = [one for one in listed.response.get("members") or [] if one.get("name") == self._settings.name]
        if len(own) != 1 or not listed.linearizable:
            raise RefusedError(
                f"Cannot update the peer URL of the etcd member {self._settings.name}",
                where=listed.endpoint,
                found=f"{len(own)} members have this name" if listed.linearizable else "etcd has no quorum",
                next_step=NextStep("Check the other etcd members, ", THEN_RERUN),
            )
        if own[0].get("peerURLs") == urls:
            return False
        operations.update_peer_urls(connect(listed.endpoint), member_id(own[0]["ID"]), urls)
        return True

    def restart_kubelet(self) -> None:
        KubeletService().restart()

    def recorded(self, key: str = "addresses") -> tuple[str, ...]:
        return canonical(map(str, items(json_object(self.read(RECORD)).get(key))))

    def move_to(self, addresses: Sequence[str]) -> Move:
        return Move.between([*kubelet_addresses(self), *self.recorded()], addresses)

    def record(self, move: Move, *, recreated: bool, check_mode: bool) -> bool:
        """The new addresses are included, so that the operator can reverse an unfinished move."""
        pods = move.new if recreated or self.recorded("pods") == move.new else ()
        text = json.dumps({"addresses": [*move.old, *move.new], "pods": pods}) + "\n"
        changes = text != self.read(RECORD)
        if changes and not check_mode:
            make_folders(os.path.dirname(RECORD))
            write_file(RECORD, text, 0o644)
        return changes

    def forget(self, *, check_mode: bool) -> bool:
        exists = self._host.exists(RECORD)
        if not check_mode:
            self._host.remove(RECORD)
        return exists

    def status(self, switch: AddressSwitch, move: Move) -> Mapping[str, Any]:
        """The fields of plan.MoveStatus."""
        manifests = switch.manifests()
        cas = [ca for component, ca in ((API, "ca"), (ETCD, "etcd/ca")) if component in manifests]
        hosts_file = [line for line in self.read("/etc/hosts").splitlines() if not line.lstrip().startswith("#")]
        return {
            "old": list(move.old),
            "new": list(move.new),
            "recorded": bool(self.recorded()),
            "stopped": bool(switch.runner.pods.saved_manifests()),
            "outdated": switch.needs_restart(move) or bool(switch.files(move)),
            "recreated": self.recorded("pods") == move.new,
            "endpoint": self._endpoint_addresses(),
            "other_uses": [f"{use} in {name}" for name, text in manifests.items() for use in other_uses(text, move)],
            "missing_keys": [f"{PKI}/{ca}.key" for ca in cas if not self._host.exists(f"{PKI}/{ca}.key")],
            "in_hosts_file": any(map(move.is_in, hosts_file)),
        }

    def _endpoint_addresses(self) -> list[str]:
        """A control plane's kubelet.conf points to its own API server, but its admin.conf has the endpoint."""
        kubeconfig = self.read("/etc/kubernetes/admin.conf") or self.read(KUBELET_CONF)
        name = urlsplit(yaml_scalar(kubeconfig, "server") or "").hostname
        try:
            return list(canonical(str(one[4][0]) for one in socket.getaddrinfo(name, None))) if name else []
        except OSError:
            # Preflight reports a name that does not resolve.
            return []
