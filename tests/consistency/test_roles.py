"""Roles document exactly the variables they accept, use only their own names, and refer to hosts rather than groups."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jinja2
import jinja2.meta
import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import ENTRY_POINTS
from tests.consistency.repo import (
    BLOCKS,
    ROLES,
    ROOT,
    SHARED,
    SHARED_DEFAULTS,
    defaults,
    defaults_file,
    load,
    options,
    playbook_files,
    specs,
    strings,
    task_files,
    tasks,
    where,
)
from tests.consistency.rules import rule

TASK_NAME = re.compile(r"(?:[a-z_]+ \| )?[A-Za-z][\w -]* \| [A-Z][^|]*[^.\s]")
# Names that Ansible itself provides.
MAGIC = {
    "inventory_hostname",
    "inventory_dir",
    "hostvars",
    "ansible_play_hosts",
    "lookup",
    "query",
    "undef",
    "omit",
    "role_path",
    "item",
    "now",
}
# These variables of the etcd role also tune a stacked etcd.
ETCD_TUNING = {
    "etcd_profile",
    "etcd_heartbeat_ms",
    "etcd_election_ms",
    "etcd_quota_mib",
    "etcd_max_request_kib",
    "etcd_compaction_mode",
    "etcd_compaction_retention",
}
WRITEBACK = "vm.dirty_background_bytes"
EXPRESSIONS = ("when", "failed_when", "changed_when", "until", "that")


@rule(ROLES)
def test_defaults_equal_the_argument_specs(role: str) -> None:
    documented = {name: option["default"] for name, option in options(role).items() if "default" in option}
    assert defaults(role) == documented


@rule(ROLES)
def test_an_option_is_required_or_has_a_default(role: str) -> None:
    neither = [n for n, option in options(role).items() if ("default" in option) == bool(option.get("required"))]
    assert not neither, "each option is required, or has a default, and never both"


@rule(ROLES)
def test_an_option_means_the_same_in_every_entry_point(role: str) -> None:
    known = {name: option for spec in specs(role).values() for name, option in (spec.get("options") or {}).items()}
    for entry, spec in specs(role).items():
        for name, option in (spec.get("options") or {}).items():
            assert option == known[name], f"{role}: {name} differs in {entry}"


@rule(ROLES)
def test_role_has_its_files(role: str) -> None:
    base = ROOT / "roles" / role
    for path in (
        defaults_file(role),
        *(base / name for name in ("README.md", "meta/argument_specs.yml", "meta/main.yml")),
    ):
        assert path.is_file(), f"{path} is missing"
    assert role in (base / "README.md").read_text()
    dependencies = [str(item.get("role", item)) for item in load(base / "meta" / "main.yml")["dependencies"]]
    assert dependencies == [f"quorum.kubeadm.{SHARED_DEFAULTS}"], "every role depends on the shared inputs' defaults"


def test_the_role_that_every_role_loads_costs_little() -> None:
    assert not options(SHARED_DEFAULTS), "Ansible would read them for each use of every role"
    assert "main" not in specs(SHARED_DEFAULTS), "Ansible would validate it for each use of every role"
    assert not [task for path in task_files(SHARED_DEFAULTS) for task in tasks(path)]


@rule(ROLES)
def test_every_entry_point_is_a_task_file_and_the_other_way_round(role: str) -> None:
    base = ROOT / "roles" / role / "tasks"
    files = {path.stem for path in base.glob("*.yml")}
    entries = set(specs(role))
    assert entries <= files, "an entry point without a task file"
    patterns = [re.sub(r"\\{\\{.*?\\}\\}", ".*", re.escape(name)) for name in included(role)]
    for name in files - entries - set(ENTRY_POINTS.get(role, {})):
        assert any(re.fullmatch(p, f"{name}.yml") for p in patterns), (
            f"{role}/tasks/{name}.yml: no entry point, not included"
        )


def included(role: str) -> Iterator[str]:
    for path in task_files(role):
        for task in tasks(path):
            for module in ("ansible.builtin.include_tasks", "ansible.builtin.import_tasks"):
                target = task.get(module)
                if target:
                    yield target["file"] if isinstance(target, dict) else target


@rule(ROLES)
def test_roles_know_hosts_not_groups(role: str) -> None:
    for path in task_files(role):
        for task in tasks(path):
            assert not {"run_once", "throttle", "delegate_facts"} & set(task), f"{where(path)}: {task}"
            # In a play with any_errors_fatal, ignore_unreachable works only together with ignore_errors.
            assert "ignore_errors" not in task or task.get("ignore_unreachable"), f"{where(path)}: {task}"
            for text in strings(task):
                assert not re.search(r"\bgroups\b|\bgroup_names\b", text), f"{where(path)}: {text}"


def all_task_files() -> list[Path]:
    plays = [*playbook_files("**/*.yml"), *(ROOT / "molecule").rglob("*.yml")]
    plays = [path for path in plays if isinstance(load(path), list)]
    return sorted([*(path for role in ROLES for path in task_files(role)), *plays])


@rule(all_task_files())
def test_task_names_and_forbidden_words(path: Path) -> None:
    for task in tasks(path):
        assert "set_fact" not in str(task.keys()), f"{where(path)}: derive with vars, or return it from a module"
        name = task.get("name")
        assert name, f"{where(path)}: a task without a name: {task}"
        if "handlers" not in path.parts:
            assert TASK_NAME.fullmatch(name), f"{where(path)}: {name!r} is not `component | Imperative sentence`"


@rule(ROLES)
def test_names_that_a_role_makes_carry_its_prefix(role: str) -> None:
    made = {*options(role), *defaults(role)}
    for path in (ROOT / "roles" / role / "vars").glob("*.yml"):
        # vars/Debian.yml and similar files are loaded into a single prefixed variable.
        made |= set(load(path) or {}) if path.stem.islower() else set()
    for path in task_files(role):
        for task in tasks(path):
            made |= set(task.get("vars") or {}) - set(inputs_of_included_role(task))
            made |= {name for name in (task.get("register"), loop_variable(task)) if name}
    prefix = SHARED_DEFAULTS if role == SHARED else role
    foreign = {name for name in made if not name.startswith((f"{prefix}_", f"__{prefix}_"))}
    assert not foreign, f"{role}: names without the role's prefix"


def inputs_of_included_role(task: dict[str, Any]) -> dict[str, Any]:
    """The options of the entry point that the task includes, if it includes one."""
    call = task.get("ansible.builtin.include_role")
    return specs(call["name"].rpartition(".")[2])[call["tasks_from"]].get("options", {}) if call else {}


def loop_variable(task: dict[str, Any]) -> str:
    if not {"loop", "with_items", "with_dict"} & set(task):
        return ""
    return str((task.get("loop_control") or {}).get("loop_var", "item"))


@rule(ROLES)
def test_names_that_a_role_reads_are_its_own_or_shared(role: str) -> None:
    # The shared variable kube_api_endpoint defaults to the control plane's endpoint.
    shared = {*options(SHARED), *(["kube_control_plane_endpoint"] if role == SHARED else [])}
    if role == "kube_control_plane":
        shared |= {*ETCD_TUNING, "etcd_ca_cert"}
    shared |= {"__kube_local_endpoint", "__kube_chosen_versions"}
    for path, text in expressions(role):
        for name in undeclared(text):
            own = name.startswith((f"{role}_", f"__{role}_", "ansible_"))
            assert own or name in shared | MAGIC, f"{where(path)} reads {name}, which is neither its own nor shared"


def expressions(role: str) -> Iterator[tuple[Path, str]]:
    """Every Jinja string in the role. Conditions are bare expressions, so they are wrapped in braces."""
    base = ROOT / "roles" / role
    for path in base.glob("templates/**/*.j2"):
        yield path, path.read_text()
    for path in [*base.glob("vars/*.yml"), defaults_file(role)]:
        yield from ((path, text) for text in strings(load(path) or {}))
    for path in task_files(role):
        for task in tasks(path):
            plain = {key: value for key, value in task.items() if key not in BLOCKS}
            yield from ((path, text) for text in strings(plain))
            conditions = [plain.get(key) for key in EXPRESSIONS]
            yield from ((path, "{{ " + text + " }}") for text in strings(conditions))


class AnyName(dict[str, Any]):
    """Ansible's filters and tests need not be loaded to see which variables an expression reads."""

    def get(self, key: str, default: Any = None) -> Any:
        return super().get(key, default or str)


def undeclared(text: str) -> set[str]:
    environment = jinja2.Environment(autoescape=False, extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"])
    environment.filters = AnyName(environment.filters)
    environment.tests = AnyName(environment.tests)
    return jinja2.meta.find_undeclared_variables(environment.parse(text))


def test_required_inputs_have_no_default_anywhere() -> None:
    required = {name for role in ROLES for name, option in options(role).items() if option.get("required")}
    given = {name for role in ROLES for name in defaults(role)}
    assert not required & given
    assert (defaults("kube")["kube_vip"], defaults("kube")["kube_local_proxy"]) == ("", False), (
        "a cluster's address is the user's to choose"
    )


@pytest.mark.parametrize(
    ("given", "ours"),
    [({}, "67108864"), ({"vm.dirty_background_ratio": "5"}, None), ({WRITEBACK: "1048576"}, "1048576")],
)
def test_the_kernel_is_told_one_limit_of_what_is_not_written_out(given: dict[str, str], ours: str | None) -> None:
    """Setting the bytes clears the ratio and vice versa, so setting both would report a change on every run."""
    made = load(ROOT / "roles" / "kube_host" / "vars" / "main.yml")
    expression = made["__kube_host_writeback"].removeprefix("{{ ").removesuffix(" }}")
    found = jinja2.Environment(autoescape=True).compile_expression(expression)(kube_host_sysctls=given)
    assert isinstance(found, dict)
    assert {**found, **given}.get(WRITEBACK) == ours
