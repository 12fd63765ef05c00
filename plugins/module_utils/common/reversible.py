# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that remove something, together with the ones that undo them. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from typing import Any

from .next_steps import CONTROLLER, OR, THIS_HOST, NextStep, Shell

Object = Mapping[str, Any]


def with_rollback(step: str, rollback: Shell) -> NextStep:
    """For every step that removes something."""
    return NextStep(step, OR, " If that does not help, undo it: ", rollback)


def rename_aside(paths: Sequence[str], host: str = THIS_HOST) -> NextStep:
    """The programs that read these files ignore the new suffix."""
    pairs = [(path, f"{path}.old") for path in paths]
    aside = " && ".join(shlex.join(["mv", "--backup=numbered", path, renamed]) for path, renamed in pairs)
    back = " && ".join(shlex.join(["mv", renamed, path]) for path, renamed in pairs)
    return with_rollback(NextStep(Shell(aside, host)), Shell(back, host))


def disable_unit(unit: str, host: str = THIS_HOST) -> tuple[Shell, Shell]:
    """The command, and its rollback."""
    return Shell(f"systemctl disable --now {unit}", host), Shell(f"systemctl enable --now {unit}", host)


def kubectl(obj: Object, verb: str, *arguments: str) -> str:
    namespace = obj["metadata"].get("namespace")
    scope = ["-n", namespace] if namespace else []
    return shlex.join(["kubectl", *scope, *verb.split(), obj["kind"].lower(), obj["metadata"]["name"], *arguments])


def save_and_restore(obj: Object, verb: str) -> tuple[str, str]:
    """The commands that save an object in the current directory, and that put it back with this verb of kubectl."""
    metadata = obj["metadata"]
    file = shlex.quote(f"{obj['kind'].lower()}-{metadata['name']}-{metadata.get('resourceVersion', 'saved')}.yaml")
    save = f"{kubectl(obj, 'get', '-o', 'yaml')} | grep -Ev '^  (resourceVersion|uid):' >{file}"
    # The steps for several edits of one object share the first copy.
    return f"{{ test -s {file} || {save}; }}", f"kubectl {verb} -f {file}"


def save_and_delete(obj: Object) -> NextStep:
    save, restore = save_and_restore(obj, "create")
    delete = Shell(f"{save} && {kubectl(obj, 'delete')}", CONTROLLER)
    return with_rollback(NextStep(delete), Shell(restore, CONTROLLER))
