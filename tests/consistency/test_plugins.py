"""Plugins are documented where Ansible expects and are tested, and the pure core does not depend on Ansible."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import yaml

from docs.reference.source import public
from tests.consistency.repo import MODULES, ROOT, ROUTED, STEPS, load, tasks
from tests.consistency.rules import rule

HEADER = (
    "# Copyright: quorum.kubeadm contributors\n"
    "# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)\n"
    "# SPDX-License-Identifier: GPL-3.0-or-later\n"
)
PYTHON = sorted((ROOT / "plugins").rglob("*.py"))
# Only these edge files do I/O. Every other module_utils file belongs to the pure core, which only makes decisions.
EDGE = {
    "adoption/containerd_host",
    "adoption/layout",
    "adoption/record",
    "adoption/service_files",
    "backup/create",
    "backup/destinations",
    "backup/peers",
    "backup/pki",
    "backup/run",
    "certificates/host",
    "certificates/private_copy",
    "certificates/read",
    "certificates/timer_host",
    "common/http_client",
    "common/memory_file",
    "drills/channel",
    "drills/host",
    "drills/probe_process",
    "encryption/host",
    "etcd/client",
    "etcd/service",
    "firewall/host",
    "host/atomic_write",
    "host/container_cgroups",
    "host/disk_latency",
    "host/file_cache",
    "host/files",
    "host/health_probes",
    "host/host",
    "host/key_pairs",
    "host/kubelet_validation",
    "host/live_settings",
    "host/lock",
    "host/network_probes",
    "host/port_probe",
    "kube/https",
    "kube/kubeconfig",
    "kubeadm/host",
    "kubeadm/kubelet",
    "kubeadm/staging",
    "os_release/debian_trial",
    "os_release/debian_upgrade",
    "kubeadm/static_pod_host",
    "load_balancer/haproxy_socket",
    "load_balancer/in_service",
    "load_balancer/reachability",
    "monitoring/client_certificate",
    "move/host",
    "reconcile/host",
    "reset/run",
    "restore/data_dir",
    "restore/host",
    "ca_rotation/files",
    "ca_rotation/probes",
    "ca_rotation/usage",
    "run_lock/host_lock_file",
    "snapshot/compressibility",
    "snapshot/directory",
    "snapshot/isolated_etcd",
    "snapshot/stream",
    "software/binaries",
    "software/bundle_archive",
    "software/bundle_files",
    "software/bundle_receive",
    "software/fetch",
    "software/http_fetch",
    "software/image_layers",
    "software/release_fetch",
    "support/host_files",
    "upgrade/host",
    "verify/web_request",
    "endpoint/host",
    "adoption/balancer_files",
    "adoption/balancer_switch",
    "host/unprivileged",
}
CORE = sorted(
    path
    for path in (ROOT / "plugins" / "module_utils").rglob("*.py")
    if str(path.relative_to(ROOT / "plugins" / "module_utils"))[:-3] not in EDGE
)
IMPURE = {"ansible", "subprocess", "socket", "http", "shutil", "tempfile", "requests", "kubernetes"}


def constants(path: Path) -> dict[str, str]:
    """The module-level string constants of a Python file."""
    found = {}
    for node in ast.parse(path.read_text()).body:
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str):
            found.update({target.id: node.value.value for target in node.targets if isinstance(target, ast.Name)})
    return found


@rule(MODULES)
def test_module_is_documented(module: str) -> None:
    path = ROOT / "plugins" / "modules" / f"{module}.py"
    parts = constants(path)
    documentation = yaml.safe_load(parts["DOCUMENTATION"])
    assert documentation["module"] == module
    assert documentation["short_description"]
    assert documentation["author"]
    # The fragment declares check mode support, and the module's own tests verify it.
    assert "quorum.kubeadm.attributes" in documentation["extends_documentation_fragment"]
    called = [f"quorum.kubeadm.{name}" for name in (ROUTED if module == "run_module" else [module])]
    examples = yaml.safe_load(parts["EXAMPLES"])
    assert any(name in task for task in examples for name in called), "an example that uses the module"
    assert yaml.safe_load(parts["RETURN"]), "RETURN says what comes back"
    # An action plugin's documentation lives in a module file that never runs.
    action = ROOT / "plugins" / "action" / f"{module}.py"
    assert action.exists() or module in ROUTED or "supports_check_mode" in path.read_text()


@rule(MODULES)
def test_module_has_a_test_file(module: str) -> None:
    found = [path for path in (ROOT / "tests").rglob("test_*.py") if module in path.stem]
    assert found, f"no test file is named after {module}"


def test_new_controller_code_is_a_step() -> None:
    """A module that never calls exit_json only documents an action plugin."""
    pages = {name for name in MODULES if "exit_json" not in (ROOT / "plugins" / "modules" / f"{name}.py").read_text()}
    new = pages.difference(load(ROOT / "tests" / "released" / "names.yml")["modules"], public("modules"))
    assert not new, "write plugins/plugin_utils/steps/TOPIC/NAME.py instead of a plugin"


def test_tasks_call_steps_through_the_step_action() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/**/*.yml")]
    all_tasks = [task for path in files if isinstance(load(path), list) for task in tasks(path)]
    called = {task["quorum.kubeadm.step"]["name"] for task in all_tasks if "quorum.kubeadm.step" in task}
    assert called
    # phases/plan.yml gets the name from the playbook that imports it.
    assert called - {"{{ plan_step }}"} <= set(STEPS)
    assert not {key for task in all_tasks for key in task} & {f"quorum.kubeadm.{name}" for name in STEPS}


@rule(PYTHON)
def test_python_file_has_the_license_header(path: Path) -> None:
    text = path.read_text()
    assert text.removeprefix("#!/usr/bin/python\n").startswith(HEADER)


@rule(CORE)
def test_pure_core_does_no_io(path: Path) -> None:
    name = path.stem
    for node in ast.walk(ast.parse(path.read_text())):
        names: list[str] = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and not node.level:
            names = [node.module or ""]
        for imported in names:
            assert imported.split(".")[0] not in IMPURE, f"{name} imports {imported}"
            assert imported != "urllib.request", f"{name} imports {imported}"
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
            assert node.func.id not in {"open", "print", "input"}, f"{name} calls {node.func.id}"


def test_a_class_name_is_used_once() -> None:
    """A unique name identifies the class, even in a traceback. Ansible dictates the class names of some plugins."""
    ansible = {"ActionModule", "CallbackModule", "FilterModule", "LookupModule", "ModuleDocFragment", "Step"}
    found: dict[str, list[str]] = {}
    for path in PYTHON:
        for node in ast.parse(path.read_text()).body:
            if isinstance(node, ast.ClassDef) and node.name not in ansible:
                found.setdefault(node.name, []).append(str(path.relative_to(ROOT)))
    assert not {name: paths for name, paths in found.items() if len(paths) > 1}


def test_the_legacy_steps_are_those_that_no_task_names() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/**/*.yml")]
    named = {name for path in files for name in re.findall(r"\b(?:name|plan_step): (\w+)\b", path.read_text())}
    legacy = {path.stem for path in (ROOT / "plugins/plugin_utils/steps/legacy").glob("*.py")}
    assert set(STEPS) - named == legacy
