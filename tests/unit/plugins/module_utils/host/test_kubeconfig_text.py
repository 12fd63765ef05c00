"""Reading and editing a kubeconfig as text."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text as subject

KUBECONFIG = """\
clusters:
- cluster:
    certificate-authority-data: "b2xk"  # a comment
    server: https://192.0.2.10:6443
users:
- user:
    client-certificate: /var/lib/kubelet/pki/kubelet-client-current.pem
"""


def test_edits_change_only_their_value() -> None:
    assert subject.server_of(KUBECONFIG) == "192.0.2.10:6443"
    moved = subject.with_server(KUBECONFIG, "[fd00::1]:443", "admin.conf")
    assert moved == KUBECONFIG.replace("192.0.2.10:6443", "[fd00::1]:443")
    assert subject.only_field(KUBECONFIG, "trust", "admin.conf") == "old"
    assert subject.with_field(KUBECONFIG, "trust", "new") == KUBECONFIG.replace("b2xk", "bmV3")


def test_a_field_that_refers_to_a_file_or_is_damaged_is_empty() -> None:
    assert subject.first_field(KUBECONFIG, "cert") == ""
    assert subject.with_field(KUBECONFIG, "cert", "new") == KUBECONFIG
    assert subject.first_field(KUBECONFIG.replace("b2xk", "b"), "trust") == ""


def test_two_clusters_can_be_read_but_not_edited() -> None:
    merged = KUBECONFIG + KUBECONFIG.replace("b2xk", "bmV3")
    assert subject.first_field(merged, "trust") == "old"
    with pytest.raises(RefusedError, match="certificate-authority-data occurs 2 times"):
        subject.only_field(merged, "trust", "admin.conf")
    with pytest.raises(RefusedError, match="2 servers instead of one"):
        subject.with_server(merged, "192.0.2.11:6443", "admin.conf")
