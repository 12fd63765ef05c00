# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scripts and inventory variables of machines with burdens."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
import yaml

from lab import cli, delivered, inventory, publishing, settings
from lab.errors import LabError


@pytest.fixture
def scripts(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, str]]:
    """The scripts by node."""
    ran: list[tuple[str, str]] = []
    monkeypatch.setattr(delivered, "inside", lambda _settings, node, script, **_more: ran.append((node, script)))
    return ran


def test_burdens_are_put_on_and_taken_off(scripts: list[tuple[str, str]]) -> None:
    lab = settings.load({})
    delivered.put(lab, ["cp1", "w1"], ["local-resolver"])
    delivered.take(lab, ["cp1"], ["local-resolver"])
    assert sorted(node for node, _script in scripts) == ["cp1", "cp1", "w1"]
    assert "nameserver 127.0.0.1" in scripts[0][1]
    assert scripts[-1][1].endswith(delivered.BURDENS["local-resolver"].undo)
    with pytest.raises(LabError, match="no burden heavy"):
        delivered.put(lab, ["cp1"], ["heavy"])


@pytest.mark.parametrize("burden", delivered.BURDENS)
def test_a_burden_is_a_script_that_a_shell_can_read(burden: str) -> None:
    for script in (delivered.BURDENS[burden].script, delivered.BURDENS[burden].undo):
        assert not subprocess.run(["sh", "-n"], input=script, text=True, check=False).returncode


@pytest.fixture
def upstream(tmp_path: Path) -> publishing.MockUpstream:
    (tmp_path / "tls").mkdir()
    (tmp_path / "tls" / "public-ca.pem").write_text("-----BEGIN CERTIFICATE-----\nSERIAL\n-----END CERTIFICATE-----\n")
    (tmp_path / "fingerprint").write_text("ABCD\n")
    (tmp_path / "checksums.json").write_text('{"https://dl.k8s.io/kubeadm": "12"}')
    return publishing.MockUpstream(settings.load({}), tmp_path)


def test_nodes_get_the_user_and_the_certificate_without_stdin(
    upstream: publishing.MockUpstream, scripts: list[tuple[str, str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Commands on a VM have no stdin."""
    monkeypatch.setattr(publishing, "inside", vars(delivered)["inside"])
    delivered.use_upstream(upstream, ["w1"], "other")
    (_, user), (_, known) = scripts
    assert "deploy:other" in user
    assert "-----\nSERIAL\n-----" in known
    assert not subprocess.run(["sh", "-n"], input=user + known, text=True, check=False).returncode


def test_the_variables_for_upstream_survive_the_inventory_format(upstream: publishing.MockUpstream) -> None:
    lab, more = upstream.settings, delivered.upstream_variables(upstream)
    content = yaml.safe_load(inventory.render(inventory.inventory(lab, [lab.node("w1")], Path("/key"), more)))
    assert content["all"]["children"]["kube_node"]["hosts"]["w1"].items() >= more.items()


def test_the_machines_variables_beat_those_of_the_labs_group_files() -> None:
    """Host variables take precedence. Variables of the group `all` in the same file would not."""
    lab = settings.load({"XDG_CACHE_HOME": "/cache"})
    more = {"ansible_user": delivered.USER, "ansible_become": True}
    content = yaml.safe_load(inventory.render(inventory.inventory(lab, [lab.node("cp1")], Path("/key"), more)))
    machine = content["all"]["children"]["kube_control_plane"]["hosts"]["cp1"]
    assert machine["ansible_become"] is True
    assert machine["ansible_host"] == "10.199.0.21"


@pytest.mark.parametrize(("words", "machines"), [([], ""), (["--machines", "delivered"], "delivered")])
def test_machines_are_prepared_unless_others_are_wanted(
    monkeypatch: pytest.MonkeyPatch, words: list[str], machines: str
) -> None:
    started: list[str] = []
    monkeypatch.setattr(cli.nodes, "up", lambda lab, *_: started.append(lab.machines))
    assert cli.main(["up", *words]) == 0
    assert started == [machines]
