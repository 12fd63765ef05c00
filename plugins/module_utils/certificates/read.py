# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a host's certificates from its files and ports as public PEM, for the controller to evaluate.

Only OpenSSL opens private keys, to check that they match. The Kubernetes API is not needed.
"""

from __future__ import annotations

import os
import socket
import ssl
import stat
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..common.http_client import unverified_context
from ..common.pem import only_certificates
from ..errors import InputError
from ..host.host import Host
from ..kube import kubeconfig
from .inventory import (
    ETCD_PEER_PORT,
    ETCD_PORT,
    KUBECONFIG,
    PKI,
    CertificateLocation,
    certificate_locations,
    key_path,
    roles_on_host,
)

LOOPBACK = "127.0.0.1"
# This size limit is far above what any certificate, kubeconfig or CA bundle needs.
LIMIT = 1024 * 1024
MISMATCH = ("KEY_VALUES_MISMATCH", "KEY_TYPE_MISMATCH")
# Without a client certificate, etcd logs an error for each of these connections.
CLIENT_CERTIFICATES = {ETCD_PORT: f"{PKI}/etcd/healthcheck-client.crt", ETCD_PEER_PORT: f"{PKI}/etcd/peer.crt"}

# address, port, (client certificate, key), timeout -> the served certificate in PEM
Handshake = Callable[[str, int, "tuple[str, str] | None", float], str]


class NoCertificateError(Exception):
    """The port accepts connections but presents no certificate."""


def handshake(address: str, port: int, client: tuple[str, str] | None, timeout: float) -> str:
    """Fetch the served certificate without verifying it, because expired or wrong ones must be reported too."""
    context = unverified_context()
    if client and key_state(*client)[0] == "own":
        context.load_cert_chain(*client)
    with socket.create_connection((address, port), timeout) as plain:
        try:
            with context.wrap_socket(plain) as stream:
                found = stream.getpeercert(binary_form=True)
        except OSError as exc:
            raise NoCertificateError(str(getattr(exc, "reason", None) or exc or type(exc).__name__)) from None
    return ssl.DER_cert_to_PEM_cert(found) if found else ""


def key_state(cert: str, key: str) -> tuple[str, str]:
    """`own` when the key matches the certificate, `other`, or `unusable` with the reason."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    # Also load keys that OpenSSL considers too short.
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    try:
        context.load_cert_chain(cert, key, password=lambda: b"")
    except ssl.SSLError as exc:
        return ("other", "") if exc.reason in MISMATCH else ("unusable", str(exc.reason or "not a key in PEM"))
    except (OSError, ValueError) as exc:
        return "unusable", str(getattr(exc, "strerror", None) or exc)
    return "own", ""


def read_certificates(
    host: Host, locations: Sequence[CertificateLocation], address: str, timeout: float, probe: Handshake = handshake
) -> list[dict[str, Any]]:
    """Read all files while probing all ports in parallel."""
    with ThreadPoolExecutor(max_workers=8) as pool:
        pending = {
            one.port: pool.submit(_served, host, one.port, address, timeout, probe) for one in locations if one.port
        }
        found = [_read(host, one) for one in locations]
        answers = {port: answer.result() for port, answer in pending.items()}
    return [{**result, "served": answers.get(location.port)} for location, result in zip(locations, found)]


def read_host_certificates(host: Host, options: Mapping[str, Any]) -> list[dict[str, Any]]:
    """options: those of certificate_info."""
    locations = certificate_locations(roles_on_host(options["roles"], host.read_text), options["api_port"])
    return read_certificates(host, locations, options["address"], options["timeout"])


def _served(host: Host, port: int, address: str, timeout: float, probe: Handshake) -> dict[str, str]:
    """Try the host's own address first. The controller manager and the scheduler listen on loopback only."""
    client = CLIENT_CERTIFICATES.get(port)
    pair = (host.real(client), host.real(key_path(client))) if client else None
    result = {"state": "silent", "address": "", "pem": "", "found": ""}
    for where in dict.fromkeys((address or LOOPBACK, LOOPBACK)):
        result["address"] = where
        try:
            return {**result, "state": "answers", "pem": probe(where, port, pair, timeout)}
        except NoCertificateError as exc:
            return {**result, "state": "no certificate", "found": str(exc)}
        except OSError as exc:
            result["found"] = result["found"] or str(exc.strerror or exc)
    return result


def _read(host: Host, location: CertificateLocation) -> dict[str, Any]:
    result: dict[str, Any] = {
        "name": location.name,
        "state": "memory",
        "found": "",
        "pem": "",
        "ca_pem": "",
        "uses": "",
    }
    result["key"] = {"state": "", "mode": "", "found": ""}
    if not location.path:
        return result
    text, state, error = read_file(host.real(location.path))
    result.update(state=state, found=error)
    if state == "present":
        result.update(
            _kubeconfig(host, location, text) if location.kind == KUBECONFIG else {"pem": only_certificates(text)}
        )
    # The mode of a kubeconfig matters even when the key is in another file.
    if state != "absent":
        result["key"] = _key(host, location)
    return result


def read_file(path: str) -> tuple[str, str, str]:
    """Text, state (present, absent, unreadable), and the reason when it is unreadable."""
    try:
        if not stat.S_ISREG(os.stat(path).st_mode):
            return "", "unreadable", "not a regular file"
        with open(path, "rb") as stream:
            return stream.read(LIMIT).decode("utf-8", "replace"), "present", ""
    except FileNotFoundError:
        return "", "absent", ""
    except OSError as exc:
        return "", "unreadable", str(exc.strerror or exc)


def _kubeconfig(host: Host, location: CertificateLocation, text: str) -> dict[str, Any]:
    named: dict[str, str] = {}

    def read(path: str) -> str:
        full = os.path.join(os.path.dirname(location.path), path)
        content, state, error = read_file(host.real(full))
        if state != "present":
            raise InputError("The kubeconfig references a file that cannot be read", where=full, found=error or state)
        named[full] = only_certificates(content)
        return content

    try:
        config = kubeconfig.parse(text, location.path, read)
    except InputError as exc:
        return {"state": "damaged", "found": str(exc)}
    pem, ca_pem = only_certificates(config.client_cert_pem), only_certificates(config.ca_pem)
    if config.client_cert_pem and not pem:
        return {"state": "damaged", "found": "its client certificate is not complete PEM"}
    uses = [path for path, certificate in named.items() if pem and certificate == pem]
    return {"pem": pem, "ca_pem": ca_pem, "uses": uses[0] if uses else ""}


def _key(host: Host, location: CertificateLocation) -> dict[str, str]:
    path = host.real(location.key)
    try:
        mode = f"{stat.S_IMODE(os.stat(path).st_mode):04o}"
    except FileNotFoundError:
        return {"state": "absent", "mode": "", "found": ""}
    except OSError as exc:
        return {"state": "unusable", "mode": "", "found": str(exc.strerror or exc)}
    state, found = ("", "") if location.kind == KUBECONFIG else key_state(host.real(location.path), path)
    return {"state": state, "mode": mode, "found": found}
