# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter: the progress of an add-on upgrade."""

from __future__ import annotations

from typing import Any


def pending_addons(*arguments: Any, **keywords: Any) -> list[str]:
    from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import kubeadm_checks  # noqa: PLC0415 - Ansible imports all filters in every run

    return kubeadm_checks.pending_addons(*arguments, **keywords)


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"pending_addons": pending_addons}
