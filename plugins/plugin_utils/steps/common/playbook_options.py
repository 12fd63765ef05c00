# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the controller and a playbook's options before anything else runs.

This file and its imports must load on ansible-core 2.14, so that the version check can report an old controller.

Fails if ansible-core is older than 2.19. Validates the options in `playbooks/NAME.meta.yml`, and those of imported
playbooks, for every host in the play. All invalid values are reported in one error. No variable is set or converted. A
missing required option is left to the playbook, whose error can show what to type for this cluster. Warns about
deprecated option names, and about settings next to a wrapper playbook, which Ansible does not apply to imported plays.
Refuses unquoted values whose meaning Ansible has changed. Use it with `run_once`.

Options:
    playbook: Name of a public playbook, such as `upgrade`.
    tags_only: Only warn if the tags of the run skip the playbook.

Results:
    playbook: The option of that name. The `option` lookup reads it from `__options`.
    passed: The options that are set in the `vars` of an import_playbook.
    ignored_files: For a playbook that can create a cluster, those settings by file. Its preflight reports them.
    error: The parts of the error message, under the keys `what`, `where`, `found` and `next`.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from ansible import context
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import ignored_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES, deprecate
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import selection, specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import version_line
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.converted_scalars import find_converted_scalars
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.given_options import (
    GivenOptions,
    by_name,
    check_values,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.ignored_variables import (
    dropped_settings,
    ignored_variable_folders,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.inventory_files import check_inventory_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.misread_values import check_misread_values
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import OptionVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.safety_switches import check_safety_switches
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.unknown_options import UnknownOptions, own_words
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.cluster_wide import check_cluster_wide
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options

# Their output begins with the collection's version. The other reports have it in their own title.
REPORTS = ("certificates", "diff", "verify")
CREATE_CLUSTERS = ("add_nodes", "restore_cluster", "site")
SPEC: dict[str, Any] = {"playbook": {"type": "str", "required": True}, "tags_only": {"type": "bool", "default": False}}

MINIMUM_ANSIBLE = (2, 19)


def check_ansible_version(version: Mapping[str, Any], root: Path = specs.PLAYBOOKS.parent) -> None:
    """version: the magic variable ansible_version. root: the directory in which `make install` may have run."""
    if (version["major"], version["minor"]) >= MINIMUM_ANSIBLE:
        return
    minimum = ".".join(map(str, MINIMUM_ANSIBLE))
    activate = root / ".venv" / "bin" / "activate"
    if activate.exists():
        advice, command = "Activate the environment of make install", f". {shlex.quote(str(activate))}"
    else:
        advice = "Install a newer version with Python 3.11 or newer"
        command = f"python3 -m venv ~/ansible && . ~/ansible/bin/activate && pip install 'ansible-core>={minimum}'"
    raise RefusedError(
        f"quorum.kubeadm requires ansible-core {minimum} or newer. Nothing was changed",
        where="the Ansible host",
        found=f"ansible-core {version['full']}",
        next_step=NextStep(f"{advice}, then ", Rerun().saying("run the playbook again"), f": {command}"),
    )


def refuse_variable_folders(playbooks: Path) -> None:
    """Ansible would apply these to some plays only, because the others are in a subdirectory."""
    folders = [str(playbooks / name) for name in ("group_vars", "host_vars") if any((playbooks / name).glob("*"))]
    if folders:
        raise InputError(
            "Variables next to the collection's playbooks would apply to only a part of the run. Nothing was changed",
            where=str(playbooks),
            found=", ".join(folders),
            next_step="Move them next to the inventory",
        )


def warn_if_skipped(playbook: str, import_tags: Collection[str]) -> None:
    if selection.is_skipped_by_tags(import_tags, context.CLIARGS):
        tags = f"the tags {', '.join(sorted(import_tags))}" if import_tags else "no tags"
        cause = " ".join(selection.task_filters(context.CLIARGS))
        Display().warning(f"quorum.kubeadm.{playbook} is skipped because of {cause}. Its import has {tags}.")


class Step(StepAction):
    """Runs on the controller and connects to no host."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        try:
            outcome = self._check(task_vars or {})
        except KubeadmError as exc:
            return result | {"changed": False, "failed": True} | exc.result()
        if outcome.get("playbook") in REPORTS:
            self.messages.display(version_line())
        return result | {"changed": False} | outcome

    def _check_unquoted_values(self, playbook: str, variables: Mapping[str, Any]) -> None:
        scalars = find_converted_scalars(
            [str(source) for source in variables.get("ansible_inventory_sources", ())],
            context.CLIARGS.get("args") or (),
            context.CLIARGS.get("extra_vars") or (),
            self._loader,
        )
        for text in check_misread_values(playbook, scalars, variables):
            self.messages.warning(text)

    def _ignored_files(self, playbook: str, variables: Mapping[str, Any], extra: Mapping[str, Any]) -> dict[str, Any]:
        playbooks, inventories = context.CLIARGS.get("args") or (), variables.get("ansible_inventory_sources", ())
        folders = ignored_variable_folders(playbooks, variables["playbook_dir"], inventories)
        files = dropped_settings(folders, variables, extra, self._loader)
        if files and playbook in CREATE_CLUSTERS:
            return {"ignored_files": files}
        for path, names in files.items():
            self.messages.warning(f"{ignored_files.describe(path, names)}. Next: {ignored_files.MOVE}")
        return {}

    def _check(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        check_ansible_version(variables["ansible_version"])
        _validated, arguments = self.validate_argument_spec(SPEC)
        playbook = str(arguments["playbook"])
        selection.check_task_filters(context.CLIARGS)
        if arguments["tags_only"]:
            warn_if_skipped(playbook, {str(tag) for tag in self._task.tags} - {"always"})
            return {}
        if playbook not in specs.public_playbooks():
            raise InputError(
                "The playbook has no argument specification",
                where=str(specs.PLAYBOOKS),
                found=f"no file {playbook}{specs.SUFFIX}",
                next_step=f"Use one of {', '.join(specs.public_playbooks())}",
            )
        check_inventory_files(variables.get("ansible_inventory_sources", ()), variables.get("groups", ()), self._loader)
        refuse_variable_folders(specs.PLAYBOOKS)
        self._check_unquoted_values(playbook, variables)
        extra = read_extra_variables(self._loader)
        options = GivenOptions(playbook, OptionVariables(variables, extra), self._templar.template)
        hosts = [str(host) for host in variables["ansible_play_hosts_all"]]
        given = options.values(hosts)
        for alias, name in options.deprecated(given):
            deprecate(f"The playbook option `{alias}`", name)
        for text in options.warnings(given):
            self.messages.warning(text)
        check_values(playbook, given, len(hosts))
        options.check_conflicts()
        for text in check_safety_switches(playbook, options.task, given):
            self.messages.warning(text)
        inventory_names = {*variables["groups"], *variables["groups"]["all"]}
        words = own_words(context.CLIARGS.get("args") or (), given) if extra.typed else set()
        unknown = UnknownOptions(playbook, extra, {*all_options(), *VARIABLES}, inventory_names, words)
        with_value = [name for name, values in given.items() if any(map(json.loads, values))]
        for text in (*unknown.check(with_value), *check_cluster_wide(playbook, variables)):
            self.messages.warning(text)
        if limit := variables.get("ansible_limit"):
            selection.check_limit(playbook, str(limit), hosts, variables["groups"], by_name(playbook, given))
        return {
            "playbook": playbook,
            "passed": options.passed(),
            **self._ignored_files(playbook, variables, extra.values),
        }
