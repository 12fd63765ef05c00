# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports that Ansible's main process makes on behalf of its workers.

Ansible forks a worker for every task and host, and a worker compiles whatever is not imported yet. Only the action
plugin that a task names is imported before the fork. Every playbook starts with a step, so that action calls `preload`.
Whatever is not listed here still works, and only pays for its own imports.
"""

from __future__ import annotations

import atexit
import gc
import os
from importlib import import_module

from ansible.plugins.loader import lookup_loader

from ansible_collections.quorum.kubeadm.plugins.module_utils.fast_imports import GC_ALLOCATIONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.file_digest import host_code_digest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.module_table import PLUGINS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_modules

# Several tasks of a run need these or their imports. What only one task needs costs the same in its worker.
FREQUENT = (
    "action.run_module",
    "module_utils.kube.cluster_info",
    "module_utils.kube.node",
    "module_utils.verify.causes",
    "module_utils.verify.checks",
    "plugin_utils.actions.in_process",
    "plugin_utils.actions.plan_action",
    "plugin_utils.actions.receipts",
    "plugin_utils.steps.common.api_route",
    "plugin_utils.steps.common.cluster_layout",
    "plugin_utils.steps.common.playbook_options",
)
LOOKUPS = (
    "ansible.builtin.file",
    "ansible.builtin.template",
    "quorum.kubeadm.api_kubeconfig",
    "quorum.kubeadm.kubeconfig_path",
    "quorum.kubeadm.option",
    "quorum.kubeadm.renamed",
)


def preload() -> None:
    # Workers inherit this. It saves a third of the time that Ansible takes to pack a module.
    gc.set_threshold(GC_ALLOCATIONS)
    for name in FREQUENT:
        import_module(f"{PLUGINS}.{name}")
    for name in LOOKUPS:
        lookup_loader.get(name, class_only=True)
    # This parses and caches the specifications of all roles and playbooks.
    import_module(f"{PLUGINS}.plugin_utils.site.role_arguments").known_names()
    host_code_digest()
    step_modules()
    # All of this stays in use, so no garbage collection needs to walk through it. At the exit, none is needed at all.
    gc.freeze()
    atexit.register(gc.freeze)
    # A collection in a worker would write to every object that the main process has made since, and so copy its pages.
    os.register_at_fork(after_in_child=gc.freeze)
