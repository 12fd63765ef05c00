"""Reading a host's certificates, from real files and real ports."""

from __future__ import annotations

import base64
import contextlib
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import read as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import parse_certificate
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.checks import ExpiryLimits, check_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CertificateLocation,
    certificate_locations,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.issue import KeyPair, cross_signed
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.parse import parse_files
from tests.integration.certificates import Authority, Pair
from tests.unit.plugins.module_utils.fake_host import FakeHost

NAME, ADDRESS, VIP = "cp1", "192.0.2.21", "192.0.2.10"
NAMES = (NAME, ADDRESS, VIP)
PKI = "/etc/kubernetes/pki"
KUBELET = "/var/lib/kubelet/pki"
YEAR, DECADE = timedelta(days=365), timedelta(days=3650)


def kubeconfig(ca_pem: str, user: str) -> str:
    return (
        "apiVersion: v1\nclusters:\n- cluster:\n"
        f"    certificate-authority-data: {_b64(ca_pem)}\n    server: https://192.0.2.10:6443\n"
        "  name: k\ncontexts:\n- context:\n    cluster: k\n    user: u\n  name: c\ncurrent-context: c\n"
        f"kind: Config\nusers:\n- name: u\n  user:\n{user}"
    )


def inside(pair: Pair) -> str:
    return f"    client-certificate-data: {_b64(pair.cert_pem)}\n    client-key-data: {_b64(pair.key_pem)}\n"


def _b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class FakeControlPlane:
    """Control plane files in a directory, signed by dedicated CAs. The served certificates come from a dictionary."""

    def __init__(self, root: Path) -> None:
        self.host = FakeHost(root)
        self.pki = Path(self.host.real(PKI))
        self.ca = Authority(self.pki, life=DECADE)
        self.etcd = Authority(self.pki / "etcd", "etcd-ca", life=DECADE)
        self.front = Authority(self.pki, "front-proxy-ca", "front-proxy-ca", life=DECADE)
        self.pairs = {
            "apiserver": self.ca.issue("apiserver", "kube-apiserver", names=NAMES, life=YEAR),
            "apiserver-kubelet-client": self.ca.issue("apiserver-kubelet-client", "client", life=YEAR),
            "front-proxy-client": self.front.issue("front-proxy-client", "client", life=YEAR),
        }
        for name in ("server", "peer", "healthcheck-client"):
            self.pairs[f"etcd-{name}"] = self.etcd.issue(name, NAME, names=NAMES, life=YEAR)
        client = self.etcd.issue("client", "client", life=YEAR)
        for file, end in ((client.cert, "crt"), (client.key, "key")):
            file.rename(self.pki / f"apiserver-etcd-client.{end}")
        for name in ("admin.conf", "controller-manager.conf", "scheduler.conf"):
            self.conf(name, kubeconfig(self.ca.pair.cert_pem, inside(self.spare(name))))
        kubelet = self.spare("kubelet")
        self.private(f"{KUBELET}/kubelet-client-2026.pem", kubelet.cert_pem + kubelet.key_pem)
        Path(self.host.real(KUBELET), "kubelet-client-current.pem").symlink_to("kubelet-client-2026.pem")
        own = f"    client-certificate: {KUBELET}/kubelet-client-current.pem\n"
        own += f"    client-key: {KUBELET}/kubelet-client-current.pem\n"
        self.conf("kubelet.conf", kubeconfig(self.ca.pair.cert_pem, own))
        # Servers keep their certificate in memory when the file changes.
        self.memory = {name: pair.cert_pem for name, pair in self.pairs.items()}
        self.served = {6443: "apiserver", 2379: "etcd-server", 2380: "etcd-peer"}
        self.asked: list[tuple[str, int, Any]] = []

    def spare(self, name: str, authority: Authority | None = None) -> Pair:
        """Issue a certificate and key outside the usual paths."""
        return (authority or self.ca).issue(f"../spare/{name}", name, organization="o", life=YEAR)

    def conf(self, name: str, text: str) -> None:
        self.private(f"/etc/kubernetes/{name}", text)

    def private(self, path: str, text: str) -> None:
        self.host.write(path, text).chmod(0o600)

    def handshake(self, address: str, port: int, client: Any, timeout: float) -> str:
        self.asked.append((address, port, client))
        if port not in self.served:
            raise ConnectionRefusedError(111, "Connection refused")
        return self.memory[self.served[port]]

    def raw(self, *roles: str) -> list[dict[str, Any]]:
        return subject.read_certificates(self.host, self.certificate_locations(*roles), ADDRESS, 1.0, self.handshake)

    def certificate_locations(self, *roles: str) -> tuple[CertificateLocation, ...]:
        return certificate_locations(roles or ("control_plane", "etcd"))

    def read(self, *roles: str) -> dict[str, dict[str, Any]]:
        """Return the certificates by name, as certificate_info does."""
        given: dict[str, Any] = {"roles": roles or ("control_plane", "etcd"), "name": NAME, "address": ADDRESS}
        given |= {"api_names": [VIP], "api_port": 6443}
        raw = json.loads(json.dumps(self.raw(*roles)))
        found = parse_files(given, raw, datetime.now(timezone.utc))["certificates"]
        return {one["name"]: one for one in found}


@pytest.fixture
def fake(tmp_path: Path) -> FakeControlPlane:
    return FakeControlPlane(tmp_path)


def test_healthy_control_plane(fake: FakeControlPlane) -> None:
    found = fake.read()
    assert {one["signed"] for one in found.values() if one["signer"] and one["not_after"]} == {"yes"}
    assert {one["trusts"] for name, one in found.items() if name.endswith(".conf")} == {"yes"}
    assert {one["key_state"] for one in found.values() if one["kind"] in ("ca", "leaf")} == {"own"}
    assert {one["key_mode"] for one in found.values() if one["path"]} == {"0600"}
    assert not [one for one in found.values() if one["lacks"]]
    api = found["apiserver"]
    assert (api["state"], api["served"], api["served_serial"]) == ("present", "same", api["serial"])
    assert (api["subject"], api["issuer"]) == ("CN=kube-apiserver", "CN=kubernetes")
    assert api["sans"] == [NAME, ADDRESS, VIP]
    assert (api["key_algorithm"], api["key_size"]) == ("ECDSA", 256)
    assert len(api["sha256"]) == 64
    assert 364 * 86400 < api["seconds_left"] <= 365 * 86400
    assert api["signer_not_after"] == found["ca"]["not_after"]
    assert found["kubelet.conf"]["uses"] == found["kubelet-client"]["path"]
    assert found["kubelet.conf"]["not_after"] == ""
    # Optional files are left out if they do not exist.
    assert not {"super-admin.conf", "kubelet-serving", "kubelet-serving-self-signed"} & set(found)


def test_same_values_as_openssl(fake: FakeControlPlane) -> None:
    """Cross-check the values with an independent implementation."""
    path = fake.pairs["apiserver"].cert
    argv = ["openssl", "x509", "-noout", "-serial", "-enddate", "-dateopt", "iso_8601", "-fingerprint", "-sha256"]
    text = subprocess.run([*argv, "-in", path], capture_output=True, text=True, check=True).stdout
    serial, end, print_ = (line.partition("=")[2] for line in text.splitlines())
    api = fake.read()["apiserver"]
    assert int(api["serial"], 16) == int(serial, 16)
    assert api["not_after"] == end.replace(" ", "T")
    assert api["sha256"] == print_.replace(":", "").lower()


def test_private_keys_never_leave_the_host(fake: FakeControlPlane) -> None:
    """This holds even if a corrupt file has a truncated certificate before the key."""
    pair = fake.pairs["apiserver"]
    whole = "-----BEGIN CERTIFICATE-----\nMIIB\n" + pair.key_pem + pair.cert_pem
    pair.cert.write_text(whole)
    fake.conf("scheduler.conf", kubeconfig(fake.ca.pair.cert_pem, inside(pair)))
    text = json.dumps([fake.raw(), fake.raw("etcd"), fake.read()])
    keys = [path.read_text() for path in Path(fake.host.root).rglob("*.key")]
    assert len(keys) > 8
    for key in keys:
        body = "".join(key.splitlines()[1:-1])
        assert body[:30] not in text.replace("\\n", "")
    assert "PRIVATE" not in text


@pytest.mark.parametrize(
    ("content", "state", "found"),
    [
        (b"", "damaged", "it contains no complete PEM certificate"),
        (b"\xff\xfe\x00nonsense", "damaged", "it contains no complete PEM certificate"),
        (b"-----BEGIN CERTIFICATE-----\nMIIB", "damaged", "it contains no complete PEM certificate"),
        (b"-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", "damaged", ""),
        (b"-----BEGIN CERTIFICATE-----\n!!!!\n-----END CERTIFICATE-----\n", "damaged", ""),
    ],
)
@pytest.mark.parametrize("file", [f"{PKI}/apiserver.crt", f"{PKI}/etcd/ca.crt", f"{KUBELET}/kubelet-client-2026.pem"])
def test_damaged_files_are_reported(fake: FakeControlPlane, file: str, content: bytes, state: str, found: str) -> None:
    fake.host.write(file, content)
    names = {"apiserver.crt": "apiserver", "ca.crt": "etcd-ca", "kubelet-client-2026.pem": "kubelet-client"}
    one = fake.read()[names[Path(file).name]]
    assert one["state"] == state
    assert found in one["found"]
    assert one["found"]
    assert one["not_after"] == ""


@pytest.mark.slow
def test_any_damaged_byte_is_handled(fake: FakeControlPlane) -> None:
    """Flipping every fifth byte yields a value or `damaged`, never an exception or a valid signature."""
    pair = fake.pairs["front-proxy-client"]
    der = ssl.PEM_cert_to_DER_cert(pair.cert_pem)
    signed = []
    for at in range(0, len(der), 5):
        spoiled = der[:at] + bytes([der[at] ^ 0x55]) + der[at + 1 :]
        pair.cert.write_text(ssl.DER_cert_to_PEM_cert(spoiled))
        one = fake.read("control_plane")["front-proxy-client"]
        assert one["state"] in ("present", "damaged")
        signed.append(one["signed"])
    assert len(signed) > 50
    assert "yes" not in signed


def test_absent_and_unreadable_files(fake: FakeControlPlane) -> None:
    fake.pairs["apiserver"].cert.unlink()
    fake.pairs["etcd-peer"].cert.unlink()
    fake.pairs["etcd-peer"].cert.mkdir()
    Path(fake.host.real(f"{KUBELET}/kubelet-client-2026.pem")).unlink()
    found = fake.read()
    assert found["apiserver"]["state"] == "absent"
    assert (found["etcd-peer"]["state"], found["etcd-peer"]["found"]) == ("unreadable", "not a regular file")
    # Check a broken symlink and the kubeconfig that refers to it.
    assert found["kubelet-client"]["state"] == "absent"
    assert found["kubelet.conf"]["state"] == "damaged"
    assert "kubelet-client-current.pem" in found["kubelet.conf"]["found"]


def test_issuer_is_checked_by_the_signature(fake: FakeControlPlane, tmp_path: Path) -> None:
    """A different CA with the same name is not accepted as the issuer."""
    other = Authority(tmp_path / "other", life=DECADE)
    pair = other.issue("apiserver", "kube-apiserver", names=NAMES)
    fake.pairs["apiserver"].cert.write_text(pair.cert_pem)
    fake.pairs["apiserver"].key.write_text(pair.key_pem)
    fake.conf("admin.conf", kubeconfig(other.pair.cert_pem, inside(fake.spare("admin"))))
    found = fake.read()
    api = found["apiserver"]
    assert (api["issuer"], api["signed"], api["key_state"]) == ("CN=kubernetes", "no", "own")
    assert api["signer_not_after"] == ""
    assert (found["admin.conf"]["signed"], found["admin.conf"]["trusts"]) == ("yes", "no")
    assert found["apiserver-kubelet-client"]["signed"] == "yes"


def test_without_a_ca_the_signer_is_unknown(fake: FakeControlPlane) -> None:
    (fake.pki / "ca.crt").unlink()
    found = fake.read()
    assert found["ca"]["state"] == "absent"
    assert (found["apiserver"]["signed"], found["admin.conf"]["trusts"]) == ("unknown", "unknown")


def test_ca_bundle_of_a_rotation(fake: FakeControlPlane, tmp_path: Path) -> None:
    """Both CAs are valid signers, and each certificate expires with the CA that signed it."""
    new = Authority(tmp_path / "new", life=2 * DECADE)
    old = fake.ca.pair.cert_pem
    fake.ca.pair.cert.write_text(old + new.pair.cert_pem)
    new.issue("../spare/scheduler", "scheduler", life=YEAR)
    pair = Pair(tmp_path / "spare/scheduler.crt", tmp_path / "spare/scheduler.key")
    fake.conf("scheduler.conf", kubeconfig(old, inside(pair)))
    found = fake.read()
    assert len(found["ca"]["bundle"]) == 2
    assert (found["scheduler.conf"]["signed"], found["scheduler.conf"]["trusts"]) == ("yes", "yes")
    assert found["scheduler.conf"]["signer_not_after"] == found["ca"]["not_after"]
    assert found["apiserver"]["signed"] == "yes"
    assert found["apiserver"]["signer_not_after"] < found["ca"]["not_after"]


def test_key_states(fake: FakeControlPlane) -> None:
    fake.pairs["apiserver"].key.write_text(fake.pairs["etcd-peer"].key_pem)
    fake.pairs["apiserver-kubelet-client"].key.write_text("nonsense")
    fake.pairs["front-proxy-client"].key.unlink()
    fake.pairs["etcd-server"].key.chmod(0o644)
    (fake.pki / "ca.key").unlink()
    found = fake.read()
    assert found["apiserver"]["key_state"] == "other"
    assert found["apiserver-kubelet-client"]["key_state"] == "unusable"
    assert found["apiserver-kubelet-client"]["key_found"]
    assert (found["front-proxy-client"]["key_state"], found["front-proxy-client"]["key_mode"]) == ("absent", "")
    assert (found["etcd-server"]["key_state"], found["etcd-server"]["key_mode"]) == ("own", "0644")
    assert found["ca"]["key_state"] == "absent"


def test_served_certificates(fake: FakeControlPlane) -> None:
    fake.served = {6443: "apiserver-kubelet-client", 2380: "etcd-peer", 10259: "front-proxy-client"}
    found = fake.read()
    assert (found["apiserver"]["served"], found["etcd-peer"]["served"]) == ("other", "same")
    assert found["apiserver"]["served_serial"] == found["apiserver-kubelet-client"]["serial"]
    assert (found["etcd-server"]["served"], found["etcd-server"]["served_found"]) == (
        "not listening", "Connection refused",
    )  # fmt: skip
    assert (found["scheduler-serving"]["served"], found["scheduler-serving"]["state"]) == ("memory", "memory")
    assert found["scheduler-serving"]["not_after"] == found["front-proxy-client"]["not_after"]
    assert found["controller-manager-serving"]["served"] == "not listening"


def test_ports_are_checked_at_the_hosts_own_address_first(fake: FakeControlPlane) -> None:
    fake.read()
    by_port: dict[int, list[str]] = {}
    for address, port, _client in fake.asked:
        by_port.setdefault(port, []).append(address)
    assert by_port[6443] == [ADDRESS]
    assert by_port[10257] == [ADDRESS, "127.0.0.1"]
    clients = {port: client for _address, port, client in fake.asked}
    healthcheck = fake.pairs["etcd-healthcheck-client"]
    assert clients[2379] == (str(healthcheck.cert), str(healthcheck.key))
    assert clients[6443] is None


def test_kubelet_serving_certificate(fake: FakeControlPlane) -> None:
    """A self-signed certificate is ignored if the cluster has issued one."""
    alone = Authority(Path(fake.host.real(KUBELET)), "cp1-ca@1", "signer")
    own = alone.issue("kubelet", "cp1@1", names=[NAME])
    own.cert.write_text(own.cert_pem + alone.pair.cert_pem)
    fake.memory["own"] = own.cert_pem
    fake.served[10250] = "own"
    found = fake.read()
    mine = found["kubelet-serving-self-signed"]
    assert (mine["signed"], mine["served"], mine["signer"]) == ("yes", "same", "")
    assert "kubelet-serving" not in found
    pair = fake.spare("serving")
    fake.private(f"{KUBELET}/kubelet-server-current.pem", pair.cert_pem + pair.key_pem)
    found = fake.read()
    assert "kubelet-serving-self-signed" not in found
    assert (found["kubelet-serving"]["signed"], found["kubelet-serving"]["served"]) == ("yes", "other")
    assert found["kubelet-serving"]["lacks"] == [NAME, ADDRESS]


@pytest.mark.parametrize(
    ("text", "state", "found"),
    [
        ("{", "damaged", "neither valid JSON nor YAML"),
        ("", "damaged", "empty"),
        (kubeconfig("", "    token: abc\n"), "present", ""),
        (kubeconfig("", f"    client-certificate-data: {_b64('nonsense')}\n"), "damaged", "not complete PEM"),
        (kubeconfig("", "    client-certificate-data: '%%%'\n"), "damaged", "not valid base64"),
        (kubeconfig("", "    client-certificate: ../gone.pem\n"), "damaged", "/etc/kubernetes/../gone.pem"),
    ],
)
def test_unusual_kubeconfigs(fake: FakeControlPlane, text: str, state: str, found: str) -> None:
    fake.conf("admin.conf", text)
    one = fake.read()["admin.conf"]
    assert (one["state"], one["not_after"]) == (state, "")
    assert found in one["found"]
    assert "abc" not in json.dumps(one["found"])


def test_kubelet_conf_with_an_embedded_certificate(fake: FakeControlPlane) -> None:
    fake.conf("kubelet.conf", kubeconfig(fake.ca.pair.cert_pem, inside(fake.spare("inline"))))
    one = fake.read()["kubelet.conf"]
    assert (one["uses"], one["signed"], one["subject"]) == ("", "yes", "CN=inline,O=o")


def test_worker_has_few_certificates(fake: FakeControlPlane) -> None:
    assert list(fake.read("worker")) == ["ca", "kubelet.conf", "kubelet-client"]


def test_metrics(fake: FakeControlPlane) -> None:
    fake.served[6443] = "etcd-peer"
    fake.pairs["front-proxy-client"].key.unlink()
    given = {"roles": ["control_plane", "etcd"], "name": NAME, "address": ADDRESS, "api_names": [VIP], "api_port": 6443}
    parsed = parse_files(given, fake.raw(), datetime.now(timezone.utc))
    found = {one["name"]: one for one in parsed["certificates"]}
    lines = parsed["metrics"].splitlines()
    end = int(datetime.fromisoformat(found["apiserver"]["not_after"]).timestamp())
    labels = f'name="apiserver",kind="leaf",path="{PKI}/apiserver.crt"'
    assert f"quorum_kubeadm_certificate_not_after_seconds{{{labels}}} {end}" in lines
    assert f'quorum_kubeadm_certificate_served_is_file{{{labels},port="6443"}} 0' in lines
    assert f"quorum_kubeadm_certificate_sound{{{labels}}} 1" in lines
    proxy = labels.replace("apiserver", "front-proxy-client")
    assert f"quorum_kubeadm_certificate_sound{{{proxy}}} 0" in lines
    peer = labels.replace("apiserver", "etcd-peer").replace("pki/etcd-peer", "pki/etcd/peer")
    assert f'quorum_kubeadm_certificate_served_is_file{{{peer},port="2380"}} 1' in lines
    assert len([line for line in lines if line.startswith("# TYPE")]) == 3
    assert parsed["metrics"].endswith("\n")
    assert (
        parse_files(given, fake.raw(), datetime.now(timezone.utc) + timedelta(days=1))["metrics"] == parsed["metrics"]
    )


@contextlib.contextmanager
def listener(answer: str, pair: Pair | None = None) -> Iterator[int]:
    """Start a server that speaks TLS, sends other data or never responds."""
    stop = threading.Event()
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(0.05)

        def serve() -> None:
            while not stop.is_set():
                with contextlib.suppress(OSError):
                    plain, _address = server.accept()
                    with plain:
                        if pair is not None:
                            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                            context.load_cert_chain(pair.cert, pair.key)
                            context.wrap_socket(plain, server_side=True).close()
                        elif answer == "text":
                            plain.sendall(b"220 hello\r\n")
                        else:
                            stop.wait(2)

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield server.getsockname()[1]
        stop.set()
        thread.join()


def test_handshake_reads_expired_certificates(tmp_path: Path) -> None:
    pair = Authority(tmp_path).issue("server", "x", expired=True)
    with listener("tls", pair) as port:
        assert subject.handshake("127.0.0.1", port, None, 2.0).strip() == pair.cert_pem.strip()


@pytest.mark.parametrize(("answer", "found"), [("text", "WRONG_VERSION_NUMBER"), ("silence", "timed out")])
def test_server_without_tls_has_no_certificate(answer: str, found: str) -> None:
    with listener(answer) as port, pytest.raises(subject.NoCertificateError, match=found):
        subject.handshake("127.0.0.1", port, None, 0.3)


def test_closed_port(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
    statuses = subject.read_certificates(FakeHost(tmp_path), [CertificateLocation("x", "memory", port=port)], "", 0.5)
    assert statuses[0]["served"]["state"] == "silent"
    assert statuses[0]["served"]["found"] == "Connection refused"


@pytest.mark.parametrize("other_life", [YEAR * 5, DECADE * 2])
def test_bundles_and_chains_of_a_rotation_are_healthy(fake: FakeControlPlane, other_life: timedelta) -> None:
    """The second CA is the older one after the signer has changed, and the newer one before."""
    other = Authority(fake.pki / "other", life=other_life)
    chain = cross_signed(fake.ca.pair.cert_pem, KeyPair(other.pair.cert_pem, other.pair.key_pem))
    for ca in (fake.ca, fake.front, fake.etcd):
        ca.pair.cert.write_text(ca.pair.cert_pem + other.pair.cert_pem)
    fake.pairs["apiserver"].cert.write_text(fake.pairs["apiserver"].cert_pem + chain)
    serving = fake.ca.issue("../spare/serving", NAME, names=NAMES, life=YEAR)
    fake.private(f"{KUBELET}/kubelet-server-current.pem", serving.cert_pem + chain + serving.key_pem)
    fake.memory["kubelet"], fake.served[10250] = serving.cert_pem, "kubelet"
    found = [parse_certificate(one) for one in fake.read().values()]
    rows = check_certificates([one for one in found if one.path], ExpiryLimits(datetime.now(timezone.utc)))
    assert rows == []
    assert {one.served for one in found if one.name in ("apiserver", "kubelet-serving")} == {"same"}
