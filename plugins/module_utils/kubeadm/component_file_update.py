# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace and roll back the components' files on a control plane. Their content may be secret.

Files change only while their component is stopped. A running API server reloads its authentication and authorization
files, and would keep serving after rejecting one, until its next restart fails.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from .component_files import (
    CHANGED,
    EXTRA,
    MISSING,
    ROOT,
    component_of,
    decode,
    digests,
    encode,
    find_changes,
    read_files,
)
from .static_pods import SAVED_MANIFESTS

VERBS = {MISSING: "create", CHANGED: "replace", EXTRA: "remove"}
# Stored with the saved manifests, so that one rename discards both.
SAVED_FILES = f"{SAVED_MANIFESTS}/files.json"


class ComponentFileUpdate:
    """Brings the files to their desired content. desired: None leaves them alone."""

    def __init__(self, host: Host, desired: Mapping[str, bytes] | None) -> None:
        self._host, self._desired = host, desired or {}
        self._changes = {} if desired is None else find_changes(host, digests(desired))

    @property
    def components(self) -> list[str]:
        """The components that must restart."""
        return sorted({component_of(path) for path in self._changes})

    def steps(self) -> list[str]:
        return [f"{VERBS[change]} {path}" for path, change in self._changes.items()]

    def apply(self) -> None:
        """Save the current files, and write the new ones. Raises CommandError."""
        if not self._changes:
            return
        try:
            # Keep the files that an interrupted run saved: they are known to work, and the current ones are not.
            if not self._host.exists(SAVED_FILES):
                make_folders(self._host.real(SAVED_MANIFESTS), 0o700)
                write_file(self._host.real(SAVED_FILES), json.dumps(encode(read_files(self._host))))
            self._write(self._desired, self._changes)
        except OSError as exc:
            raise _not_written(exc) from exc

    def restore(self) -> None:
        """Bring back the saved files, if there are any. Raises CommandError."""
        text = self._host.read_text(SAVED_FILES)
        if text is None:
            return
        saved = decode(json.loads(text))
        try:
            self._write(saved, find_changes(self._host, digests(saved)))
        except OSError as exc:
            raise _not_written(exc) from exc

    def _write(self, files: Mapping[str, bytes], paths: Iterable[str]) -> None:
        for path in paths:
            real = self._host.real(path)
            if path in files:
                for folder in (self._host.real(ROOT), os.path.dirname(real)):
                    make_folders(folder, 0o700)
                write_file(real, files[path])
            else:
                remove(real)


def _not_written(error: OSError) -> CommandError:
    return CommandError(
        "Cannot write the files of the control plane components",
        where=str(error.filename or ROOT),
        found=str(error.strerror),
        next_step=NextStep("Check the disk's free space and mount options, ", THEN_RERUN),
    )
