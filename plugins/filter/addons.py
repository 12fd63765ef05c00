# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that reads the definitions of the add-ons in kube_addons."""

from __future__ import annotations

from typing import Any


def addon_kernel_modules(addons: Any) -> list[str]:
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog  # noqa: PLC0415 - Ansible imports all filters in every run

    return catalog.addon_kernel_modules(addons)


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"addon_kernel_modules": addon_kernel_modules}
