# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server's connection to the kubelets."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.kubelet_api import KubeletProbe
from tests.unit.doubles.api import FakeApi

OK = Response(200, "OK", b"ok", {})


def probe(*responses: Response) -> tuple[KubeletProbe, FakeApi]:
    api = FakeApi({}).on("GET */w1/proxy/*", OK).on("GET */w2/proxy/*", *responses)
    return KubeletProbe(lambda _url: api), api


@pytest.mark.parametrize(
    ("error", "step"),
    [
        (b"dial tcp 192.0.2.2:10250: i/o timeout", "TCP 10250"),
        (b"tls: internal error", "approve_serving"),
    ],
)
def test_a_kubelet_that_cannot_be_reached_is_asked_again(error: bytes, step: str) -> None:
    kubelets, api = probe(Response(503, "Unavailable", error, {}), OK)
    (row,) = kubelets.rows(["w1", "w2"])
    assert (row.subject, row.status, row.evidence) == ("w2", "fail", (error.decode(),))
    assert step in row.next_step
    assert [(row.subject, row.status) for row in kubelets.rows(["w1", "w2"])] == [("w1, w2", "ok")]
    assert len(api.requests) == 3


def test_a_user_who_may_not_use_the_proxy_gets_no_failure() -> None:
    kubelets, _api = probe(Response(403, "Forbidden", b"", {}))
    assert [row.status for row in kubelets.rows(["w2"])] == ["ok"]


def test_a_kubelet_that_denies_the_api_server_is_a_failure() -> None:
    kubelets, _api = probe(Response(403, "Forbidden", b"Forbidden (user=kube-apiserver-kubelet-client, verb=get)", {}))
    (row,) = kubelets.rows(["w1", "w2"])
    assert (row.subject, row.status) == ("w2", "fail")
    assert "create clusterrolebinding kubeadm:apiserver-kubelet-client" in row.next_step


def test_one_api_server_that_reaches_no_kubelet_is_the_subject() -> None:
    apis = {"a": FakeApi().on("GET *", OK), "b": FakeApi().on("GET *", Response(503, "", b"proxyconnect tcp", {}))}
    (row,) = KubeletProbe(apis.__getitem__, lambda: {"cp1": "a", "cp2": "b"}).rows(["w1", "w2"])
    assert (row.subject, row.evidence) == ("cp2", ("proxyconnect tcp",))
