"""The user's CAs against the hosts: preflight's findings, and the files that a host gets."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from cryptography import x509

from ansible_collections.quorum.kubeadm.plugins.action.own_ca import cas_to_send
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import own_ca_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site.site_plan import with_own_ca_findings
from tests.company_ca import CA_EXTENSIONS, Company, Issued, issued
from tests.unit.preflight_world import World, blank, existing, external

COMPANY = Company()
AGEING = issued("Ageing", COMPANY.root, days=(-900, 20))
PKI = "/etc/kubernetes/pki"


def twin(ca: Issued) -> str:
    return issue.self_signed(issue.KeyPair(ca.cert, ca.key)).cert


def variables(prefix: str, ca: Issued) -> dict[str, str]:
    return {f"{prefix}_cert": ca.cert, f"{prefix}_key": ca.key}


def findings(world: World, values: dict[str, Any], *, pipelining: bool = True, **rules: Any) -> list[Finding]:
    result = world.ask()
    result = replace(result, inputs=replace(result.inputs, rules=replace(result.inputs.rules, **rules)))
    hosts = dict.fromkeys(world.hosts, values)
    result = with_own_ca_findings(result, world.cluster, world.nodes, hosts, pipelining=pipelining)
    return [finding for finding in result.findings if finding.check == "own-ca"]


def having(world: World, **pems: str) -> World:
    for name in world.nodes:
        facts = world.kubernetes(name)
        facts.update(pems if facts["ca_pem"] or facts["etcd_ca_pem"] else {})
    return world


def test_a_new_cluster_accepts_a_company_s_cas() -> None:
    assert findings(blank(), COMPANY.variables()) == []


def test_a_new_cluster_needs_pipelining_and_a_running_one_does_not() -> None:
    (finding,) = findings(blank(), COMPANY.variables(), pipelining=False)
    assert "pipelining" in finding.found
    assert not findings(having(existing(), ca_pem=twin(AGEING)), variables("kube_ca", AGEING), pipelining=False)


@pytest.mark.parametrize("prefix", ["kube_ca", "kube_front_proxy_ca", "etcd_ca"])
def test_a_ca_in_its_last_year_is_refused_only_if_it_is_new(prefix: str) -> None:
    (finding,) = findings(blank(), variables(prefix, AGEING))
    assert (finding.level, prefix in finding.found) == ("fatal", True)
    running = having(existing(), **{f"{prefix.removeprefix('kube_')}_pem": twin(AGEING)})
    assert findings(running, variables(prefix, AGEING)) == []
    (finding,) = findings(running, variables(prefix, COMPANY.sibling))
    assert finding.level == "fatal"
    assert "ansible-playbook quorum.kubeadm.rotate_ca" in finding.next_step


def test_an_external_etcd_keeps_the_ca_that_an_earlier_release_installed() -> None:
    bundle = AGEING.cert + COMPANY.root.cert + COMPANY.sibling.cert
    assert findings(having(external(), etcd_ca_pem=bundle), {"etcd_ca_cert": bundle, "etcd_ca_key": AGEING.key}) == []


def test_an_unmanaged_etcd_has_no_ca_to_compare() -> None:
    values = {**variables("etcd_ca", AGEING), "kube_control_plane_etcd_external": {"endpoints": ["https://etcd:2379"]}}
    assert findings(blank(), values) == []


def test_one_ca_for_two_purposes_is_refused() -> None:
    (finding,) = findings(blank(), variables("kube_ca", COMPANY.cluster) | variables("etcd_ca", COMPANY.cluster))
    assert "two purposes" in finding.found


def test_name_constraints_are_checked_for_every_host_that_joins() -> None:
    ca = issued("CA", COMPANY.root, extensions=[*CA_EXTENSIONS, x509.NameConstraints(None, [x509.DNSName("cp4")])])
    for world in (blank(), having(existing(), ca_pem=twin(ca))):
        assert findings(world, variables("kube_ca", ca)) == []
        world.add("cp4", "control_plane", "10.0.0.24")
        (finding,) = findings(world, variables("kube_ca", ca))
        assert "exclude cp4" in finding.found


def test_an_interrupted_run_continues_only_with_the_same_ca() -> None:
    world = blank()
    world.kubernetes("cp2")["ca_pem"] = twin(COMPANY.cluster)
    assert findings(world, COMPANY.variables()) == []
    (finding,) = findings(world, variables("kube_ca", COMPANY.sibling))
    assert (finding.host, finding.level) == ("cp2", "fatal")


@pytest.mark.parametrize("placed", [COMPANY.cluster.cert, COMPANY.root.cert + COMPANY.department.cert])
def test_an_intermediate_that_was_placed_by_hand_is_refused(placed: str) -> None:
    world = blank()
    world.kubernetes("cp1")["ca_pem"] = placed
    assert "kube_ca_cert, kube_ca_key and kube_ca_chain" in world.only_finding("own-ca").next_step
    assert not having(existing(), ca_pem=placed).findings("own-ca")


def test_the_ca_of_a_backup_wins_with_a_warning() -> None:
    values = variables("kube_ca", AGEING)
    assert findings(blank(), values, restores="cp1", restore_ca=twin(AGEING)) == []
    (finding,) = findings(blank(), values, restores="cp1", restore_ca=COMPANY.root.cert)
    assert finding.level == "warning"
    assert cas_to_send(values, ["ca"], {"ca": COMPANY.root.cert}, restores=True) == []
    with pytest.raises(RefusedError, match="different cluster CA"):
        cas_to_send(values, ["ca"], {"ca": COMPANY.root.cert}, restores=False)


@dataclass
class Files:
    texts: dict[str, str] = field(default_factory=dict)

    def exists(self, path: str) -> bool:
        return path in self.texts

    def read(self, path: str) -> str:
        return self.texts[path]

    def is_key_pair(self, cert: str, key: str) -> bool:
        return bool(issue.is_pair(issue.KeyPair(cert, key)))

    def missing(self) -> list[own_ca_files.CaFile]:
        cas = cas_to_send(COMPANY.variables(), ["ca"], own_ca_files.installed_cas(self, ["ca"]), restores=False)
        return [file for ca in cas for file in own_ca_files.missing_files(self, **ca)]


@pytest.mark.parametrize("done", range(4))
def test_an_interrupted_installation_is_finished(done: int) -> None:
    files = Files().missing()
    assert [(file.path, file.mode) for file in files] == [
        (f"{PKI}/ca.key", 0o600),
        (f"{PKI}/ca-chain.crt", 0o644),
        (f"{PKI}/ca.crt", 0o644),
    ]
    host = Files({file.path: file.text for file in files[:done]})
    assert [file.path for file in host.missing()] == [file.path for file in files[done:]]


@pytest.mark.parametrize("texts", [{f"{PKI}/ca.key": AGEING.key}, {f"{PKI}/ca.crt": AGEING.cert}])
def test_half_of_another_ca_is_not_overwritten(texts: dict[str, str]) -> None:
    with pytest.raises(RefusedError, match="different cluster CA"):
        Files(texts).missing()
