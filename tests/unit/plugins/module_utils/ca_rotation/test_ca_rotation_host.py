# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole rotations on directories with real certificates: each step works, and can be killed."""

from __future__ import annotations

import socket
import ssl
import threading
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import probes, slots
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import CertificateFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA_CHAIN, FORMER_CAS, PKI
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of, same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from tests.unit.doubles.killed import Killed
from tests.unit.rotation_world import EXTERNAL, STACKED, World

pytestmark = pytest.mark.usefixtures("no_syncs")

MANAGER = "kube-controller-manager"


def old_keys(world):
    return [pem.private_key(text) or kubeconfig_text.only_field(text, "key", "") for text in world.texts().values()]


@pytest.mark.slow
@pytest.mark.parametrize("roles", [STACKED, EXTERNAL])
def test_every_step_works_and_no_old_key_is_left(tmp_path, roles):
    world = World(tmp_path, roles)
    keys, modes = set(filter(None, old_keys(world))), {path: Path(path).stat().st_mode for path in world.texts()}
    world.run(world.assert_works)
    assert "ca-signer.crt" in world.machines["cp1"].running[MANAGER]
    assert len(pem.blocks(world.machines["cp1"].read_text(slots.SIGNER))) == 1
    assert not world.machines["w1"].exists(slots.KEYS)
    world.run(world.assert_works, drop=True)
    for subject, old in world.cas.items():
        ((only,),) = world.bundles(subject)
        assert only != old.cert
    assert keys.isdisjoint(old_keys(world))
    assert {path: Path(path).stat().st_mode for path in modes} == modes
    assert {Path(path).name for path in set(world.texts()) - set(modes)} == {"ca-chain.crt", "ca-former.crt"}
    assert "ca-signer.crt" not in world.machines["cp1"].running[MANAGER]
    assert "Nothing to do" in world.plan(drop=True).lines[0]


def test_a_host_stores_only_the_keys_that_it_already_has(tmp_path):
    world = World(tmp_path, EXTERNAL)
    world.run()
    stored = {name: sorted(machine.steps.files.stored_keys()) for name, machine in world.machines.items()}
    assert stored == {"cp1": ["ca", "front-proxy", "service-account"], "etcd1": ["etcd"], "etcd2": ["etcd"], "w1": []}
    assert Path(world.machines["cp1"].real(slots.KEYS)).stat().st_mode & 0o777 == 0o600
    assert not world.machines["cp1"].exists(f"{PKI}/etcd/ca.key")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subject", "restarted"),
    [
        ("etcd", {"cp1": {"etcd", "kube-apiserver"}, "w1": set(), "lb1": set()}),
        ("front-proxy", {"cp1": {"kube-apiserver", MANAGER}, "w1": set(), "lb1": set()}),
        ("service-account", {"w1": {"kubelet.service"}, "lb1": set()}),
    ],
)
def test_a_subset_leaves_the_rest_alone(tmp_path, subject, restarted):
    world = World(tmp_path)
    world.run(world.assert_works, subjects=(subject,))
    world.run(world.assert_works, drop=True)
    assert [name for name, ca in world.cas.items() if world.bundles(name) != {(ca.cert,)}] == [subject]
    assert {name: set(world.machines[name].started) for name in restarted} == restarted


@pytest.mark.parametrize("manifests", [(), ("kube-apiserver",)])
def test_an_extension_reaches_a_control_plane_that_lacks_manifests(tmp_path, manifests):
    world = World(tmp_path)
    joining = world.machines["cp2"]
    joining.running = {name: joining.running[name] for name in manifests}
    world.run(mode="extend", subjects=("front-proxy", "ca"))
    assert len(world.bundles("ca")) == len(world.bundles("front-proxy")) == 1
    assert world.bundles("front-proxy") != {(world.cas["front-proxy"].cert,)}


def killed_at(monkeypatch, number):
    writes, write = count(), CertificateFiles.write

    def dying(self, *arguments):
        if next(writes) == number:
            raise Killed
        write(self, *arguments)

    monkeypatch.setattr(CertificateFiles, "write", dying)


SMALL = {"cp1": STACKED["cp1"], "w1": STACKED["w1"]}


@pytest.mark.slow
@pytest.mark.parametrize("then", ["drop", "rollback"])
@pytest.mark.parametrize("number", range(0, 110, 13))
def test_a_power_loss_at_any_write_can_be_resumed(tmp_path, monkeypatch, number, then):
    world = World(tmp_path, SMALL)
    killed_at(monkeypatch, number)
    try:
        world.run()
    except Killed:
        # A rollback starts from wherever the run has stopped.
        if then == "drop":
            world.run()
    with suppress(Killed):
        world.run(**{then: True})
    world.run(**{then: True})
    world.assert_works()
    assert not [path for path in world.texts() if "rotation" in Path(path).name or "signer" in Path(path).name]
    for subject, old in world.cas.items():
        ((only,),) = world.bundles(subject)
        assert (only == old.cert) == (then == "rollback")


def test_a_second_run_during_the_pause_restarts_nothing(tmp_path):
    world = World(tmp_path)
    world.run()
    before, started = world.texts(), {name: list(one.started) for name, one in world.machines.items()}
    world.run()
    assert (world.texts(), {name: one.started for name, one in world.machines.items()}) == (before, started)


@pytest.mark.slow
def test_a_rollback_keeps_the_cluster_working_and_remembers_both_cas(tmp_path):
    world = World(tmp_path)
    world.run()
    world.run(world.assert_works, rollback=True)
    assert world.bundles("ca") == {(world.cas["ca"].cert,)}
    assert len(pem.blocks(world.machines["cp1"].read_text(FORMER_CAS))) == 4
    assert not world.machines["cp1"].exists(CA_CHAIN)


@pytest.mark.slow
@pytest.mark.parametrize(("host", "failing"), [("cp1", MANAGER), ("w1", "kubelet.service"), ("lb1", "haproxy.service")])
def test_a_part_that_does_not_start_gets_its_files_back(tmp_path, host, failing):
    world = World(tmp_path)
    machine = world.machines[host]
    files, manifests = machine.steps.files.read(), machine.manifests()
    machine.failing = {failing}
    with pytest.raises(CommandError, match=r"rolled back|were restored"):
        world.run()
    assert (machine.steps.files.read(), machine.manifests()) == (files, manifests)
    world.run(world.assert_works)


@pytest.mark.slow
@pytest.mark.parametrize("days", [30, -1])
def test_an_extension_keeps_the_keys_and_replaces_only_expired_certificates(tmp_path, days):
    world = World(tmp_path, ca_days=days, leaf_days=days)
    before = [text for _machine, _slot, text in world.contents("cert")]
    plan = world.run(world.assert_works, mode="extend")
    assert plan.values["outage"] == (days < 0)
    ((extended,),) = world.bundles("ca")
    assert same_ca(extended, world.cas["ca"].cert)
    assert expiry_of(extended) > expiry_of(world.cas["ca"].cert) + 3600 * 86400
    assert ([text for _machine, _slot, text in world.contents("cert")] == before) == (days > 0)


@contextmanager
def api_server(machine):
    """A TLS server with the host's serving certificate and client CAs, which answers 200."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(machine.real(slots.API_CERTIFICATE), machine.real(f"{PKI}/apiserver.key"))
    context.load_verify_locations(machine.real(f"{PKI}/ca.crt"))
    context.verify_mode = ssl.CERT_OPTIONAL

    def serve():
        while True:
            try:
                raw = listener.accept()[0]
            except OSError:
                return
            with raw, suppress(OSError), context.wrap_socket(raw, server_side=True) as stream:
                stream.recv(4096)
                stream.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield [probes.Server("kube-apiserver", listener.getsockname(), ("ca",))]
        listener.shutdown(socket.SHUT_RDWR)


def test_openssl_with_only_the_first_ca_trusts_the_server_after_two_rotations(tmp_path):
    world = World(tmp_path, SMALL)
    machine, cas = world.machines["cp1"], {"first": world.cas["ca"].cert}
    for name in ("second", "third"):
        world.run()
        world.run(drop=True)
        cas[name] = machine.read_text(f"{PKI}/ca.crt")
    with api_server(machine) as servers:
        assert probes.serving_problem(servers, cas) == ""
        assert "only the other CA" in probes.serving_problem(servers, {"other": world.cas["etcd"].cert})


@pytest.mark.parametrize("trusted", [True, False])
def test_the_scheduler_need_not_accept_a_front_proxy_but_must_reject_a_dropped_one(trusted):
    servers = list(probes.servers_of(["control_plane"], "192.0.2.1", {"kube-scheduler": ""}))
    problem = probes.client_problem(servers, [probes.Probe("front-proxy", "old", trusted, "")], lambda *_: not trusted)
    assert ("kube-scheduler still accepts" in problem) == bool(problem) == (not trusted)


def test_the_proof_notices_a_server_that_still_has_the_previous_stage(tmp_path):
    world = World(tmp_path, SMALL)
    machine = world.machines["cp1"]
    world.run()
    signing = [probes.Probe(**one) for one in world.issued(machine, "prove", "sign")["probes"]]
    with api_server(machine) as not_restarted:
        assert probes.client_problem(not_restarted, signing) == ""
        world.run(drop=True)
        dropped = [probes.Probe(**one) for one in world.issued(machine, "prove", "drop")["probes"]]
        assert "still accepts a certificate of the old ca" in probes.client_problem(not_restarted, dropped)
    with api_server(machine) as restarted:
        assert probes.client_problem(restarted, dropped) == ""
        assert "rejects a certificate of the old ca" in probes.client_problem(restarted, signing)
    assert "does not respond" in probes.client_problem(restarted, dropped)
    with pytest.raises(CommandError, match="outdated files"):
        world.issued(machine, "prove", "sign")
