# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube_timeout_factor: which timeouts it extends, and that its default changes nothing."""

from __future__ import annotations

import os
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import timeouts
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_timeouts import ENVIRONMENT
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.modules import kube_node
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from tests.consistency.test_fence import action_class
from tests.unit.plugins.plugin_utils.test_in_process import FakeConnection, ModuleTask

ROOT = Path(__file__).parents[4]
PLUGINS = "ansible_collections.quorum.kubeadm.plugins"
JOIN = {"kind": "JoinConfiguration"}


@pytest.mark.parametrize("value", [0, -1, 101, 1.5, "", "slow", None, True, [2]])
def test_an_invalid_factor_is_refused(value: object) -> None:
    with pytest.raises(InputError, match="kube_timeout_factor must be an integer from 1 to 100"):
        timeouts.parse_factor(value)


@pytest.mark.parametrize("module", timeouts.WAITS)
def test_the_default_factor_changes_no_argument(module: str) -> None:
    assert timeouts.scaled_arguments(module, {"config": [JOIN]}, 1) == {"config": [JOIN]}


@pytest.mark.parametrize("module", timeouts.WAITS)
def test_the_table_has_the_defaults_of_modules_whose_action_applies_it(module: str) -> None:
    page = yaml.safe_load(import_module(f"{PLUGINS}.modules.{module}").DOCUMENTATION)
    documented = {}
    for name in page.get("extends_documentation_fragment", []):
        file, _, section = name.removeprefix("quorum.kubeadm.").partition(".")
        fragment = import_module(f"{PLUGINS}.doc_fragments.{file}").ModuleDocFragment
        documented |= yaml.safe_load(getattr(fragment, section.upper() or "DOCUMENTATION"))["options"]
    documented |= page.get("options", {})
    assert timeouts.WAITS[module] == {option: documented[option]["default"] for option in timeouts.WAITS[module]}
    assert issubclass(action_class(module), CollectionAction)


@pytest.mark.parametrize(
    ("given", "result"), [({}, 540), ({"timeout": "20"}, 60), ({"timeout": 0}, 0), ({"timeout": "soon"}, "soon")]
)
def test_defaults_and_configured_timeouts_are_multiplied(given: dict[str, Any], result: object) -> None:
    scaled = timeouts.scaled_arguments("node_settled", {**given, "stable_seconds": 15}, 3)
    assert scaled == {"timeout": result, "stable_seconds": 15}


def test_kubeadm_gets_longer_timeouts_only_in_documents_that_are_not_stored() -> None:
    cluster = {"kind": "ClusterConfiguration"}
    upgrade = {"kind": "UpgradeConfiguration", "timeouts": {"kubernetesAPICall": "4m0s"}}
    scaled = timeouts.scaled_arguments("kubeadm", {"config": [JOIN, cluster, upgrade]}, 5)
    assert scaled["config"][0]["timeouts"]["kubernetesAPICall"] == "300s"
    assert scaled["config"][1] == cluster
    assert scaled["config"][2]["timeouts"]["kubernetesAPICall"] == "1200s"
    assert scaled["timeout"] == 1500


@pytest.mark.parametrize(("factor", "code"), [("", 124), ("100", 0)])
def test_a_command_on_the_host_may_run_longer(monkeypatch: pytest.MonkeyPatch, factor: str, code: int) -> None:
    monkeypatch.setenv(ENVIRONMENT, factor)
    assert Host().run(["sleep", "1"], timeout=0.3).code == code


def test_the_probes_of_preflight_wait_longer() -> None:
    """An overloaded API server that missed this probe's timeout caused add_nodes to refuse a healthy cluster."""
    script = f"from {PLUGINS}.module_utils.host import network_probes as p; print(p.API_TIMEOUT, p.ETCD_TIMEOUT)"
    environment = {**os.environ, "PYTHONPATH": str(ROOT / ".build" / "collections"), ENVIRONMENT: "5"}
    done = subprocess.run([sys.executable, "-c", script], env=environment, capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["5.0", "10.0"]


def test_a_module_in_the_controller_process_gets_the_factor_once_per_attempt(monkeypatch: pytest.MonkeyPatch) -> None:
    waits: list[int] = []
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_a, **_k: {})
    monkeypatch.setattr(kube_node, "call", lambda params, **_k: waits.append(params["wait_seconds"]) or {})
    kind = action_class("kube_node")
    action = kind.__new__(kind)
    action._task = ModuleTask({"kubeconfig": "/etc/x", "nodes": {}, "wait_seconds": 10}, False, None)
    action._task.environment = None
    action._connection = FakeConnection("local", None)
    for _attempt in range(2):
        action.run(task_vars={"kube_timeout_factor": 4})
    assert waits == [40, 40]


def play(folder: Path, task: dict[str, Any], factor: str) -> subprocess.CompletedProcess[str]:
    """Run one task with Ansible on this machine. The output has the module's command line and arguments."""
    (folder / "play.yml").write_text(yaml.safe_dump([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    command = [str(Path(sys.executable).parent / "ansible-playbook"), str(folder / "play.yml"), "-i", "localhost,"]
    command += [
        "-vvv",
        "-c",
        "local",
        "-e",
        f"ansible_python_interpreter={sys.executable} kube_timeout_factor={factor}",
    ]
    environment = {**os.environ, "ANSIBLE_INJECT_INVOCATION": "true", "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"}
    return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.slow
def test_ansible_passes_longer_timeouts_to_a_module_on_a_host(tmp_path: Path) -> None:
    task = {"quorum.kubeadm.kubeadm": {"action": "upgrade_node", "config": [JOIN]}, "check_mode": True}
    done = play(tmp_path, task, "2")
    assert done.returncode == 0, done.stdout
    for expected in ('"timeout": 600', '"tlsBootstrap": "600s"', f"{ENVIRONMENT}=2"):
        assert expected in done.stdout


@pytest.mark.slow
def test_the_first_task_of_every_playbook_refuses_an_invalid_factor(tmp_path: Path) -> None:
    done = play(tmp_path, {"quorum.kubeadm.cluster_layout": {"vip": "192.0.2.100"}}, "slow")
    assert done.returncode != 0
    assert "kube_timeout_factor must be an integer" in " ".join(done.stdout.split())
