# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module attributes. A module lists an attribute itself only to add `details` or to override `support`."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and predict changes without making them.
    support: full
  diff_mode:
    description: Shows what changed, or what would change, when run with C(--diff).
    support: none
"""

    CONTROLLER = r"""
options: {}
attributes:
  action:
    description: Runs on the Ansible host, as an action plugin.
    support: full
"""
