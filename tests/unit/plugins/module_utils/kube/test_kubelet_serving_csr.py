# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every forged serving certificate request must be refused with a reason, and every genuine one accepted."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import csr_parser as csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubelet_csr as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import kubelet_csr as verify_serving
from tests.csr_maker import ADDRESSES, LONGER, NODE, OTHER, CsrCase, forged, honest

NODES = {NODE, OTHER, LONGER}
FORGED = list(forged())


def why(wish: CsrCase) -> list[str]:
    return subject.problems(csr.parse_csr(wish.seen("x")), subject.parse_allowed_names(ADDRESSES), NODES)


@pytest.mark.parametrize("wish", list(honest()), ids=lambda wish: wish.label)
def test_an_honest_request_has_no_reason_against_it(wish: CsrCase) -> None:
    assert why(wish) == []


@pytest.mark.parametrize("wish", FORGED, ids=lambda wish: wish.label)
def test_a_forged_request_has_one(wish: CsrCase) -> None:
    found = why(wish)
    assert found
    assert all(reason.isprintable() and len(reason) < 700 for reason in found)


def test_there_are_more_than_a_hundred_of_them() -> None:
    assert len({wish.label for wish in FORGED}) == len(FORGED) > 100


@given(st.text(max_size=40), st.lists(st.text(max_size=20), max_size=4), st.lists(st.text(max_size=20), max_size=4))
def test_only_the_exact_requester_is_the_node(user: str, groups: list[str], names: list[str]) -> None:
    request = subject.Pkcs10Request(
        (("CN", user), ("O", "system:nodes")), tuple(names), (), (), (), "secp256r1", 256, True
    )
    asked = subject.KubeletCsr("x", user, tuple(groups), ("digital signature", "server auth"), request)
    found = subject.problems(asked, subject.parse_allowed_names(ADDRESSES), NODES)
    own = user == f"system:node:{NODE}" and set(groups) == subject.GROUPS and set(names) == {NODE}
    assert bool(found) is not own


def test_a_node_may_request_the_address_that_is_its_name() -> None:
    allowed = subject.parse_allowed_names({"192.0.2.1": ["10.0.0.1"]})["192.0.2.1"]
    assert allowed.addresses == {bytes([192, 0, 2, 1]), bytes([10, 0, 0, 1])}


def test_a_name_or_address_that_two_nodes_would_have_is_refused() -> None:
    for shared in ({"a": ["192.0.2.1"], "b": ["192.0.2.1"]}, {"a": [], "b": ["a"]}, {"a": ["x.org"], "b": ["x.org"]}):
        with pytest.raises(InputError, match="Two nodes"):
            subject.parse_allowed_names(shared)


@pytest.mark.parametrize(
    "request_b64", ["", "!", "bm90IGEgcmVxdWVzdA==", "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0=", "A" * 40000]
)
def test_what_cannot_be_read_is_no_request(request_b64: str) -> None:
    assert csr.parse_request(request_b64) is None


def test_what_was_decided_is_not_pending() -> None:
    found: dict[str, Any] = CsrCase("x").seen("x")
    assert subject.is_pending(found)
    assert not subject.is_pending(
        {**found, "spec": {**found["spec"], "signerName": "kubernetes.io/kube-apiserver-client"}}
    )
    for kind in subject.DECIDED:
        assert not subject.is_pending({**found, "status": {"conditions": [{"type": kind}]}})
    assert not subject.is_pending({**found, "status": {"certificate": "x"}})


def test_a_decision_is_bound_to_what_was_read() -> None:
    found = CsrCase("x").seen("x")
    for patch, kind in ((subject.approval(found, "me"), "Approved"), (subject.denial(found, ["no"], "me"), "Denied")):
        assert patch["metadata"] == {"uid": "uid-x", "resourceVersion": "1"}
        assert [one["type"] for one in patch["status"]["conditions"]] == [kind]


def test_verify_tells_who_waits() -> None:
    ours, foreign = CsrCase("x").seen("a"), CsrCase("x", user="somebody\n").seen("b")
    approved: dict[str, Any] = {**CsrCase("x").seen("c"), "status": {"conditions": [{"type": "Approved"}]}}
    signed = {**approved, "status": {**approved["status"], "certificate": "x"}}
    check = verify_serving.check_serving_certificates
    assert check([], [NODE]) == []
    assert [(row.status, row.subject) for row in check([ours], [NODE])] == [("fail", NODE)]
    assert [(row.status, row.subject) for row in check([foreign], [NODE])] == [("warn", "somebody\\n")]
    assert ["not signed" in row.found for row in check([approved], [NODE])] == [True]
    assert check([signed], [NODE]) == []


def test_verify_only_warns_while_the_current_certificate_works() -> None:
    requests = [CsrCase("x").seen("a"), CsrCase("x", user=f"system:node:{OTHER}").seen("b")]
    rows = verify_serving.check_serving_certificates(requests, [NODE, OTHER], lambda _nodes: [NODE])
    assert [(row.status, row.subject) for row in rows] == [("fail", OTHER), ("warn", NODE)]
