"""Run lock fencing: every module that makes changes is fenced, and every playbook that makes changes takes the lock."""

from __future__ import annotations

import importlib
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import module_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from tests.consistency.repo import MODULES, ROOT, ROUTED, entry_playbooks, imported_playbook, load, tasks
from tests.consistency.rules import rule

# These modules change nothing on any host, or implement the lock itself.
LOOKS = {
    "address_info",
    "addon_verify", "adopt_info", "ca_rotation_info", "certificate_info", "cluster_info", "cluster_verify",
    "component_files_info", "control_plane_info", "drift_info", "encryption_stored", "endpoint_check",
    "port_probe",
    "endpoint_info", "etcd_gate", "etcd_info", "host_profile_info", "kubeconfig", "machine_info", "machine_wait",
    "node_health_info", "node_info", "node_plan_info",
    "pod_network_info", "run_lock", "run_module", "snapshot_fetch", "step", "support_info",
    "system_objects_info", "thanos_bucket", "thanos_info", "web_request",
}  # fmt: skip
WITHOUT = {name for name in specs.public_playbooks() if specs.entry(name).get("without_run_lock")}
PHASES = ROOT / "playbooks" / "phases"
FIRST_PHASES = (PHASES / "plan.yml", PHASES / "plan_nodes.yml", PHASES / "site_prepare.yml")
PLAYBOOKS = [path for path in (*entry_playbooks(), *FIRST_PHASES) if path.stem not in WITHOUT]
TAKES = "tasks/cluster/take_run_lock.yml"
ACTIONS = ROOT / "plugins" / "action"


def action_class(module: str) -> Any:
    if module in ROUTED:
        return module_table.action_of(module)
    assert (ACTIONS / f"{module}.py").exists(), f"route {module} to run_module in meta/runtime.yml"
    return importlib.import_module(f"{module_table.PLUGINS}.action.{module}").ActionModule


@rule([module for module in MODULES if module not in LOOKS])
def test_what_changes_something_is_fenced(module: str) -> None:
    action = action_class(module)
    assert issubclass(action, FencedAction)
    assert action.CHANGES


def test_the_table_has_every_module_that_shares_the_action_once() -> None:
    """A missing module has no action and so no fence. A module with its own action file is checked by that alone."""
    kinds = (module_table.READS, module_table.CHANGES, module_table.API, module_table.RECEIPTS)
    listed = sorted(module for kind in kinds for module in kind)
    assert listed == ROUTED
    assert sorted([*ROUTED, *(path.stem for path in ACTIONS.glob("*.py"))]) == MODULES


@rule(PLAYBOOKS)
def test_what_changes_a_cluster_takes_the_lock_first(path: Path) -> None:
    if path.stem in ("adopt", "startup"):
        # They can take the lock only once the endpoint is known or the machines are up. Until then, nothing changes.
        names = [next((key for key in task if "." in key), "") for task in tasks(path)]
        steps = [task.get("ansible.builtin.import_tasks") for task in tasks(path)]
        before = {name.rpartition(".")[2] for name in names[: steps.index(TAKES)] if name.startswith("quorum.")}
        assert before <= LOOKS
        return
    imports = (imported_playbook(path, play) for play in load(path))
    imported = next(other for other in imports if other not in (PHASES / "start.yml", PHASES / "layout.yml"))
    if imported:
        assert imported in PLAYBOOKS, "the first play is another's, which takes it"
        return
    first = next(tasks(path))
    named = first["ansible.builtin.import_tasks"]
    (inner, *_others) = tasks(path.parent / named)
    assert named.endswith(TAKES) or inner.get("ansible.builtin.import_tasks") == "../cluster/take_run_lock.yml"


def test_the_lock_is_one_task_of_the_run() -> None:
    route, task = tasks(ROOT / "playbooks" / TAKES)
    assert route["ansible.builtin.import_tasks"] == "api_route.yml", "which changes nothing"
    assert task["run_once"]
    assert "quorum.kubeadm.run_lock" in task
