# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the shared action from the module table. Not a symlink, which the docs build would treat as an alias."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.module_table import action_of

ActionModule = action_of(__name__.rpartition(".")[2])
