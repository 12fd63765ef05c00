# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's action, by the table of modules. No link to one file: the docs build takes links for renamed modules."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.module_table import action_of

ActionModule = action_of(__name__.rpartition(".")[2])
