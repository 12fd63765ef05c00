"""External etcd certificates are created once, never under a different CA, and their keys stay private."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import etcd_certificates as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.config import node_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.etcd_config import etcd_documents
from tests.integration.certificates import Authority, Pair
from tests.unit.plugins.module_utils.kubeadm.test_kubeadm_run import FakeNode

NAMES = ["etcd1", "192.0.2.31", "localhost", "127.0.0.1", "::1"]
DOCUMENTS = etcd_documents(node_inputs({"name": "etcd1", "address": "192.0.2.31"}), "1.36.3", [])
ETCD = 995
NONE = subject.CaKeyPair()
PHASES = {phase: path for phase, path, _serves in subject.CERTIFICATES}


class Node(FakeNode):
    """A machine with a simulated kubeadm that, like the real one, creates private files and never overwrites them."""

    def __init__(
        self, authority: Authority, names: list[str] | None = None, groups: dict[str, int] | None = None
    ) -> None:
        super().__init__({})
        self.authority, self.alternatives = authority, names or NAMES
        self.groups = {"etcd": ETCD} if groups is None else groups
        self.owners: dict[str, int] = {}
        self.history: list[tuple[str, int, int]] = []

    def kubeadm(self, argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        if self.code:
            return super().kubeadm(argv, document, timeout)
        phase = argv[-1]
        if phase == "etcd-ca":
            self._make(subject.CA, self.authority.pair)
        else:
            names = self.alternatives if phase in ("etcd-server", "etcd-peer") else []
            self._make(PHASES[phase], self.authority.issue(phase, "etcd1", names=names))
        return super().kubeadm(argv, document, timeout)

    def _make(self, path: str, pair: Pair) -> None:
        assert not self.exists(f"{path}.crt"), "kubeadm would keep it"
        self.files |= {f"{path}.crt": pair.cert_pem, f"{path}.key": pair.key_pem}
        self.modes |= {f"{path}.crt": 0o644, f"{path}.key": 0o600}

    def group_id(self, name: str) -> int | None:
        return self.groups.get(name)

    def access(self, path: str) -> tuple[int, int]:
        return self.owners.get(path, 0), self.modes[path]

    def set_permission(self, path: str, group: int | None, mode: int) -> None:
        self.owners[path], self.modes[path] = group or 0, mode

    def is_key_pair(self, cert: str, key: str) -> bool:
        return cert.strip().startswith("-----BEGIN CERT") and "PRIVATE KEY" in key

    def phases(self) -> list[str]:
        return [argv[-1] for argv, _text in self.calls]


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(Authority(tmp_path))


def do(node: Node, action: str, ca: subject.CaKeyPair = NONE, documents: Any = DOCUMENTS) -> list[str]:
    plan = subject.plan_etcd_certificates(node, action, documents, ca, "etcd")
    node.calls.clear()
    subject.apply_etcd_plan(node, plan, documents, ca, 10)
    again = subject.plan_etcd_certificates(node, action, documents, ca, "etcd")
    assert again.steps() == [], "second run == zero steps"
    return plan.steps()


def test_ca_and_certificates_are_created_once(node: Node) -> None:
    assert do(node, "etcd_ca") == ["generate the etcd CA"]
    assert do(node, "etcd_certs") == [f"generate the {phase} certificate" for phase in PHASES]
    assert node.phases() == list(PHASES)
    assert all('"etcd": {"local"' in text for _argv, text in node.calls)


def test_only_root_and_etcd_can_read_keys(node: Node) -> None:
    do(node, "etcd_ca")
    do(node, "etcd_certs")
    for path, mode in node.modes.items():
        assert path.endswith(".crt") or mode & 0o007 == 0, path
    groups = {path: node.access(path) for path in node.files if path.endswith(".key")}
    assert groups.pop(f"{subject.PKI}/etcd/server.key") == (ETCD, 0o640)
    assert groups.pop(f"{subject.PKI}/etcd/peer.key") == (ETCD, 0o640)
    assert set(groups.values()) == {(0, 0o600)}, "the CA's key and the clients' are root's alone"


def test_changed_modes_are_corrected(node: Node) -> None:
    do(node, "etcd_ca")
    do(node, "etcd_certs")
    node.modes[f"{subject.PKI}/etcd/peer.key"] = 0o644
    node.owners[f"{subject.PKI}/etcd/server.key"] = 0
    assert do(node, "etcd_certs") == [
        f"set {subject.PKI}/etcd/{name}.key to 0640 root:etcd" for name in ("server", "peer")
    ]
    assert node.phases() == []


def test_given_ca_is_written_and_used(node: Node) -> None:
    ca = subject.CaKeyPair(node.authority.pair.cert_pem, node.authority.pair.key_pem)
    steps = do(node, "etcd_certs", ca)
    assert steps[:2] == [f"write the provided {subject.CA}.{end}" for end in ("key", "crt")]
    assert node.files[f"{subject.CA}.key"].strip() == ca.key.strip()
    assert node.access(f"{subject.CA}.key") == (0, 0o600)
    assert node.access(f"{subject.CA}.crt") == (0, 0o644)
    assert "PRIVATE" not in repr(ca)
    assert "PRIVATE" not in "".join(steps)


@pytest.mark.parametrize("action", subject.ACTIONS)
def test_different_ca_is_refused_without_changes(node: Node, tmp_path: Path, action: str) -> None:
    do(node, "etcd_ca")
    before = dict(node.files)
    stranger = Authority(tmp_path / "stranger").pair
    with pytest.raises(RefusedError, match="already has a different etcd CA"):
        do(node, action, subject.CaKeyPair(stranger.cert_pem, stranger.key_pem))
    assert node.files == before


def test_mismatched_ca_pair_is_refused(node: Node) -> None:
    with pytest.raises(InputError, match="cannot be used"):
        do(node, "etcd_ca", subject.CaKeyPair(node.authority.pair.cert_pem, "no key"))
    assert node.files == {}


def test_certificates_need_a_ca(node: Node) -> None:
    with pytest.raises(RefusedError, match="is not on this host"):
        do(node, "etcd_certs")


@pytest.mark.parametrize("lost", ["key", "crt"])
def test_incomplete_ca_is_reported_and_not_replaced(node: Node, lost: str) -> None:
    do(node, "etcd_ca")
    del node.files[f"{subject.CA}.{lost}"]
    with pytest.raises(RefusedError, match="Only the"):
        do(node, "etcd_ca")
    ca = subject.CaKeyPair(node.authority.pair.cert_pem, node.authority.pair.key_pem)
    assert do(node, "etcd_ca", ca)[0] == f"write the provided {subject.CA}.{lost}"


def test_new_name_recreates_only_server_certificates(node: Node) -> None:
    do(node, "etcd_ca")
    do(node, "etcd_certs")
    kept = node.files[f"{subject.PKI}/etcd/healthcheck-client.crt"]
    node.alternatives = [*NAMES, "etcd.example.com"]
    documents = etcd_documents(node_inputs({"name": "etcd1", "address": "192.0.2.31"}), "1.36.3", ["etcd.example.com"])
    steps = do(node, "etcd_certs", documents=documents)
    assert node.phases() == ["etcd-server", "etcd-peer"]
    assert steps[0] == "generate the etcd-server certificate, because it does not cover etcd.example.com"
    assert node.files[f"{subject.PKI}/etcd/healthcheck-client.crt"] == kept
    assert node.access(f"{subject.PKI}/etcd/server.key") == (ETCD, 0o640)


@pytest.mark.parametrize("died_at", range(4))
def test_interrupted_run_is_finished_by_the_next(node: Node, died_at: int) -> None:
    do(node, "etcd_ca")
    real, count = node.kubeadm, iter(range(10))

    def dying(argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        if next(count) == died_at:
            raise KeyboardInterrupt
        return real(argv, document, timeout)

    node.kubeadm = dying
    with pytest.raises(KeyboardInterrupt):
        do(node, "etcd_certs")
    node.kubeadm = real
    do(node, "etcd_certs")
    assert len(node.phases()) == 4 - died_at
    assert node.access(f"{subject.PKI}/etcd/peer.key") == (ETCD, 0o640)


def test_kubeadm_errors_are_reported(node: Node) -> None:
    node.code, node.output = 1, "unable to sign"
    with pytest.raises(CommandError, match="unable to sign"):
        do(node, "etcd_ca")


def test_check_mode_works_before_the_user_exists(tmp_path: Path) -> None:
    blank = Node(Authority(tmp_path), groups={})
    blank._make(subject.CA, blank.authority.pair)
    with_user = Node(blank.authority)
    with_user._make(subject.CA, blank.authority.pair)
    plans = [
        subject.plan_etcd_certificates(one, "etcd_certs", DOCUMENTS, subject.CaKeyPair(), "etcd")
        for one in (blank, with_user)
    ]
    assert plans[0].steps() == plans[1].steps()
    with pytest.raises(InputError, match="group etcd does not exist"):
        subject.apply_etcd_plan(blank, plans[0], DOCUMENTS, subject.CaKeyPair(), 10)


@pytest.mark.parametrize("name", ["UPPER.example.com", "a b", "", "-x", "a..b", "x/y", "a" * 64, "host:2379"])
def test_name_that_kubeadm_would_ignore_is_refused(name: str) -> None:
    with pytest.raises(InputError, match="certificate cannot contain these names"):
        etcd_documents(node_inputs({"name": "etcd1", "address": "192.0.2.31"}), "1.36.3", [name])


def test_addresses_are_compared_by_value() -> None:
    node = node_inputs({"name": "etcd1", "address": "2001:DB8:0:0::7"})
    assert "2001:db8::7" in subject.certificate_names(etcd_documents(node, "1.36.3", ["*.etcd.example.com", "::0001"]))
