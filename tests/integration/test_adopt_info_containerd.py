# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real containerd keeps its effective configuration with the role's files and the inventory from adopt."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import jinja2
import pytest
import tomllib

from ansible_collections.quorum.kubeadm.plugins.filter.containerd_runtimes import containerd_runtimes
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import containerd_config as config
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.containerd_host import NodeContainerd
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.equivalence import compare_containerd
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.containerd_runtimes import CONFIG, FOLDER, OWN_FILE
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.containerd_toml import parse_toml
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from tests.consistency.repo import ROOT
from tests.integration.servers import program
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

CRI, SECRET, PAUSE = 'plugins."io.containerd.grpc.v1.cri"', "hunter2", "registry.k8s.io/pause:99"
RUNC = f"[{CRI}.containerd.runtimes.runc.options]\nSystemdCgroup = true\n"
NVIDIA = f"""[{CRI}.containerd]
default_runtime_name = "nvidia"
[{CRI}.containerd.runtimes.nvidia]
runtime_type = "io.containerd.runc.v2"
[{CRI}.containerd.runtimes.nvidia.options]
BinaryName = "/usr/bin/nvidia-container-runtime"
"""
OLD_DEFAULTS = f"""[{CRI}]
enable_unprivileged_ports = false
[{CRI}.cni]
bin_dir = "/opt/cni/bin"
[{CRI}.containerd]
snapshotter = "overlayfs"
[plugins."io.containerd.runtime.v1.linux"]
shim = "containerd-shim"
"""
UNPACK = """[[plugins."io.containerd.transfer.v1.local".unpack_config]]
platform = "linux/amd64"
snapshotter = "native"
"""


def containerd(*words: str) -> Result:
    return Host().run([str(program("containerd", "containerd")), *words])


def node(root: Path, text: str) -> FakeHost:
    def run(argv: list[str]) -> Result:
        main = root / "main.toml"
        main.write_text(text.replace(FOLDER, host.real(FOLDER)))
        return containerd(*([] if "--config" in argv else ["--config", str(main)]), *argv[1:])

    host = FakeHost(root, {"/usr/bin/containerd": run, "/usr/bin/ctr": ok()})
    host.write(CONFIG, text)
    host.write("/etc/kubernetes/kubelet.conf", "")
    return host


def version_2(root: Path, text: str) -> FakeHost:
    return node(root, f"version = 2\n{text}{RUNC}")


def role_files(settings: dict[str, Any], sandbox: str = PAUSE) -> dict[str, str]:
    environment = jinja2.Environment(autoescape=True)
    environment.filters["bool"] = bool
    template = environment.from_string((ROOT / "roles/containerd/templates/config.toml.j2").read_text())
    main = template.render(containerd_sandbox_image=sandbox, containerd_restrict_oom_score_adj=False)
    return {CONFIG: main, OWN_FILE: containerd_runtimes({}, config=settings)}


def carried(host: FakeHost) -> list[str]:
    """The names of the settings in containerd_config, once the node is proven to keep all of its own."""
    found = NodeContainerd(host)
    assert found.uncarried() == []
    assert found.public_settings[config.MOUNT_OPTIONS] == []
    compare_containerd(host, role_files(config.nested(found.public_settings)), pulls=False)
    return [config.short_name(key) for key in found.public_settings if key != config.MOUNT_OPTIONS]


def test_the_survey_assumes_the_roles_file() -> None:
    written = config.by_key(tomllib.loads(role_files({})[CONFIG]))
    assumed = config.by_key(tomllib.loads(config.main_file()))
    assert assumed == {key: value for key, value in written.items() if key not in config.BY_VARIABLE}


def test_the_guides_file_needs_nothing_but_overlays_without_volatile(tmp_path: Path) -> None:
    text = containerd("config", "default").out.replace("SystemdCgroup = false", "SystemdCgroup = true")
    assert parse_toml(text) == tomllib.loads(text)
    assert carried(node(tmp_path, text)) == []


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ('root = "/data/lib"\nstate = "/data/run"\n', ["root", "state"]),
        (OLD_DEFAULTS, ["cri.enable_unprivileged_ports"]),
        (f'[{CRI}.cni]\nbin_dir = "/usr/lib/cni"\n', ["cri.cni.bin_dirs"]),
        ('[metrics]\naddress = "127.0.0.1:1338"\n', ["plugins.io.containerd.server.v1.metrics.address"]),
        (UNPACK, ["plugins.io.containerd.transfer.v1.local.unpack_config"]),
        (
            f'[{CRI}.registry.mirrors."docker.io"]\nendpoint = ["https://mirror.example"]\n',
            ["cri.registry.config_path", "cri.registry.mirrors.docker.io.endpoint"],
        ),
        (
            NVIDIA,
            [
                "cri.containerd.default_runtime_name",
                "cri.containerd.runtimes.nvidia.options.BinaryName",
                "cri.containerd.runtimes.nvidia.runtime_type",
            ],
        ),
        (NVIDIA.replace("/usr/bin/", "/usr/local/nvidia/toolkit/"), []),
    ],
)
def test_every_effective_setting_is_carried(tmp_path: Path, text: str, names: list[str]) -> None:
    assert carried(version_2(tmp_path, text)) == names


def test_server_settings_that_a_version_4_file_ignores_are_neither_carried_nor_refused(tmp_path: Path) -> None:
    plain = containerd("config", "default").out.replace("SystemdCgroup = false", "SystemdCgroup = true")
    assert "version = 4" in plain
    ignored = '[grpc]\nmax_recv_message_size = 16777216\n[metrics]\naddress = "127.0.0.1:1338"\n'
    assert carried(node(tmp_path, plain + ignored)) == []


def test_a_login_stays_on_the_node(tmp_path: Path) -> None:
    host = version_2(tmp_path, f'[{CRI}.registry.configs."r.example".auth]\nusername = "me"\npassword = "{SECRET}"\n')
    assert carried(host) == []
    assert SECRET in str(NodeContainerd(host).carried_file())


def test_a_drop_in_stays_but_one_that_would_come_to_life_is_found(tmp_path: Path) -> None:
    for name, imports, uncarried in (("imported", f'imports = ["{FOLDER}/*.toml"]\n', []), ("dormant", "", ["root"])):
        host = version_2(tmp_path / name, imports)
        host.write(f"{FOLDER}/own.toml", 'version = 2\nroot = "/data"\n')
        assert NodeContainerd(host).uncarried() == uncarried


def test_an_unannounced_difference_stops_the_run(tmp_path: Path) -> None:
    with pytest.raises(RefusedError) as caught:
        compare_containerd(version_2(tmp_path, 'root = "/data"\n'), role_files({}, "other/pause:1"), pulls=False)
    assert re.fullmatch(r"cri.pinned_images.sandbox, \S+mount_options, root", caught.value.found)


def test_a_new_sandbox_image_must_be_available_and_does_not_stay(tmp_path: Path) -> None:
    host = version_2(tmp_path, "")
    files = role_files(config.nested({config.MOUNT_OPTIONS: []}))
    compare_containerd(host, files, pulls=True)
    assert host.commands()[-1] == "/usr/bin/ctr namespaces rm quorum-kubeadm-check"
    host.programs["/usr/bin/ctr -n quorum-kubeadm-check images pull"] = Result(1, "", f"{PAUSE}: not found")
    with pytest.raises(UnreachableError, match=PAUSE):
        compare_containerd(host, files, pulls=True)
