# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's exceptions. Each says what went wrong, where, what was found and what to do next."""

from __future__ import annotations


class KubeadmError(Exception):
    """Base class of all errors.

    what: what went wrong, in one sentence that begins with a capital letter. where: host, file or URL. found: the
    cause, or the values that were found. next_step: what the user should do now: a NextStep, or plain advice.
    """

    def __init__(self, what: str, *, where: str = "", found: str = "", next_step: str = "") -> None:
        super().__init__(what)
        self.what = what
        self.where = where
        self.found = found
        self.next_step = next_step

    def __str__(self) -> str:
        parts = [self.what.rstrip(".") + "."]
        if self.where:
            parts.append(f"Where: {self.where}.")
        if self.found:
            parts.append(f"Found: {self.found.rstrip('.')}.")
        if self.next_step:
            # No trailing period, because it would be copied along with a command at the end of the message.
            parts.append(f"Next: {self.next_step.rstrip('.')}")
        return " ".join(parts)

    def result(self) -> dict[str, object]:
        """The keyword arguments for fail_json: msg and the four parts under `error`."""
        parts = {"what": self.what, "where": self.where, "found": self.found, "next": str(self.next_step)}
        return {"msg": str(self), "error": {**parts, **getattr(self.next_step, "action_entries", {})}}


class InputError(KubeadmError):
    """The user supplied an invalid value."""


class RefusedError(KubeadmError):
    """A safety check refused a step. Nothing was changed."""


class UnreachableError(KubeadmError):
    """No endpoint answered."""


class CommandError(KubeadmError):
    """An external command failed."""


class ApiError(KubeadmError):
    """The Kubernetes or etcd API returned an error. `status` is the HTTP status code, or 0."""

    def __init__(self, what: str, *, status: int = 0, where: str = "", found: str = "", next_step: str = "") -> None:
        super().__init__(what, where=where, found=found, next_step=next_step)
        self.status = status
