# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""adopt converts the members of a real etcd one at a time and rolls them back, also when it is interrupted.

Each host is a directory with its own loopback address. A thread stands in for systemd and the kubelet.
"""

from __future__ import annotations

import os
import random
import re
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import etcd_files, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_steps import EtcdSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_survey import carried_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import environment
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi, tls_transport, to_base64
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_start import ENVIRONMENT, MANIFEST
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.software_origin import ETCD_UNIT
from tests.integration.certificates import Authority
from tests.integration.etcd_cluster import eventually
from tests.integration.servers import program
from tests.unit import foreign_etcd
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.processes import STATIC_UID
from tests.unit.hand_built import VERSION

SERVICE, POD, SECONDS = etcd_files.SERVICE, etcd_files.POD, 120
PKI, SSL = environment.PKI, foreign_etcd.SSL


def as_variables(flags: dict[str, str]) -> dict[str, str]:
    return {f"ETCD_{name.upper().replace('-', '_')}": value for name, value in flags.items()}


def as_manifest(flags: dict[str, str]) -> str:
    command = ["etcd", *(f"--{name}={value}" for name, value in flags.items())]
    return str(yaml.safe_dump({"spec": {"containers": [{"command": command}]}}))


class Machine(Host):
    def __init__(self, root: Path, address: str) -> None:
        super().__init__(str(root))
        self.name, self.address, self.url = root.name, address, f"https://{address}:2379"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.is_started, self.kill_before, self.lock = False, "", threading.RLock()
        self.binary = program("etcd", "etcd", VERSION)

    def real(self, path: str) -> str:
        return path if path.startswith("/proc") else super().real(path)

    def read_text(self, path: str, limit: int = -1) -> str | None:
        pod = self.processes.get(POD)
        if pod and path == f"/proc/{pod.pid}/mountinfo":
            return f"/{STATIC_UID}/containers/etcd/0 /dev/termination-log "
        if pod and path == f"/proc/{pod.pid}/cgroup":
            return f"0::/kubepods/pod{STATIC_UID}/{pod.pid:064x}\n"
        text = super().read_text(path, limit)
        return text and text.replace(self.root, "")

    def write(self, path: str, text: str) -> None:
        Path(self.real(path)).parent.mkdir(parents=True, exist_ok=True)
        Path(self.real(path)).write_text(text, encoding="utf-8")

    def issue(self, ca: Authority, cert: str, key: str) -> None:
        pair = ca.issue("issued", self.name, names=[self.address, "127.0.0.1"])
        self.write(cert, pair.cert_pem)
        self.write(key, pair.key_pem)

    def _start(self, kind: str, arguments: list[str], variables: dict[str, str]) -> None:
        def local(value: str) -> str:
            """The machines share 127.0.0.1, so none listens on it."""
            return re.sub(r"(^|=)/", rf"\1{self.root}/", value.replace(",https://127.0.0.1:2379", ""))

        fast = {"ETCD_UNSAFE_NO_FSYNC": "true", "ETCD_ELECTION_TIMEOUT": "1000", "ETCD_HEARTBEAT_INTERVAL": "100"}
        names = {word.partition("=")[0][2:]: "" for word in arguments}
        variables = variables | {name: value for name, value in fast.items() if name not in as_variables(names)}
        with open(self.real("/etcd.log"), "ab") as log:
            env = {name: local(value) for name, value in variables.items()}
            self.processes[kind] = subprocess.Popen([self.binary, *map(local, arguments)], env=env, stderr=log)

    def stop(self, kind: str) -> None:
        if process := self.processes.pop(kind, None):
            process.kill()
            process.wait()

    def supervise(self) -> None:
        with self.lock:
            self.processes = {kind: process for kind, process in self.processes.items() if process.poll() is None}
            manifest, unit = self.read_text(MANIFEST), self.read_text(ETCD_UNIT)
            if not manifest:
                self.stop(POD)
            elif POD not in self.processes:
                self._start(POD, yaml.safe_load(manifest)["spec"]["containers"][0]["command"][1:], {})
            if unit and self.is_started and SERVICE not in self.processes:
                text = self.read_text(unit.partition("EnvironmentFile=")[2]) or ""
                self._start(SERVICE, [], dict(re.findall(r'^(\w+)="?(.*?)"?$', text, re.MULTILINE)))

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        if argv[0].startswith("/proc/"):
            return super().run(argv, timeout)
        if argv[1] == self.kill_before:
            self.kill_before = ""
            raise Killed
        with self.lock:
            if argv[-1] == "etcd.service" and argv[1] in ("start", "stop", "restart"):
                self.is_started = argv[1] != "stop"
                if argv[1] != "start":
                    self.stop(SERVICE)
            service = self.processes.get(SERVICE)
        shown = f"Id=etcd.service\nMainPID={service.pid if service else 0}\n" if "--value" not in argv else ""
        return Result(3 if argv[1] == "is-active" and not service else 0, shown, "")


@pytest.fixture(name="machines")
def machines_fixture(tmp_path: Path) -> Iterator[list[Machine]]:
    network = f"127.{random.randrange(100, 250)}.{os.getpid() % 250}"
    machines = [Machine(tmp_path / f"host{number}", f"{network}.{number}") for number in (1, 2, 3)]
    done = threading.Event()

    def supervise() -> None:
        while not done.wait(0.3):
            for machine in machines:
                machine.supervise()

    thread = threading.Thread(target=supervise)
    thread.start()
    yield machines
    done.set()
    thread.join()
    for machine in machines:
        machine.stop(SERVICE)
        machine.stop(POD)


def build(machines: list[Machine], ca: Authority, kind: str, *, is_stacked: bool) -> None:
    peers = ",".join(f"etcd{number}=https://{one.address}:2380" for number, one in enumerate(machines))
    for number, machine in enumerate(machines):
        flags = foreign_etcd.settings(f"etcd{number}", machine.address) | {"initial-cluster": peers}
        flags |= {"election-timeout": "1000", "heartbeat-interval": "100"}
        machine.write(f"{SSL}/ca.pem", ca.pair.cert_pem)
        machine.write(f"{SSL}/ca-key.pem", ca.pair.key_pem)
        machine.issue(ca, f"{SSL}/member.pem", f"{SSL}/member-key.pem")
        if is_stacked:
            machine.write("/etc/kubernetes/kubelet.conf", "")
            machine.write(etcd_files.API_MANIFEST, f"- --etcd-servers={machine.url}\n")
        with machine.lock:
            if kind == POD:
                machine.write(MANIFEST, as_manifest({name: value for name, value in flags.items() if name != "proxy"}))
            else:
                machine.write("/etc/etcd.env", environment.env_file(as_variables(flags)))
                machine.write(ETCD_UNIT, "EnvironmentFile=/etc/etcd.env")
                machine.is_started = True


def convert(machine: Machine, ca: Authority, *, is_stacked: bool, **more: str) -> None:
    """The steps of adopt.yml. The test issues the certificates and writes the role's files itself."""
    EtcdSteps(machine, []).reach("etcd_prepared", check_mode=False)
    assert machine.read_text(etcd_files.CA_KEY) == ca.pair.key_pem
    for stem in ("server", "peer", "healthcheck-client"):
        if not machine.exists(f"{PKI}/{stem}.crt"):
            machine.issue(ca, f"{PKI}/{stem}.crt", f"{PKI}/{stem}.key")
    carried = carried_flags(record.read_record(machine)["found"]["etcd"]["member"], is_stacked=is_stacked)
    assert carried["snapshot-count"] == "100000"
    variables = environment.environment(environment.EtcdInputs(machine.name, machine.address))
    variables |= as_variables(carried | more)
    manifest = as_manifest(etcd_files.parse_settings([], [f"{name}={value}" for name, value in variables.items()]))
    steps = EtcdSteps(machine, [], machine.name, machine.url, lambda: manifest if is_stacked else "")
    if not is_stacked:
        steps.reach("etcd_switching", check_mode=False)
        with machine.lock:
            machine.write(ENVIRONMENT, environment.env_file(variables))
            machine.write(ETCD_UNIT, f"EnvironmentFile={ENVIRONMENT}")
    steps.reach("etcd_converted", check_mode=False)
    assert steps.reach("etcd_converted", check_mode=True) == []


def start(machines: list[Machine], ca: Authority, kind: str, *, is_stacked: bool) -> list[EtcdApi]:
    """Clients with a certificate from before the adoption, like the API servers."""
    build(machines, ca, kind, is_stacked=is_stacked)
    pair = ca.issue("node", "node")
    transport = tls_transport(str(ca.pair.cert), str(pair.cert), str(pair.key))
    apis = [EtcdApi(machine.url, transport, 10) for machine in machines]
    eventually(partial(attempt, apis[0], "kv/put", {"key": to_base64("old"), "value": to_base64("1")}), bool, SECONDS)
    return apis


def attempt(api: EtcdApi, path: str, body: dict[str, Any]) -> Any:
    with suppress(KubeadmError):
        return api.call(path, body)
    return None


def names_by_id(apis: list[EtcdApi]) -> dict[str, str]:
    """It waits until every member serves the old key."""
    for api in apis:
        assert eventually(partial(attempt, api, "kv/range", {"key": to_base64("old")}), bool, SECONDS)["count"] == "1"
    listed = eventually(partial(attempt, apis[0], "cluster/member/list", {"linearizable": True}), bool, SECONDS)
    return {member["ID"]: member["name"] for member in listed["members"]}


def files(machine: Machine) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path(machine.real("/etc")).rglob("*") if path.is_file()}


@pytest.mark.parametrize(
    ("kind", "is_stacked", "kill_points"),
    [
        (SERVICE, True, ("disable", "is-active", "daemon-reload")),
        (SERVICE, False, ("daemon-reload", "restart", "")),
        pytest.param(POD, False, ("start", "reset-failed", "disable"), marks=pytest.mark.slow),
    ],
    ids=["service-to-pod", "service-to-service", "pod-to-service"],
)
def test_members_keep_their_identity_and_data_through_an_interrupted_conversion_and_its_rollback(
    machines: list[Machine], tmp_path: Path, kind: str, is_stacked: bool, kill_points: tuple[str, ...]
) -> None:
    ca = Authority(tmp_path / "ca")
    apis = start(machines, ca, kind, is_stacked=is_stacked)
    before, original = names_by_id(apis), files(machines[0])
    for machine, point in zip(machines, kill_points, strict=True):
        if point:
            machine.kill_before = point
            with pytest.raises(Killed):
                convert(machine, ca, is_stacked=is_stacked)
            assert set(names_by_id(apis)) == set(before), "the member runs wherever the switch stops"
        convert(machine, ca, is_stacked=is_stacked)
    assert names_by_id(apis) == {identity: f"host{int(name[-1]) + 1}" for identity, name in before.items()}

    steps = EtcdSteps(machines[0], [], url=machines[0].url)
    machines[0].kill_before = "daemon-reload"
    with pytest.raises(Killed):
        steps.reach("etcd_reverted", check_mode=False)
    for state in ("etcd_reverted", "etcd_absent"):
        steps.reach(state, check_mode=False)
    assert sorted(names_by_id(apis).values()) == ["etcd0", "host2", "host3"]
    assert files(machines[0]) == original


def test_a_member_that_does_not_start_runs_from_its_original_service_again(
    machines: list[Machine], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ca, machine = Authority(tmp_path / "ca"), machines[0]
    apis = start([machine], ca, SERVICE, is_stacked=True)
    before, wait = names_by_id(apis), polling.wait
    # Only the first wait is cut short, because it cannot succeed.
    limits = iter([1])
    monkeypatch.setattr(polling, "wait", lambda find, seconds: wait(find, next(limits, seconds)))
    with pytest.raises(CommandError, match="runs from its original service again"):
        convert(machine, ca, is_stacked=True, unknown="1")
    assert (names_by_id(apis), etcd_files.read_phase(machine), machine.exists(MANIFEST)) == (before, "unchanged", False)
