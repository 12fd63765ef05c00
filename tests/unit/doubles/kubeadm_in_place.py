# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces private_copy.run_on_copy on a host whose files are in memory."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.chain import append_chain
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import format_documents


def run_in_place(host: Any, argv: list[str], documents: list[dict[str, Any]], timeout: float) -> tuple[int, str]:
    code, printed = host.kubeadm(argv, format_documents(documents), timeout)
    append_chain(host)
    return code, printed
