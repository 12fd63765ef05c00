# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advice that can lose data is printed only under its condition, and every place that gives it has been reviewed."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import RecoverRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import plan_recovery
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreHost, RestoreRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import host_problems
from tests.unit.plugins.module_utils.restore.test_recover_plan import NOW, away, blank
from tests.unit.plugins.module_utils.site.test_site_findings import lost
from tests.unit.preflight_world import FOREIGN_CA, PLANES, VIP, WORKERS, World, existing
from tests.unit.removal_world import Removal

ROOT = Path(__file__).resolve().parents[2]
REVIEWED = Path(__file__).with_name("destructive_advice.yml")
PLAYBOOKS = "restore_etcd|restore_cluster|recover_quorum|reset"
# Each group is the name of what is advised.
IN_PYTHON = re.compile(
    rf'Playbook\(\s*"({PLAYBOOKS})"|Rerun\((snapshot)=|\b(reset)_step\(|tool\.(reset)\b|Shell\(f?"kubeadm (reset)'
    r'|"[^"\n]*(?:\b([Rr]estore) a (?:snapshot|backup)|a (restore) is (?:required|needed))'
)
IN_YAML = re.compile(rf"(?:(?:[{{,]|-) ?playbook: |ansible-playbook quorum\.kubeadm\.)({PLAYBOOKS})\b")
IN_RUNBOOK = re.compile(rf"`({PLAYBOOKS})\b")


def advised(pattern: re.Pattern[str], text: str) -> set[str]:
    return {match[match.lastindex or 0].lower() for match in pattern.finditer(text)}


def definitions(source: str) -> Iterator[tuple[str, str]]:
    """The name and the code of each function, method and constant."""
    lines = source.splitlines()
    for statement in ast.parse(source).body:
        for node in statement.body if isinstance(statement, ast.ClassDef) else [statement]:
            code = "\n".join(lines[node.lineno - 1 : node.end_lineno])
            if isinstance(node, ast.FunctionDef):
                yield node.name, code
            elif isinstance(node, (ast.Assign, ast.AnnAssign)):
                yield re.split(r"[ :]", code.strip())[0], code


def advice_in(source: str, imported: Mapping[str, set[str]]) -> dict[str, set[str]]:
    """A constant has no condition, so its advice belongs to the definitions that use it."""
    codes = [(name, code) for name, code in definitions(source) if name not in ("DOCUMENTATION", "EXAMPLES", "RETURN")]
    constants = {**imported, **{name: advised(IN_PYTHON, code) for name, code in codes if name.isupper()}}
    places: dict[str, set[str]] = {}
    for name, code in codes:
        words = set(re.findall(r"\w+", code))
        if found := advised(IN_PYTHON, code).union(*(constants[word] for word in words & constants.keys())):
            places.setdefault(name, set()).update(found)
    return places


def python_advice(sources: Mapping[Path, str]) -> dict[Path, dict[str, set[str]]]:
    advice = {path: advice_in(source, {}) for path, source in sources.items() if IN_PYTHON.search(source)}
    constants = [(path.stem, name, found) for path in advice for name, found in advice[path].items() if name.isupper()]
    for path, source in sources.items():
        imported = {
            name: found
            for module, name, found in constants
            if name in source and re.search(rf"\.{module} import (?:\([^)]*|.*)\b{name}\b", source)
        }
        if imported:
            advice[path] = advice_in(source, imported)
    return advice


def all_advice() -> Iterator[str]:
    for path, places in python_advice({path: path.read_text() for path in ROOT.glob("plugins/**/*.py")}).items():
        for name, found in places.items():
            yield f"{path.relative_to(ROOT / 'plugins')} {name} ({', '.join(sorted(found))})"
    others = [(IN_YAML, path) for folder in ("playbooks", "roles") for path in ROOT.glob(f"{folder}/**/*.yml")]
    for pattern, path in (*others, (IN_RUNBOOK, ROOT / "docs/alerts.md")):
        # Comments and specifications show how to call a playbook, and recommend nothing.
        text = "" if path.name.endswith(".meta.yml") else re.sub(r"(?m)^\s*#.*", "", path.read_text())
        if found := advised(pattern, text):
            yield f"{path.relative_to(ROOT)} ({', '.join(sorted(found))})"


def test_every_rollback_and_reset_is_listed_with_its_condition() -> None:
    reviewed, found = yaml.safe_load(REVIEWED.read_text()), set(all_advice())
    unlisted = sorted(place for place in found if not reviewed.get(place))
    assert not unlisted, f"Answer the questions in {REVIEWED.name}, and list these there:\n" + "\n".join(unlisted)
    assert not sorted(reviewed.keys() - found), f"Remove these from {REVIEWED.name}"


def test_the_search_finds_each_form_of_advice() -> None:
    source = """
WIPE = Playbook(
    "reset", nodes="all")
def by_constant(): return NextStep("Run ", WIPE)
def by_helper(): return reset_step("w1")
def harmless(): return Playbook("verify")
class Check:
    def in_words(self): return "Otherwise restore a backup"
"""
    wipes = {name: {"reset"} for name in ("WIPE", "by_constant", "by_helper")}
    advice = python_advice({Path("a.py"): source, Path("b.py"): "from .a import WIPE\ndef by_import(): return WIPE"})
    assert advice == {Path("a.py"): {**wipes, "in_words": {"restore"}}, Path("b.py"): {"by_import": {"reset"}}}
    assert advised(IN_YAML, 'next: ["Run ", {playbook: restore_etcd}]\nstart_playbook: reset') == {"restore_etcd"}


def ways(step: str) -> list[str]:
    """The first playbook of each alternative, or "" if it has none."""
    return [next((one.name for one in way if isinstance(one, Playbook)), "") for way in alternatives_of(step)]


def ways_for(findings: Iterable[Finding], words: str) -> list[str]:
    (finding,) = (finding for finding in findings if words in finding.found)
    return ways(finding.next_step)


def without_api(status: int | None = None) -> World:
    world = existing()
    world.answers(*(world.hosts[name]["ansible_host"] for name in PLANES), VIP, status=status)
    return world


def site_offers(world: World) -> list[str]:
    return ways_for(world.ask().findings, "a cluster exists, but no API server responds")


def test_site_offers_no_restore_while_a_control_plane_is_left() -> None:
    assert site_offers(without_api()) == ["", "recover_quorum", "reset"]
    assert site_offers(World().running(*WORKERS, vip=False)) == ["", "restore_cluster", "reset"]


def test_site_offers_nothing_destructive_while_etcd_has_quorum() -> None:
    assert site_offers(without_api(500).etcd_runs(*PLANES)) == ["", "verify"]


def test_site_offers_no_restore_or_reset_for_control_planes_that_it_cannot_read() -> None:
    world = without_api()
    world.unreachable("cp1", "cp2")
    assert site_offers(world) == ["", "recover_quorum"]
    world.unreachable("cp3")
    assert site_offers(world) == [""]


def test_a_restore_prefers_the_data_that_is_left() -> None:
    world = lost()
    world.kubernetes("cp3")["admin_conf"] = True
    assert ways_for(world.ask().findings, "not a fresh machine") == ["reset"]
    world.node_of("cp3")
    assert ways_for(world.ask().findings, "not a fresh machine") == ["recover_quorum", "restore_etcd", "reset"]
    assert ways_for(world.running("cp3").ask().findings, "not a fresh machine") == ["site", "restore_etcd"]


def test_a_node_of_another_cluster_is_not_reset_first() -> None:
    world = existing()
    world.node_of("w1", FOREIGN_CA)
    assert ways(world.only_finding("foreign-ca").next_step) == ["", "reset"]


@pytest.mark.parametrize(("was_worker", "words"), [(False, "kube-apiserver.yaml back"), (True, "back to kube_node")])
def test_a_node_without_an_api_server_is_not_replaced_first(was_worker: bool, words: str) -> None:
    world = existing()
    world.kubernetes("cp3").update(manifests={}, **({"admin_conf": False, "etcd_data": "absent"} if was_worker else {}))
    world.answers("10.0.0.23", status=None)
    step = world.only_finding("half-joined").next_step
    assert ways(step) == ["", "replace_node"]
    assert words in step


def test_a_reset_is_offered_only_for_removing_every_control_plane() -> None:
    words = "no API server responds except"
    assert ways_for(Removal(planes=("cp1",)).ask("cp1").findings, words) == ["add_nodes", "reset"]
    assert ways_for(Removal(silent={"cp1", "cp2"}).ask("cp3").findings, words) == ["", "add_nodes"]


def test_a_removal_offers_no_recovery_while_etcd_has_quorum() -> None:
    words = "etcd does not respond on any remaining machine"
    assert ways_for(Removal(away={"cp1", "cp2"}).ask("cp3").findings, words) == [""]
    assert ways_for(Removal(sick={"cp1", "cp2", "cp3"}).ask("cp3").findings, words) == ["", "recover_quorum"]


@pytest.mark.parametrize(("given_up", "is_offered"), [((), False), (("cp2",), False), (("cp2", "cp3"), True)])
def test_a_snapshot_is_offered_only_if_no_host_can_have_data(given_up: tuple[str, ...], is_offered: bool) -> None:
    hosts = (blank("cp1"), away("cp2"), away("cp3"))
    recovery = plan_recovery(hosts, RecoverRequest(lost=given_up), NOW).refusals
    restore = host_problems([RestoreHost(**vars(host)) for host in hosts], RestoreRequest("s.db", lost=given_up))
    for refusals in (recovery, restore):
        assert refusals
        assert any("snapshot=PATH" in refusal for refusal in refusals) is is_offered
