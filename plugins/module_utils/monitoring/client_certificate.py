# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client certificate that a monitor uses to scrape metrics. Its key is generated on the monitor and stays there.

The monitor sends a CSR to a control plane, which holds the CA. The control plane uses only the CSR's public key and
sets the subject itself, so the monitor cannot choose its own identity.
"""

from __future__ import annotations

import os
import secrets
import tempfile
from collections.abc import Sequence
from datetime import datetime

from ..certificates.inventory import PKI
from ..common import x509
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError, InputError, KubeadmError
from ..host.atomic_write import new_file, write_file
from ..host.host import Host
from ..kubeadm.static_pod_host import SCRATCH_DIR
from .thanos import SERVER_NAME

# This built-in group may read metrics and health endpoints, and nothing else.
SUBJECT = "/O=system:monitoring/CN=quorum-kubeadm-monitor:{name}"
EXTENSIONS = """\
basicConstraints=critical,CA:FALSE
keyUsage=critical,digitalSignature
extendedKeyUsage=clientAuth
authorityKeyIdentifier=keyid
"""
# With Thanos or gossip over TLS, a monitor also serves the other one.
SERVING_EXTENSIONS = EXTENSIONS.replace("clientAuth", "clientAuth,serverAuth") + f"subjectAltName=DNS:{SERVER_NAME}\n"
REQUEST = "-----BEGIN CERTIFICATE REQUEST-----"
DAY = 86400.0


def renewal_reason(pem: str | None, ca_pem: str, now: datetime, within_days: float, *, serving: bool = False) -> str:
    """Why a new certificate is needed, "" if none is."""
    if not pem:
        return "there is none"
    try:
        der = x509.certificates(pem)[0]
        start, end = x509.validity(der)
        signers = [x509.key_identifiers(one)[0] for one in x509.certificates(ca_pem)]
        signer = x509.key_identifiers(der)[1]
    except (KubeadmError, IndexError):
        return "it is corrupt"
    if signer not in signers:
        return "it was signed by another CA"
    if serving and SERVER_NAME.encode() not in der:
        return "it is not valid for serving"
    left = (end - now).total_seconds()
    # Even a short-lived certificate is not renewed before two thirds of its lifetime have passed.
    is_due = left <= min(within_days * DAY, (end - start).total_seconds() / 3)
    return f"it expires on {end:%Y-%m-%d}" if is_due else ""


def _openssl(host: Host, purpose: str, words: Sequence[str]) -> str:
    answer = host.run(["openssl", *words])
    if answer.code:
        raise CommandError(
            f"openssl could not {purpose}",
            where="openssl " + " ".join(words),
            found=answer.text[-1000:],
            next_step=NextStep("Fix this on the host, ", THEN_RERUN),
        )
    return answer.out


def new_key(path: str) -> str:
    """Return the path where a new key is kept until its certificate is installed."""
    return f"{path}.new"


def create_request(host: Host, path: str, name: str) -> str:
    """Generate a key and return its CSR. The current certificate stays in place until the new one is installed."""
    key = new_key(host.real(path))
    # Create the file first, so that OpenSSL writes the key into a file that only root can read.
    write_file(key, "", 0o600)
    words = ["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key]
    return _openssl(host, "generate a key and a CSR", [*words, "-subj", SUBJECT.format(name=name)])


def sign_request(host: Host, request: str, name: str, days: int = 365, pki: str = PKI, *, serving: bool = False) -> str:
    """Sign a CSR with the cluster CA on this control plane, and return the certificate."""
    if not request.startswith(REQUEST):
        raise InputError("This is not a certificate request", next_step="Pass the `request` from state=requested")
    scratch = host.real(SCRATCH_DIR)
    os.makedirs(scratch, mode=0o700, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=scratch, prefix="monitor.") as folder:
        write_file(f"{folder}/request", request)
        write_file(f"{folder}/extensions", SERVING_EXTENSIONS if serving else EXTENSIONS)
        words = ["x509", "-req", "-in", f"{folder}/request", "-extfile", f"{folder}/extensions", "-sha256"]
        words += ["-CA", host.real(f"{pki}/ca.crt"), "-CAkey", host.real(f"{pki}/ca.key"), "-days", str(days)]
        words += ["-set_serial", str(secrets.randbits(120) + 1), "-subj", SUBJECT.format(name=name)]
        return _openssl(host, "sign the monitor's certificate", words)


def install_certificate(host: Host, path: str, certificate: str, group: int) -> None:
    """Store the key and certificate in one file, so that a reader never sees a mismatched pair."""
    key = host.read_text(new_key(path)) or ""
    if "PRIVATE KEY-----" not in key or not x509.certificates(certificate):
        found = "there is no pending key for this certificate" if certificate else "no certificate"
        raise InputError("The certificate cannot be installed", where=path, found=found, next_step="Request it again")
    with new_file(host.real(path), 0o640, owner=(os.geteuid(), group)) as stream:
        stream.write(f"{key.strip()}\n{certificate.strip()}\n".encode())
    os.unlink(host.real(new_key(path)))
