# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps: controller-only tasks that quorum.kubeadm.step loads from plugin_utils/steps/TOPIC/NAME.py."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import OldNamesAction

PACKAGE = "ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps"
DIRECTORY = Path(__file__).resolve().parents[1] / "steps"


class StepAction(OldNamesAction):
    """Base class of all steps. `self._task.args` holds the step's own options.

    SIDE_EFFECTS: the step exists to use the network or to write a file, so rehearsals replace it with a double.
    """

    TRANSFERS_FILES = False
    SIDE_EFFECTS = False

    def validate_argument_spec(self, argument_spec: dict[str, Any], **rules: Any) -> tuple[Any, dict[str, Any]]:
        """Like Ansible's method, whose error message works only for an action that Ansible itself has loaded."""
        validated = ArgumentSpecValidator(argument_spec, **rules).validate(dict(self._task.args))
        if validated.error_messages:
            problem = "Unsupported parameters" if validated.unsupported_parameters else "Invalid options"
            name = self._task.action.rpartition(".")[2]
            raise AnsibleActionFail(f"{problem} for the step {name}: {'; '.join(validated.error_messages)}")
        return validated, validated.validated_parameters


@cache
def step_modules() -> dict[str, str]:
    """The Python module of each step. A task names only the file, so no two topics may have the same file name."""
    files = (path.relative_to(DIRECTORY).with_suffix("") for path in DIRECTORY.rglob("*.py"))
    return {file.name: ".".join([PACKAGE, *file.parts]) for file in files}


def step_names() -> list[str]:
    return sorted(step_modules())


def step_class(name: str) -> type[StepAction]:
    if name not in step_modules():
        raise InputError(
            "There is no such step",
            where="quorum.kubeadm.step",
            found=f"name: {name}",
            next_step="Set `name` to the name of a file below plugins/plugin_utils/steps, without .py",
        )
    step: type[StepAction] = import_module(step_modules()[name]).Step
    return step
