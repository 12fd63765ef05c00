# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that replacing another tool's config.toml would lose."""

from __future__ import annotations

from pathlib import Path

import pytest
import tomllib

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import containerd_settings as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result

CRI = 'plugins."io.containerd.grpc.v1.cri"'
DEFAULT = f"""\
version = 2
root = "/var/lib/containerd"
disabled_plugins = []

[{CRI}]
  sandbox_image = "registry.k8s.io/pause:3.8"
  max_concurrent_downloads = 3
  [{CRI}.cni]
    bin_dir = "/opt/cni/bin"
  [{CRI}.containerd]
    snapshotter = "overlayfs"
    [{CRI}.containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [{CRI}.containerd.runtimes.runc.options]
        SystemdCgroup = false
  [{CRI}.registry]
    config_path = ""
    [{CRI}.registry.mirrors]
"""


def lost(config: str, *dropins: str) -> list[str]:
    return subject.lost_settings(config, DEFAULT, dropins)


def test_the_edits_of_the_kubeadm_guide_lose_nothing() -> None:
    edited = DEFAULT.replace("SystemdCgroup = false", "SystemdCgroup = true").replace("pause:3.8", "pause:3.10")
    assert lost(edited.replace('config_path = ""', "config_path = '/etc/containerd/certs.d' # mirrors")) == []
    assert lost("") == []


@pytest.mark.parametrize(
    ("config", "name"),
    [
        ('root = "/data/containerd"', "root"),
        (f'[{CRI}.containerd]\nsnapshotter = "zfs"', "cri.containerd.snapshotter"),
        ('[plugins.cri]\ncontainerd.snapshotter = "zfs"', "cri.containerd.snapshotter"),
        ("[plugins.'io.containerd.cri.v1.images']\nmax_concurrent_downloads = 0", "cri.max_concurrent_downloads"),
        ('[metrics]\naddress = "127.0.0.1:1338"', "metrics.address"),
        (f'[{CRI}.registry]\nconfig_path = "/etc/registries"', "cri.registry.config_path"),
        (f'[{CRI}.registry.mirrors."docker.io"]\nendpoint = [\n  "https://a#b", # one\n]', "cri.registry.mirrors"),
        (f'[{CRI}.registry.configs."r.example".auth]\npassword = "a=b"', "cri.registry.configs"),
        (f'[{CRI}.registry]\nauths = {{ "r.example" = {{ auth = "c2VjcmV0" }} }}', "cri.registry.auths"),
        (
            f'[{CRI}.containerd.runtimes.runc.options]\nBinaryName = "/usr/bin/crun"',
            "cri.containerd.runtimes.runc.options.BinaryName",
        ),
        (
            f'[{CRI}.containerd.runtimes.old]\nruntime_type = "io.containerd.runc.v1"',
            "cri.containerd.runtimes.old.runtime_type",
        ),
    ],
)
def test_a_changed_setting_is_named_without_its_value(config: str, name: str) -> None:
    assert lost(config) == [name]


def test_other_runtimes_and_imports_are_moved_and_not_lost() -> None:
    config = f"""\
imports = ["/etc/extra.toml"]
[{CRI}.containerd]
default_runtime_name = "nvidia"
[{CRI}.containerd.runtimes.nvidia.options]
BinaryName = "/usr/bin/nvidia-container-runtime"
"""
    assert lost(config) == []


def test_a_default_that_a_distribution_has_patched_is_lost() -> None:
    assert subject.lost_settings("", DEFAULT.replace("/opt/cni/bin", "/usr/lib/cni")) == ["cri.cni.bin_dir"]


def test_a_dropin_keeps_a_setting_if_it_has_the_same_value() -> None:
    config = f"[{CRI}]\nmax_concurrent_downloads = 9"
    assert lost(config, "[plugins.'io.containerd.cri.v1.images']\nmax_concurrent_downloads = 9") == []
    assert lost(config, config.replace("9", "8")) == ["cri.max_concurrent_downloads"]


def test_a_dropin_cannot_keep_registry_mirrors() -> None:
    config = f'[{CRI}.registry.mirrors."docker.io"]\nendpoint = ["https://mirror.example"]'
    assert lost(config, config) == lost("", config) == ["cri.registry.mirrors"]


def test_a_carried_setting_is_written_as_version_3() -> None:
    config = f'version = 2\n[{CRI}.containerd.runtimes.runc]\nbase_runtime_spec = "/etc/spec.json"\n'
    config += '[metrics]\naddress = "127.0.0.1:1338"\n'
    runc = {"containerd": {"runtimes": {"runc": {"base_runtime_spec": "/etc/spec.json"}}}}
    assert tomllib.loads(subject.selected_settings(config, lost(config))) == {
        "version": 3,
        "metrics": {"address": "127.0.0.1:1338"},
        "plugins": {"io.containerd.cri.v1.runtime": runc},
    }


@pytest.mark.parametrize(("head", "expected"), [("", ["root"]), (f"{subject.MARK}\n", [])])
def test_only_another_tools_file_is_checked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, head: str, expected: list[str]
) -> None:
    folder = tmp_path / "etc/containerd/conf.d"
    folder.mkdir(parents=True)
    (folder / "state.toml").write_text('state = "/data/run"\n')
    (folder.parent / "config.toml").write_text(f'{head}root = "/data"\nstate = "/data/run"\n')
    monkeypatch.setattr(Host, "which", lambda _host, path: path == "/usr/bin/containerd")
    monkeypatch.setattr(Host, "run", lambda *_args, **_options: Result(0, DEFAULT, ""))
    assert subject.read_lost_settings(Host(str(tmp_path))) == expected
