# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of kubeadm and the kubelet that a node cannot start without, and how to recognize a damaged one.

After a power cut, a file that was not synced can be empty, end early, or have NUL bytes in place of its content. A
damaged file may be deleted, so the rules accept anything that a person or another tool could have written.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable

from ..common.paths import KUBELET_CONF, PKI, STATIC_PODS
from . import kubeconfig_text
from .kubelet_facts import ROOT as KUBELET
from .node_name import KUBELET_CERTIFICATE

# Returns None for a file that does not exist.
Read = Callable[[str], "str | None"]
Pair = tuple[str, str]

EMPTY, ZEROED, TRUNCATED, MISSING = "empty", "filled with NUL bytes", "truncated", "missing"
# A disk loses whole sectors.
SECTOR_BYTES = 512


def _pair(stem: str) -> Pair:
    return f"{stem}.crt", f"{stem}.key"


CLUSTER_CA, FRONT_PROXY_CA, ETCD_CA = (_pair(f"{PKI}/{name}") for name in ("ca", "front-proxy-ca", "etcd/ca"))
SERVICE_ACCOUNTS = (f"{PKI}/sa.pub", f"{PKI}/sa.key")
# The pairs that all control planes share, and each host's own pairs that they have signed.
SIGNED_BY: dict[Pair, tuple[Pair, ...]] = {
    CLUSTER_CA: (_pair(f"{PKI}/apiserver"), _pair(f"{PKI}/apiserver-kubelet-client")),
    FRONT_PROXY_CA: (_pair(f"{PKI}/front-proxy-client"),),
    ETCD_CA: tuple(
        _pair(f"{PKI}/{name}")
        for name in ("etcd/server", "etcd/peer", "etcd/healthcheck-client", "apiserver-etcd-client")
    ),
    SERVICE_ACCOUNTS: (),
}
SHARED_KEYS = tuple(path for pair in SIGNED_BY for path in pair)
ENCRYPTION_KEYS = "/etc/kubernetes/encryption/config.yaml"
SHARED_FILES = (*SHARED_KEYS, ENCRYPTION_KEYS)
CERTIFICATES = tuple(path for pairs in SIGNED_BY.values() for pair in pairs for path in pair)
KUBECONFIGS = tuple(
    f"/etc/kubernetes/{name}.conf"
    for name in ("admin", "super-admin", "controller-manager", "scheduler", "kubelet", "bootstrap-kubelet")
)
MANIFESTS = tuple(
    f"{STATIC_PODS}/{name}.yaml" for name in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
)
KUBELET_CONFIG, KUBELET_FLAGS = f"{KUBELET}/config.yaml", f"{KUBELET}/kubeadm-flags.env"
INSTANCE_CONFIG = f"{KUBELET}/instance-config.yaml"
KUBELET_PKI = f"{KUBELET}/pki"
KUBELET_SERVING = _pair(f"{KUBELET_PKI}/kubelet")
CHECKPOINTS = (
    *(f"{KUBELET}/{name}_state" for name in ("cpu_manager", "memory_manager", "dra_manager")),
    *(f"{KUBELET}/{name}_pods_state" for name in ("allocated", "actuated")),
    f"{KUBELET}/device-plugins/kubelet_internal_checkpoint",
)
# The kubelet or kubeadm creates each of these if it is missing, but fails on a damaged one.
DISPOSABLE = (*KUBELET_SERVING, f"{KUBELET_PKI}/kubelet-server-current.pem", *CHECKPOINTS, INSTANCE_CONFIG)
# A worker gets these by joining.
FROM_JOIN = (CLUSTER_CA[0], KUBELET_CONF, KUBELET_CERTIFICATE, KUBELET_CONFIG, KUBELET_FLAGS)
CRITICAL_FILES = (
    *SHARED_KEYS,
    ENCRYPTION_KEYS,
    *CERTIFICATES,
    *KUBECONFIGS,
    *MANIFESTS,
    KUBELET_CERTIFICATE,
    KUBELET_CONFIG,
    KUBELET_FLAGS,
    *DISPOSABLE,
)

_PEM_END = re.compile(r"-----END [A-Z0-9 ]+-----")
_KUBEADM_KUBECONFIG = "apiVersion: v1\nclusters:\n"
_CREDENTIAL = re.compile(r"^ +(?:client-key(?:-data)?|token(?:File)?|password): *\S|^ +(?:exec|auth-provider):", re.M)


def _is_cut_pem(text: str) -> bool:
    """Whether a block, or its first line, has begun after the last complete one."""
    rest = _PEM_END.split(text)[-1].strip()
    return "-----BEGIN" in rest or (bool(rest) and "-----BEGIN".startswith(rest))


def _is_cut_key_pair(text: str) -> bool:
    return _is_cut_pem(text) or ("END CERTIFICATE" in text and "PRIVATE KEY" not in text)


def _ends_at_sector(text: str) -> bool:
    """A person's editor may also omit the last newline, but hardly at this length."""
    return not text.endswith(("\n", "}")) and len(text) % SECTOR_BYTES == 0


def _is_cut_kubeconfig(text: str) -> bool:
    if not text.startswith(_KUBEADM_KUBECONFIG):
        return _KUBEADM_KUBECONFIG.startswith(text)
    # The key is the last field.
    has_cut_key = "client-key-data:" in text and not _PEM_END.search(kubeconfig_text.first_field(text, "key"))
    return has_cut_key or not _CREDENTIAL.search(text) or _ends_at_sector(text)


def _is_cut_manifest(text: str) -> bool:
    lacks_volumes = "mountPath" in text and "volumes" not in text
    # kubeadm's manifests end with an empty status, so a cut is visible even if it falls on the end of a line.
    lacks_status = "tier: control-plane" in text and "status:" not in text and len(text) % SECTOR_BYTES == 0
    return "image" not in text or lacks_volumes or lacks_status or _ends_at_sector(text)


def _is_cut_json(text: str) -> bool:
    try:
        json.loads(text)
    except ValueError:
        return text.startswith("{")
    return False


# The first entry whose suffixes match decides.
_TRUNCATION_RULES: tuple[tuple[tuple[str, ...], Callable[[str], bool]], ...] = (
    ((".crt", ".key", ".pub"), _is_cut_pem),
    ((".pem",), _is_cut_key_pair),
    ((".conf",), _is_cut_kubeconfig),
    (MANIFESTS, _is_cut_manifest),
    (CHECKPOINTS, _is_cut_json),
    # kubeadm writes only this field, without a kind.
    ((INSTANCE_CONFIG,), lambda text: ": " not in text or text.count('"') == 1),
    ((KUBELET_CONFIG,), lambda text: "KubeletConfiguration" not in text or _ends_at_sector(text)),
    ((KUBELET_FLAGS,), lambda text: "=" not in text or text.count('"') == 1),
    (("",), _ends_at_sector),
)


def damage(path: str, text: str | None) -> str:
    """EMPTY, ZEROED or TRUNCATED. "" for a file that is complete or does not exist."""
    if text is None:
        return ""
    if not text.strip():
        return EMPTY
    if "\0" in text:
        return ZEROED
    is_cut = next(rule for suffixes, rule in _TRUNCATION_RULES if path.endswith(suffixes))
    return TRUNCATED if is_cut(text) else ""


def read_damaged(read: Read) -> dict[str, str]:
    """The damage of each critical file. One is MISSING only if another file makes the kubelet depend on it."""
    texts = {path: read(path) for path in CRITICAL_FILES}
    damaged = {path: found for path, text in texts.items() if (found := damage(path, text))}
    needed = [KUBELET_CERTIFICATE] if f": {KUBELET_CERTIFICATE}" in (texts[KUBELET_CONF] or "") else []
    needed += KUBELET_SERVING if any(texts[path] is not None for path in KUBELET_SERVING) else ()
    return damaged | {path: MISSING for path in needed if texts[path] is None}


def disposable(damaged: Iterable[str]) -> list[str]:
    """The files to delete so that the kubelet creates the damaged ones again."""
    paths = set(damaged)
    paths.update(KUBELET_SERVING if paths.intersection(KUBELET_SERVING) else ())
    return [path for path in DISPOSABLE if path in paths]
