# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The error of a step that has left its machine as it was."""

from __future__ import annotations

from ..errors import CommandError, KubeadmError


class IntactError(CommandError):
    """A command has failed, but the machine is not half changed, so it may return to service."""

    @classmethod
    def of(cls, error: KubeadmError) -> IntactError:
        return cls(error.what, where=error.where, found=error.found, next_step=error.next_step)

    def result(self) -> dict[str, object]:
        return {**super().result(), "intact": True}
