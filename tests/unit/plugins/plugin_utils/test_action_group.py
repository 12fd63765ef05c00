# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""module_defaults for group/quorum.kubeadm.api apply to every API module, wherever it runs."""

from __future__ import annotations

import json
from importlib import import_module
from pathlib import Path

import pytest
import yaml

from tests.ansible_run import run_tasks
from tests.consistency.repo import MODULES, ROOT
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import World

PLUGINS = "ansible_collections.quorum.kubeadm.plugins"
GROUP = yaml.safe_load((ROOT / "meta" / "runtime.yml").read_text())["action_groups"]["api"]
# These take the same two options but work without them, so a default would change what they do.
OUTSIDE = {"run_lock", "support_info"}


def test_the_group_is_the_modules_that_take_a_kubeconfig_and_endpoints() -> None:
    specs = {name: getattr(import_module(f"{PLUGINS}.modules.{name}"), "SPEC", {}) for name in MODULES}
    assert set(GROUP) == {name for name, spec in specs.items() if {"kubeconfig", "endpoints"} <= set(spec)} - OUTSIDE


def test_members_document_the_group() -> None:
    pages = {name: import_module(f"{PLUGINS}.modules.{name}").DOCUMENTATION for name in MODULES}
    marks = ("quorum.kubeadm.kube_api", "group/quorum.kubeadm.api")
    assert set(GROUP) == {name for name, page in pages.items() if any(mark in page for mark in marks)}


@pytest.mark.slow
@pytest.mark.parametrize("host", ["localhost", "far"])
def test_defaults_reach_the_module_and_the_task_overrides_them(tmp_path: Path, host: str) -> None:
    shared, own = str(tmp_path / "shared.conf"), str(tmp_path / "own.conf")
    tasks = [
        {"quorum.kubeadm.cluster_info": {}},
        {"quorum.kubeadm.cluster_info": {"kubeconfig": own}},
        {"quorum.kubeadm.certificate_key": {"state": "absent"}},
        {"quorum.kubeadm.certificate_key": {"state": "absent", "controller_step": {"name": "delete"}}},
    ]
    defaults = {"group/quorum.kubeadm.api": {"kubeconfig": shared, "endpoints": ["https://127.0.0.1:6443"]}}
    run = run_tasks(tmp_path, host, tasks, module_defaults=defaults)
    # Neither file exists, so each error names the kubeconfig that the module was given.
    assert [result["error"]["where"] for result in run.results[:3]] == [shared, own, shared]
    assert "`controller_step` is internal" in run.results[3]["msg"]
    assert (shared in run.sent) == (host == "far")


@pytest.mark.slow
def test_defaults_reach_the_doubles_of_a_rehearsal(tmp_path: Path) -> None:
    plays = Rehearsal(tmp_path, World())
    defaults = {"kubeconfig": "/shared.conf", "endpoints": ["https://192.0.2.1:6443"]}
    play = {
        "hosts": "localhost",
        "module_defaults": {"group/quorum.kubeadm.api": defaults},
        "tasks": [{f"quorum.kubeadm.{name}": {}} for name in ("kube_node", "run_lock")],
    }
    (plays.own_collection() / "playbooks/grouped.yml").write_text(json.dumps([play]))
    assert plays.play("grouped") == 0, plays.output
    assert [call.arguments for call in plays.calls] == [defaults, {}]
