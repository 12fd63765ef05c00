"""Plugins wait through common/polling.py, so that every wait treats its deadline the same way."""

from __future__ import annotations

import ast

import pytest

from tests.consistency.repo import ROOT

HELPER = "module_utils/common/polling.py"
# Functions that sleep in a loop, with the reason why the helper does not fit.
OWN_PACE = {
    "module_utils/drills/failure.py:_wait_until_dead": "it kills processes until they stay down",
    "module_utils/endpoint/balancer.py:watch_clients": "it takes a fixed number of samples",
    "module_utils/etcd/maintenance.py:_run_step": "a successful call is confirmed at once, even after the deadline",
    "module_utils/etcd/member_join.py:promote": "a successful call is confirmed at once, even after the deadline",
    "module_utils/kube/client.py:raw": "it never starts a pause that would end after its timeout",
    "module_utils/kube/eviction.py:run": "each pod has a separate deadline, and progress resets the pause",
    "module_utils/kubeadm/eviction_guard_main.py:main": "it is the main loop of a daemon",
}


def sleeping_loops(source: str) -> set[str]:
    """The functions with a loop that calls something named `sleep`."""
    names = set()
    for function in ast.walk(ast.parse(source)):
        if not isinstance(function, ast.FunctionDef):
            continue
        loops = [node for node in ast.walk(function) if isinstance(node, (ast.For, ast.While))]
        calls = [node for loop in loops for node in ast.walk(loop) if isinstance(node, ast.Call)]
        if any(ast.unparse(call.func).rstrip(")").endswith("sleep") for call in calls):
            names.add(function.name)
    return names


@pytest.mark.parametrize(
    ("body", "is_found"),
    [
        ("while down(): time.sleep(1)", True),
        ("for _try in range(3): self._sleep(1)", True),
        ("while down(): (sleep or time.sleep)(1)", True),
        ("for _attempt in attempts_with_pauses([1], sleep): check()", False),
        ("time.sleep(1)", False),
    ],
)
def test_a_sleeping_loop_is_recognized(body: str, is_found: bool) -> None:
    assert bool(sleeping_loops(f"def wait():\n    {body}")) == is_found


def test_no_plugin_has_its_own_polling_loop() -> None:
    loops = set()
    for path in (ROOT / "plugins").rglob("*.py"):
        file, source = path.relative_to(ROOT / "plugins").as_posix(), path.read_text()
        if file != HELPER and "sleep" in source:
            loops |= {f"{file}:{function}" for function in sleeping_loops(source)}
    assert not loops - set(OWN_PACE), f"Use wait, retry or attempts from {HELPER}"
    assert not set(OWN_PACE) - loops, "Remove the exceptions that are no longer needed"
