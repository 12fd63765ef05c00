"""Runtimes that other tools added to the containerd configuration are preserved when it is replaced."""

from __future__ import annotations

from pathlib import Path

import pytest
import tomllib

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import containerd_runtimes as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import FileCache
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import FileSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import BUNDLE_STATE
from tests.unit.plugins.module_utils.fake_host import FakeHost

NEW = FileSpec(subject.CONFIG, b'version = 3\nimports = ["/etc/containerd/conf.d/*.toml"]\n', 0o644)
# The configuration that `nvidia-ctk runtime configure --set-as-default` produces.
NVIDIA = """version = 2
imports = ["/etc/containerd/conf.d/*.toml", "/opt/site/containerd.toml"]

[plugins]
  [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "registry.k8s.io/pause:3.8"
    [plugins."io.containerd.grpc.v1.cri".containerd]
      default_runtime_name = "nvidia" # for all pods
      snapshotter = "overlayfs"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes]
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia]
          pod_annotations = [
            "nvidia.com/*",
          ]
          runtime_type = "io.containerd.runc.v2"
          [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia.options]
            BinaryName = "/usr/bin/nvidia-container-runtime"
            SystemdCgroup = true
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
          runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = ""
"""
RUNTIME, IMAGES = "io.containerd.cri.v1.runtime", "io.containerd.cri.v1.images"
DUMPED = """version = 3
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.gvisor]
runtime_type = 'io.containerd.runsc.v1'
"""


@pytest.fixture
def host(tmp_path: Path) -> FakeHost:
    return FakeHost(tmp_path)


def kept(host: FakeHost, *desired: FileSpec) -> dict[str, str]:
    files = subject.kept_files(host, [NEW, *desired])
    return {spec.path.rpartition("/")[2]: (spec.content or b"").decode() for spec in files}


def install_containerd(host: FakeHost, version: str) -> None:
    for path in (KUBELET_CONF, "/usr/bin/containerd"):
        host.write(path, "")
    cache = FileCache(host, BUNDLE_STATE)
    cache.put("/usr/bin/containerd", version=version)
    cache.save()


def test_a_runtime_moves_with_its_options_and_as_the_default(host: FakeHost) -> None:
    host.write(subject.CONFIG, NVIDIA)
    files = kept(host)
    assert sorted(files) == ["imports.toml", "runtime-nvidia.toml"]
    parsed = tomllib.loads(files["runtime-nvidia.toml"])
    assert parsed["version"] == 3, "containerd before 2.3 drops version 2 runtimes if the main file has version 3"
    host.write(subject.CONFIG, DUMPED.replace("version = 3", "version = 4"))
    assert tomllib.loads(kept(host)["runtime-gvisor.toml"])["version"] == 3, "containerd imports no higher version"
    assert list(parsed["plugins"]) == [RUNTIME]
    containerd = parsed["plugins"][RUNTIME]["containerd"]
    assert containerd["default_runtime_name"] == "nvidia"
    assert containerd["runtimes"] == {
        "nvidia": {
            "pod_annotations": ["nvidia.com/*"],
            "runtime_type": "io.containerd.runc.v2",
            "options": {"BinaryName": "/usr/bin/nvidia-container-runtime", "SystemdCgroup": True},
        }
    }
    assert tomllib.loads(files["imports.toml"])["imports"] == ["/opt/site/containerd.toml"]


def test_what_containerd_itself_has_printed(host: FakeHost) -> None:
    host.write(subject.CONFIG, DUMPED)
    table = tomllib.loads(kept(host)["runtime-gvisor.toml"])["plugins"]["io.containerd.cri.v1.runtime"]
    assert table["containerd"]["runtimes"]["gvisor"]["runtime_type"] == "io.containerd.runsc.v1"


def test_nothing_moves_when_the_file_stays_or_has_only_runc(host: FakeHost) -> None:
    assert kept(host) == {}
    host.write(subject.CONFIG, NEW.content or b"")
    assert kept(host) == {}
    host.write(subject.CONFIG, DUMPED.replace("gvisor", "runc"))
    assert kept(host) == {}


def test_a_runtime_that_conf_d_has_is_not_written_twice(host: FakeHost) -> None:
    host.write(subject.CONFIG, DUMPED)
    variable = FileSpec(f"{subject.FOLDER}/00-quorum-kubeadm.toml", DUMPED.encode(), 0o644)
    assert kept(host, variable) == {}
    host.write(f"{subject.FOLDER}/99-own.toml", DUMPED)
    assert kept(host) == {}


def test_a_tool_that_writes_config_toml_again_wins_over_what_was_moved(host: FakeHost) -> None:
    host.write(subject.CONFIG, DUMPED.replace("runsc.v1", "runsc.v2"))
    host.write(f"{subject.FOLDER}/runtime-gvisor.toml", DUMPED)
    assert "runsc.v2" in kept(host)["runtime-gvisor.toml"]


CONF_D = FileSpec(subject.FOLDER, None, 0o755)
RUNC = 'default_runtime_name = "runc"\n'


def written(host: FakeHost, variable: str = "") -> list[str]:
    """Return the paths that a run writes. variable: the configuration that containerd_runtimes adds."""
    table = f"[plugins.'io.containerd.cri.v1.runtime'.containerd]\n{RUNC}"
    own = FileSpec(subject.OWN_FILE, f"version = 3\n{table}{variable}".encode(), 0o644)
    directories, files = subject.plan_runtimes(host, [CONF_D], [NEW, own])
    return [spec.path for spec in (*directories, *files)]


@pytest.mark.parametrize(("version", "replaced"), [("1.7.24", False), ("2.3.7", True)])
def test_a_node_keeps_its_configuration_until_its_containerd_can_read_ours(
    host: FakeHost, version: str, replaced: bool
) -> None:
    host.write(subject.CONFIG, NVIDIA)
    install_containerd(host, version)
    assert bool(written(host)) is replaced


def test_a_running_cluster_is_not_changed_for_an_import_of_nothing(host: FakeHost) -> None:
    """Any change to the containerd configuration requires a restart of all nodes."""
    everything = [subject.FOLDER, subject.CONFIG, subject.OWN_FILE]
    assert written(host) == everything, "a new machine"
    host.write(subject.CONFIG, "# Kept by quorum.kubeadm.\nversion = 3\n")
    assert written(host) == []
    assert written(host, DUMPED.partition("\n")[2]) == everything, "a runtime by variable"
    host.write(f"{subject.FOLDER}/99-own.toml", DUMPED)
    assert written(host) == everything, "a file of the user"
    host.write(subject.CONFIG, "version = 3\noom_score = 0\n")
    Path(host.real(f"{subject.FOLDER}/99-own.toml")).unlink()
    assert written(host) == everything, "it changes anyway"


OLD_DROP_IN = """version = 2
root = "/data"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "example.com/pause:3"
  stream_server_port = "10010"
  enable_cdi = true
  registry.config_path = '/etc/registries'
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "zfs"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes."kata.qemu"]
      sandbox_mode = "shim"
      pod_annotations = [
        "a=b", # a comment
      ]
      options = { ConfigPath = 'C:\\kata' }
"""


@pytest.mark.parametrize("path", [f"{subject.FOLDER}/99-kata.toml", "/etc/containerd/extra/99-kata.toml"])
def test_an_old_drop_in_gets_a_copy_that_containerd_2_1_reads(host: FakeHost, path: str) -> None:
    install_containerd(host, "2.1.9")
    host.write(subject.CONFIG, 'version = 2\nimports = ["extra/*.toml"]\n')
    host.write(path, OLD_DROP_IN)
    files = kept(host)
    assert tomllib.loads(files["imports.toml"]) == {"version": 3, "imports": ["/etc/containerd/extra/*.toml"]}
    kata = {"sandboxer": "shim", "pod_annotations": ["a=b"], "options": {"ConfigPath": "C:\\kata"}}
    assert tomllib.loads(files["99-kata.3.toml"]) == {
        "version": 3,
        "plugins": {
            IMAGES: {
                "pinned_images": {"sandbox": "example.com/pause:3"},
                "registry": {"config_path": "/etc/registries"},
                "snapshotter": "zfs",
            },
            RUNTIME: {"enable_cdi": True, "containerd": {"runtimes": {"kata.qemu": kata}}},
            "io.containerd.grpc.v1.cri": {"stream_server_port": "10010"},
        },
    }


@pytest.mark.parametrize(("version", "head"), [("2.3.7", ""), ("2.1.9", f"{subject.MARK}\n")])
def test_no_copy_is_made_for_a_newer_containerd_or_a_managed_node(host: FakeHost, version: str, head: str) -> None:
    install_containerd(host, version)
    host.write(subject.CONFIG, f"{head}version = 3\n")
    host.write(f"{subject.FOLDER}/99-kata.toml", OLD_DROP_IN)
    assert kept(host) == {}


def test_the_default_stays_if_a_drop_in_defines_that_runtime(host: FakeHost) -> None:
    host.write(subject.CONFIG, 'version = 2\n[plugins.cri.containerd]\ndefault_runtime_name = "gvisor"\n')
    host.write(f"{subject.FOLDER}/99-own.toml", DUMPED)
    plugins = tomllib.loads(kept(host)["default-runtime.toml"])["plugins"]
    assert plugins == {RUNTIME: {"containerd": {"default_runtime_name": "gvisor"}}}
