# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab builds Cilium images with the upstream names, and a chart that helm can read."""

from __future__ import annotations

import shlex
import tarfile
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.cilium import chart_values, leaves
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import parse_pod_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import images_to_bundle
from lab import cilium
from lab.cache import file_sha256
from lab.settings import CHECKOUT, LAB_DIR

VERSIONS = [path.name.removeprefix("cilium-") for path in sorted((LAB_DIR / "go").glob("cilium-*"))]


@pytest.fixture
def source(tmp_path: Path) -> Path:
    """Cilium's module, with one file of each kind."""
    names = [
        *cilium.SCRIPTS, "bpf/bpf_lxc.c", "bpf/include/bpf/api.h", "bpf/Makefile", "bpf/tests/pktgen.h",
        f"{cilium.CHART}/Chart.yaml", f"{cilium.CHART}/values.yaml", f"{cilium.CHART}/values.yaml.tmpl",
        f"{cilium.CHART}/templates/cilium-agent/daemonset.yaml",
    ]  # fmt: skip
    for name in names:
        path = tmp_path / "source" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(name)
    return tmp_path / "source"


@pytest.mark.parametrize("version", VERSIONS)
def test_its_module_has_this_version_and_every_program(version: str) -> None:
    component = cilium.component(version)
    text = (component.module / "go.mod").read_text()
    assert f"\t{cilium.MODULE} v{version} " in text
    built = {line.rpartition("/")[2] for line in text.splitlines() if line.startswith(f"\t{cilium.MODULE}/")}
    assert {cilium.PROGRAMS.get(name, name) for name in built} == {
        *cilium.AGENT_PROGRAMS, cilium.OPERATOR, cilium.PLUGIN,
    }  # fmt: skip


def test_the_version_of_the_collection_can_be_built() -> None:
    assert cilium.VERSION in VERSIONS


def test_go_reads_the_version_as_one_word() -> None:
    flags = cilium.component().flags
    linker = flags[flags.index("-ldflags") + 1]
    (stamp,) = [word for word in shlex.split(linker) if "ciliumVersion" in word]
    assert len(stamp.partition("=")[2].split()) == 3


def test_the_images_have_the_names_that_the_collection_expects(source: Path) -> None:
    agent, operator = cilium.references(cilium.VERSION)
    assert {agent, operator} <= set(images_to_bundle("cilium"))
    image = cilium.agent_image(agent, Path("/built"), Path("/plugins/loopback"), source)
    assert image.files["usr/bin/cilium-agent"] == Path("/built/cilium-agent")
    assert image.files["init-container.sh"] == source / "images/cilium/init-container.sh"
    sources = {name for name in image.files if name.startswith("var/lib/cilium/bpf/")}
    assert sources == {"var/lib/cilium/bpf/bpf_lxc.c", "var/lib/cilium/bpf/include/bpf/api.h"}
    assert not cilium.operator_image(operator, Path("/built")).on_debian


def test_the_chart_is_packed_without_what_it_is_generated_from(source: Path, tmp_path: Path) -> None:
    one, two = tmp_path / "one.tgz", tmp_path / "two.tgz"
    cilium.pack(source / cilium.CHART, "cilium", one)
    cilium.pack(source / cilium.CHART, "cilium", two)
    assert file_sha256(one) == file_sha256(two)
    with tarfile.open(one) as archive:
        assert archive.getnames() == [
            "cilium/Chart.yaml", "cilium/templates/cilium-agent/daemonset.yaml", "cilium/values.yaml",
        ]  # fmt: skip


def test_agents_in_the_lab_change_nothing_of_the_machine_that_all_containers_share() -> None:
    given = yaml.safe_load((CHECKOUT / "inventories" / "lab" / "group_vars" / "all.yml").read_text())
    network = parse_pod_network({"kube_cni": "cilium", "kube_cni_cilium_values": given["kube_cni_cilium_values"]})
    values = dict(leaves(chart_values(network)))
    mounts = [one["mountPath"] for one in values["extraHostPathMounts"]]
    assert values["extraConfig.procfs"] == "/host/proc"
    assert mounts == ["/host/proc/sys/net"]
