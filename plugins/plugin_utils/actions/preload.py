# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports that Ansible's main process makes on behalf of its workers.

Ansible forks a worker for every task and host, and a worker compiles whatever is not imported yet. Only the action
plugin that a task names is imported before the fork. Every playbook starts with a step, so that action calls `preload`.
Whatever is not listed here still works, and only pays for its own imports.
"""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

from ansible.plugins.loader import lookup_loader

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.module_table import PLUGINS

# Every run of site needs these, or they run once for every host. Their imports cover most of the other steps' too.
FREQUENT = (
    "action.run_module",
    "modules.cluster_info",
    "modules.cluster_verify",
    "modules.kube_node",
    "plugin_utils.actions.in_process",
    "plugin_utils.actions.plan_action",
    "plugin_utils.actions.receipts",
    "plugin_utils.steps.api_route",
    "plugin_utils.steps.playbook_options",
    "plugin_utils.steps.site_plan",
    "plugin_utils.steps.verify_report",
)
BUILTIN_LOOKUPS = ("ansible.builtin.file", "ansible.builtin.template")
LOOKUP_DIRECTORY = Path(__file__).resolve().parents[2] / "lookup"


def preload() -> None:
    for name in FREQUENT:
        import_module(f"{PLUGINS}.{name}")
    lookups = [f"quorum.kubeadm.{path.stem}" for path in LOOKUP_DIRECTORY.glob("*.py")]
    for name in (*BUILTIN_LOOKUPS, *lookups):
        lookup_loader.get(name, class_only=True)
