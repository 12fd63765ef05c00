# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What users see when they call a role directly, or give a playbook invalid options."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from docs.reference.variables import render_roles
from tests.unit.plays.rehearsal import Rehearsal, serving


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return serving(tmp_path)


def run(plays: Rehearsal, *words: str, **play: Any) -> int:
    path = plays.own_collection() / "playbooks" / "custom.yml"
    path.write_text(yaml.safe_dump([{"hosts": "cp1", **play}]))
    return plays.play("custom", *words)


def said(plays: Rehearsal) -> str:
    return " ".join(plays.output.split())


@pytest.mark.parametrize("role", ["kube_control_plane", "kube_worker"])
def test_a_role_that_cannot_work_alone_names_the_playbook(plays: Rehearsal, role: str) -> None:
    assert run(plays, roles=[f"quorum.kubeadm.{role}"]) != 0
    assert f"The role quorum.kubeadm.{role} cannot be used alone" in said(plays)
    assert "ansible-playbook quorum.kubeadm.site" in said(plays)
    assert not plays.calls


@pytest.mark.parametrize(("entry", "playbook"), [("join", "site"), ("renew", "renew_certificates")])
def test_an_entry_point_that_needs_an_earlier_one_says_so(plays: Rehearsal, entry: str, playbook: str) -> None:
    role = {"name": "quorum.kubeadm.kube_control_plane", "tasks_from": entry}
    given = {"seed": "cp2", "seed_address": "10.0.0.22", "kubeconfig": "/none", "api_urls": [], "ca_pem": "CA"}
    variables = {f"kube_control_plane_{name}": value for name, value in given.items()}
    assert run(plays, vars=variables, tasks=[{"ansible.builtin.import_role": role}]) != 0
    assert f"The {entry} entry point cannot be used alone" in said(plays)
    assert f"ansible-playbook quorum.kubeadm.{playbook}" in said(plays)
    assert plays.order() == []


def test_a_standalone_role_validates_shared_variables(plays: Rehearsal) -> None:
    assert run(plays, "-e", "kube_source=usb", roles=["quorum.kubeadm.kube_host"]) != 0
    assert "value of kube_source must be one of" in said(plays)
    assert not plays.calls
    assert run(plays, roles=["quorum.kubeadm.kube_host"]) == 0, plays.output
    assert plays.of("host_config")


def test_the_manuals_play_installs_containerd(plays: Rehearsal) -> None:
    (block,) = re.findall(r"```yaml\n(.*?)```", render_roles(), re.DOTALL)
    (play,) = yaml.safe_load(block)
    plays.variables = {}
    assert run(plays, **play | {"hosts": "w1", "become": False}) == 0, plays.output
    for module in ("release_files", "release_packages", "bundle_files", "host_config"):
        assert plays.of(module), module


def test_options_are_checked_for_every_host(plays: Rehearsal) -> None:
    (plays.folder / "host_vars").mkdir()
    (plays.folder / "host_vars" / "w2.yml").write_text("drain_seconds: \"{{ '5' ~ 'm' }}\"\n")
    # The second value cannot be rendered yet, because the play has loaded no role defaults.
    plays.variables = {"upgrade_drain_policy": "wait", "kube_verify_image": "{{ kube_image_repository }}/agnhost"}
    task = {"quorum.kubeadm.playbook_options": {"playbook": "upgrade"}, "run_once": True}
    words = ("-e", "verify_output=yaml", "-e", "drain_policy=force")
    assert run(plays, *words, hosts="kube_control_plane:kube_node", vars={"upgrade_batch": "x"}, tasks=[task]) != 0
    for text in (
        "verify_output is 'yaml'",
        "upgrade_batch is 'x'",
        "drain_seconds is '5m' on w2",
        "`upgrade_drain_policy` is now called `drain_policy`",
        "Both drain_policy and its old name upgrade_drain_policy are set",
    ):
        assert text in said(plays)
    assert "kube_verify_image" not in plays.output


def test_a_standalone_role_refuses_a_numeric_mode_before_any_change(plays: Rehearsal) -> None:
    files = [{"path": "/etc/a.key", "content": "x", "mode": 0o400}]
    assert run(plays, vars={"kube_host_files": files}, roles=["quorum.kubeadm.kube_host"]) != 0
    assert 'Write mode: "0400"' in said(plays)
    assert not plays.calls


def test_a_playbook_refuses_a_value_that_yaml_has_changed(plays: Rehearsal) -> None:
    (plays.folder / "host_vars").mkdir()
    (plays.folder / "host_vars" / "w2.yml").write_text("kubelet_stable_seconds: 010\n")
    assert plays.play("site") != 0
    assert "kubelet_stable_seconds is 010, which is read as 8" in said(plays)
    assert not plays.calls
