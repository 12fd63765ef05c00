# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a node's kubelet, units and kernel reach the inventory, and the node keeps every one of them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import equivalence, host_settings, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.group_variables import group_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.kubelet_config import (
    UNIT_FLAGS,
    changed_names,
    joined_text,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import read_found, read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.steps import NodeSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge, with_drop_ins
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_files import read_kubelet_service
from tests.consistency.repo import ROOT, load
from tests.unit.doubles.api import FakeApi
from tests.unit.hand_built import RELEASE, VERSION, HandBuiltNode, as_yaml
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

UNITS, BIN, SECRET = "/etc/systemd/system", "/usr/local/bin", "hunter2"
CONFIG, FLAGS = "/var/lib/kubelet/config.yaml", "/var/lib/kubelet/kubeadm-flags.env"
PIDS = {"kubelet": 11, "containerd": 12}
DUMP = """version = 3
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]
SystemdCgroup = true
"""


class GuideWorker:
    """A worker in a temporary directory, with containerd from the release archive."""

    def __init__(self, root: Path) -> None:
        self.shared = HandBuiltNode("w1").stored_kubelet
        self.host = FakeHost(root, {"systemctl": self._systemctl})
        for folder, name, version in (("/usr/bin", "kubelet", VERSION), (BIN, "containerd", RELEASE.containerd)):
            self.host.write(f"{folder}/{name}", f"#!/bin/sh\necho {name} v{version}\n").chmod(0o755)
            self.host.write(f"{UNITS}/{name}.service", "[Service]\n")
        self.host.programs[f"{BIN}/containerd"] = ok(DUMP)
        self.host.programs[f"{BIN}/containerd --version"] = ok(f"v{RELEASE.containerd}")
        self.host.write("/etc/kubernetes/kubelet.conf", "server: https://a:1\n")
        self.host.write(CONFIG, as_yaml(self.shared))
        self.host.write(FLAGS, 'KUBELET_KUBEADM_ARGS=""\n')
        self.run_with("kubelet")
        self.run_with("containerd")
        data = {"kubelet": as_yaml(self.shared)}
        api = FakeApi().on("GET */configmaps/*", lambda _request: {"data": data})
        self.steps = NodeSteps(self.host, lambda: api, [], ["10.0.0.41"])

    def run_with(self, name: str, *flags: str) -> None:
        command = ["/usr/bin/kubelet", *UNIT_FLAGS] if name == "kubelet" else [f"{BIN}/containerd"]
        self.host.write(f"/proc/{PIDS[name]}/cmdline", "\0".join([*command, *flags]))

    def _systemctl(self, argv: list[str]) -> Result:
        unit = argv[-1]
        if "FragmentPath" in argv:
            drop_ins = [f"{UNITS}/{unit}.d/{name}" for name in self.host.names(f"{UNITS}/{unit}.d")]
            return ok(" ".join([f"{UNITS}/{unit}", *drop_ins]))
        return ok(f"Id={unit}\nMainPID={PIDS.get(unit.removesuffix('.service'), 0)}\n")

    def survey(self) -> Any:
        survey = survey_host(read_node_files(self.host, self.steps.connect, lambda _documents: {}))
        assert survey.refusals == []
        assert SECRET not in json.dumps(survey.as_dict())
        return survey

    def files(self) -> dict[str, str]:
        return {file["path"]: file["content"] for file in self.survey().host_variables["kube_host_files"]}

    def compare(self, **changed: Any) -> None:
        variables = self.survey().host_variables
        options = {name: variables.get(f"kubelet_{name}") for name in ("config", "extra_args")}
        equivalence.compare_kubelet(self.host, self.steps.connect, options | changed)

    def reach(self, *states: str) -> None:
        for state in states:
            self.steps.reach(state, check_mode=False)


@pytest.fixture
def node(tmp_path: Path) -> GuideWorker:
    return GuideWorker(tmp_path)


def test_drop_ins_and_meaningful_empty_values_become_kubelet_config(node: GuideWorker) -> None:
    own = {"resolvConf": "", "enforceNodeAllocatable": [], "maxPods": 50, "podPidsLimit": 5, "tlsCertFile": ""}
    node.host.write(CONFIG, as_yaml({name: value for name, value in node.shared.items() if name != "logging"} | own))
    for name, text in {"10-a.conf": "maxPods: 60", "20/b.conf": "maxPods: 70", "30.off": "maxPods: 80"}.items():
        node.host.write(f"/etc/kubelet.d/{name}", text)
    node.run_with("kubelet", "--config-dir", "/etc/kubelet.d", "--pod-max-pids=9")
    variables = node.survey().host_variables
    assert variables["kubelet_config"] == {"resolvConf": "", "enforceNodeAllocatable": [], "maxPods": 70}
    assert variables["kubelet_extra_args"] == ["--pod-max-pids=9"]
    node.compare()


@pytest.mark.parametrize(
    ("own", "carried", "derived"),
    [
        (
            {"evictionHard": {"memory.available": "100Mi", "nodefs.available": "1Gi", "nodefs.inodesFree": "5%"}},
            {"evictionHard": {"nodefs.available": "1Gi", "imagefs.available": None, "imagefs.inodesFree": None}},
            "evictionHard.imagefs.available",
        ),
        (
            {"nodeStatusUpdateFrequency": "4s"},
            {"nodeStatusUpdateFrequency": "4s", "nodeStatusReportFrequency": "4s"},
            "nodeStatusReportFrequency",
        ),
        (
            {"maxParallelImagePulls": 3, "serializeImagePulls": None},
            {"maxParallelImagePulls": 3, "serializeImagePulls": False},
            "serializeImagePulls",
        ),
    ],
)
def test_defaults_that_depend_on_the_main_file_survive_the_move_to_a_drop_in(
    node: GuideWorker, own: dict[str, Any], carried: dict[str, Any], derived: str
) -> None:
    node.host.write(CONFIG, as_yaml(merge(node.shared, own)))
    assert node.survey().host_variables["kubelet_config"] == carried
    kubelet = read_found(node.host, node.steps.connect())["kubelet"]
    assert changed_names(kubelet, with_drop_ins(node.shared, carried), []) == []
    assert derived in changed_names(kubelet, with_drop_ins(node.shared, own), [])
    node.compare()


def test_merged_default_thresholds_are_carried_as_their_result(node: GuideWorker) -> None:
    own = {"evictionHard": {"nodefs.available": "1Gi"}, "mergeDefaultEvictionSettings": True}
    node.host.write(CONFIG, as_yaml(node.shared | own))
    assert node.survey().host_variables["kubelet_config"] == {"evictionHard": own["evictionHard"]}
    node.compare()


def test_a_field_that_only_the_config_map_has_is_announced() -> None:
    node = HandBuiltNode("w1")
    node.stored_kubelet["maxPods"] = 200
    survey = node.survey()
    assert survey.refusals == []
    assert [
        "the kubelet lacks maxPods, which the ConfigMap kubelet-config sets",
        "rolling_restart",
    ] in survey.differences


@pytest.mark.parametrize(
    ("changed", "name"),
    [
        ({"config": {"podPidsLimit": 5}}, "podPidsLimit"),
        ({"extra_args": []}, "--max-pods"),
        ({"extra_args": ["--max-pods=90", "--v=4"]}, "--v"),
        ({"graceful_shutdown": True}, "shutdownGracePeriod"),
    ],
)
def test_an_unannounced_change_of_the_kubelet_stops_the_run(node: GuideWorker, changed: Any, name: str) -> None:
    node.run_with("kubelet", "--max-pods=90")
    node.compare()
    with pytest.raises(RefusedError) as caught:
        node.compare(**changed)
    assert name in caught.value.found.split(", ")


def test_a_credential_provider_reaches_new_nodes_except_for_its_binary(node: GuideWorker) -> None:
    flags = ["--image-credential-provider-config=/etc/ecr.yaml", "--image-credential-provider-bin-dir=/opt/providers"]
    node.run_with("kubelet", *flags)
    node.host.write("/etc/ecr.yaml", "kind: CredentialProviderConfig\n")
    node.host.write("/opt/providers/ecr", b"\x7fELF\0")
    assert node.survey().host_variables["kubelet_extra_args"] == flags
    assert node.files() == {"/etc/ecr.yaml": "kind: CredentialProviderConfig\n"}
    assert "/opt/providers/ecr stays" in str(node.survey().differences)


def test_a_custom_resolver_file_reaches_new_nodes(node: GuideWorker) -> None:
    node.host.write(CONFIG, as_yaml(node.shared | {"resolvConf": "/etc/pods-resolv.conf"}))
    node.host.write("/etc/pods-resolv.conf", "nameserver 192.0.2.53\n")
    assert list(node.files()) == ["/etc/pods-resolv.conf"]


def test_proxies_are_carried_unless_they_have_a_password(node: GuideWorker) -> None:
    proxy = '[Service]\nEnvironment="HTTPS_PROXY=http://proxy:3128"\n'
    node.host.write(f"{UNITS}/containerd.service.d/proxy.conf", proxy)
    node.host.write(f"{UNITS}/kubelet.service.d/login.conf", proxy.replace("//", f"//me:{SECRET}@"))
    node.host.write(f"{UNITS}/kubelet.service.d/flags.conf", "[Service]\nEnvironment=KUBELET_EXTRA_ARGS=--v=2\n")
    node.host.write("/etc/default/kubelet", 'KUBELET_EXTRA_ARGS=\nHTTPS_PROXY="http://proxy:3128"\n')
    paths = (f"{UNITS}/containerd.service.d/proxy.conf", f"{UNITS}/kubelet.service.d/00-adopted.conf")
    assert node.files() == dict.fromkeys(paths, proxy)
    assert "login.conf stays" in str(node.survey().differences)


def test_containerd_keeps_its_arguments_and_the_custom_settings_of_its_unit(node: GuideWorker) -> None:
    node.run_with("containerd", "--root", "/data", "--state=/run/data")
    node.host.write(f"{UNITS}/containerd.service", "[Unit]\nAfter=data.mount\n[Service]\nSlice=a.slice\nType=notify\n")
    assert node.files() == {
        f"{UNITS}/containerd.service.d/00-adopted.conf": "[Unit]\nAfter=data.mount\n[Service]\nExecStart=\n"
        "ExecStart=/usr/bin/containerd --root /data --state=/run/data\nSlice=a.slice\n"
    }


def test_binaries_move_and_a_rollback_undoes_all_of_it(node: GuideWorker) -> None:
    host, override = node.host, f"{UNITS}/containerd.service.d/override.conf"
    node.run_with("containerd", "--root=/data")
    host.write(override, f"[Service]\nExecStart=\nExecStart={BIN}/containerd --root=/data\n")
    host.write("/etc/default/kubelet", "A=b\n")
    paths = (override, FLAGS, f"{BIN}/containerd", "/usr/bin/containerd", *host_settings.MOVED_SETTINGS.values())
    before, files = {path: host.read_text(path) for path in paths}, node.files()
    assert "ExecStart=/usr/bin/containerd --root=/data" in files[override]
    node.reach("started")
    for path, text in files.items():
        host.write(path, text)
    node.reach("joined", "taken", "finished")
    assert Path(host.real(f"{BIN}/containerd")).resolve() == Path(host.real("/usr/bin/containerd"))
    assert read_kubelet_service(host)["node_ip"] == "10.0.0.41"
    assert node.survey().irreversible == []
    node.reach("reverting", "restored", "absent")
    assert {path: host.read_text(path) for path in paths} == before


def test_an_adoption_of_an_earlier_release_finishes_as_it_began(node: GuideWorker) -> None:
    node.reach("started")
    saved = record.read_record(node.host)
    saved["found"]["containerd"]["lost_settings"] = []
    del saved["found"]["local_programs"]
    saved["saved"].remove(FLAGS)
    node.host.write(record.RECORD, json.dumps(saved))
    node.compare(config={"maxPods": 5})
    node.reach("started", "joined", "taken", "reverting", "restored")
    assert node.host.read_text(FLAGS) == 'KUBELET_KUBEADM_ARGS=""\n'


@pytest.mark.parametrize(
    ("written", "running", "expected"),
    [
        ("--hostname-override=w1 --config-dir=/a --v=2", [], "--hostname-override=w1 --node-ip=10.0.0.41"),
        ("--node-ip=10.0.0.1", ["--node-ip=10.0.0.1", "--node-ip", "10.0.0.41,fd00::1"], "--node-ip=10.0.0.41,fd00::1"),
        ("", ["--cloud-provider=external"], ""),
    ],
)
def test_kubeadms_file_gets_the_flags_of_a_join(written: str, running: list[str], expected: str) -> None:
    text = joined_text(f'KUBELET_KUBEADM_ARGS="{written}"\n', ["kubelet", *running], ["10.0.0.41"])
    assert text == f'KUBELET_KUBEADM_ARGS="{expected}"\n'


def test_no_sysctl_is_lowered(node: GuideWorker) -> None:
    values = {"fs/inotify/max_user_watches": 1048576, "fs/inotify/max_user_instances": 128}
    for path, value in (values | {"vm/dirty_background_ratio": 5}).items():
        node.host.write(f"/proc/sys/{path}", f"{value}\n")
    expected = {"fs.inotify.max_user_watches": "1048576", "vm.dirty_background_ratio": "5"}
    assert node.survey().host_variables["kube_host_sysctls"] == expected
    role = load(ROOT / "roles/kube_host/vars/main.yml")["__kube_host_sysctls"]
    assert {name: int(role[name]) for name in host_settings.LIMITS} == host_settings.LIMITS


def test_new_nodes_get_what_their_group_shares_but_nothing_of_one_machine() -> None:
    config = {"maxPods": 90, "address": "10.0.0.41", "providerID": "aws:///i-1"}
    flags = ["--v=2", "--hostname-override=w1"]
    own = {"kube_node_ip": "10.0.0.41", "kubelet_config": config, "kubelet_extra_args": flags}
    hosts = {"w1": own | {"containerd_config": {"a": {"b": []}}}}
    shared = {"kubelet_config": {"maxPods": 90}, "kubelet_extra_args": ["--v=2"], "containerd_config": {"a": {"b": []}}}
    assert group_of(hosts, {}) == {"vars": shared, "hosts": {"w1": own}}
    assert group_of({}, hosts) == {"vars": shared, "hosts": {}}
    assert group_of(hosts | {"w2": {}}, {}) == {"hosts": hosts | {"w2": {}}}
