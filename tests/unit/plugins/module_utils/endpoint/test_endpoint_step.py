# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of an endpoint change on a host."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import RESTART_DUE, EndpointHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import (
    CommandError,
    UnreachableError,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeconfig_text import server_of

OLD, NEW = "192.0.2.10:6443", "192.0.2.20:8443"
KUBECONFIG = f"clusters:\n- cluster:\n    certificate-authority: /ca.crt\n    server: https://{OLD}\n  name: default\n"


class Node(Host):
    """Records the server in kubelet.conf at each restart of the kubelet."""

    def __init__(self, root: Path) -> None:
        super().__init__(str(root))
        self.conf = root / "etc/kubernetes/kubelet.conf"
        self.conf.parent.mkdir(parents=True)
        self.conf.write_text(KUBECONFIG)
        self.conf.chmod(0o600)
        self.restarts: list[str] = []

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        if "restart" in argv:
            self.restarts.append(server_of(self.conf.read_text()))
        return Result(0, "", "")


def with_working(node: Node, *servers: str) -> Any:
    host: Any = EndpointHost(node, 0)
    host.lease_problem = lambda _since: "" if node.restarts[-1] in servers else "no Lease"
    return host


def test_a_kubelet_restarts_once_and_its_file_stays_private(tmp_path: Path) -> None:
    node = Node(tmp_path)
    host = with_working(node, NEW)
    assert [host.switch_kubelet(NEW), host.switch_kubelet(NEW)] == [True, False]
    assert (node.restarts, node.conf.stat().st_mode & 0o777) == ([NEW], 0o600)


@pytest.mark.parametrize("interrupted", [False, True])
def test_a_kubelet_that_does_not_come_back_is_rolled_back(tmp_path: Path, interrupted: bool) -> None:
    node = Node(tmp_path)
    if interrupted:
        node.conf.write_text(KUBECONFIG.replace(OLD, NEW))
        marker = Path(node.real(RESTART_DUE))
        marker.parent.mkdir(parents=True)
        marker.write_text(f"{OLD}\n")
    with pytest.raises(CommandError, match=f"returned to {OLD}"):
        with_working(node, OLD).switch_kubelet(NEW)
    assert (node.restarts, node.conf.read_text(), node.exists(RESTART_DUE)) == ([NEW, OLD], KUBECONFIG, False)


def test_an_unreachable_endpoint_and_a_certificate_that_is_not_reloaded_fail(tmp_path: Path) -> None:
    host = EndpointHost(Node(tmp_path), 0)
    with pytest.raises(UnreachableError, match="no node was switched"):
        host.require_reachable([NEW], lambda _server, _ca: "No route to host")
    with pytest.raises(CommandError, match="still presents the old one"):
        host.reissue(lambda: (0, ""), lambda: False)
