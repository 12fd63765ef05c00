"""Kubeconfigs in the format that kubeadm writes."""

from __future__ import annotations

import base64
import tempfile
from pathlib import Path

import yaml

from tests.unit.plugins.module_utils.self_signed import self_signed


def key_and_certificate(name: str = "kubernetes") -> tuple[str, str]:
    with tempfile.TemporaryDirectory() as folder:
        pem = self_signed(Path(folder) / "pair.pem", common_name=name).read_text()
    split = pem.index("-----BEGIN CERTIFICATE")
    return pem[:split], pem[split:]


def admin_conf(ca_pem: str, host: str = "192.0.2.10", user: str = "kubernetes-admin") -> bytes:
    """Each call issues a new client certificate."""
    key, certificate, ca = (base64.b64encode(pem.encode()).decode() for pem in (*key_and_certificate(user), ca_pem))
    cluster = {"server": f"https://{host}:6443", "certificate-authority-data": ca}
    tree = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "admin",
        "contexts": [{"name": "admin", "context": {"cluster": "kubernetes", "user": user}}],
        "clusters": [{"name": "kubernetes", "cluster": cluster}],
        "users": [{"name": user, "user": {"client-certificate-data": certificate, "client-key-data": key}}],
    }
    return yaml.safe_dump(tree).encode()
