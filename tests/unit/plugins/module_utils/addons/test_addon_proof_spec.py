# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proofs of an add-on file: a proof that is misspelled or cannot fail is refused."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import HttpProof, parse_proof
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError

POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}}
CONDITION = {"name": "It runs", "path": "/api/v1/namespaces/PROBE_NAMESPACE/pods/a", "expect": "status"}
OBJECTS = {"type": "objects", "name": "It works"}


def test_defaults() -> None:
    assert parse_proof({"type": "http", "service": "a/b", "gateway": "a/c"}, "") == HttpProof(
        "a/b", "", "a/c", False, 443
    )


@pytest.mark.parametrize(
    ("raw", "words"),
    [
        ("http", "no valid type"),
        ({"type": "ingress"}, "load-balancer, http, volume, network-policy, objects"),
        ({"type": "load-balancer", "pool": "a"}, "unknown: pool"),
        ({"type": "load-balancer", "annotations": {"a": 1}}, "strings as values"),
        ({"type": "http", "service": "traefik", "ingress_class": "a"}, "NAMESPACE/NAME"),
        ({"type": "http", "service": "a/b"}, "checks nothing"),
        ({"type": "volume"}, "missing: storage_class"),
        ({"type": "volume", "storage_class": "a", "size": "1 GB"}, "like 1Gi"),
        ({**OBJECTS, "create": [POD]}, "checks nothing"),
        ({**OBJECTS, "allowed": [{"kind": "Pod"}]}, "apiVersion, kind and metadata.name"),
        ({**OBJECTS, "denied": [POD]}, "both denied and denial"),
        ({**OBJECTS, "expect": [{**CONDITION, "expect": "a =="}]}, "valid JMESPath"),
        ({**OBJECTS, "then": [{"patch": [POD], "expect": [CONDITION]}]}, "did not create"),
    ],
)
def test_an_invalid_proof_is_refused(raw: Any, words: str) -> None:
    with pytest.raises(InputError, match=words) as raised:
        parse_proof(raw, "a.yml")
    assert raised.value.where == "a.yml"
