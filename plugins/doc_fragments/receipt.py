# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The `receipt` option of modules that configure a host."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  receipt:
    description:
      - After a successful call, store its arguments on the host. M(quorum.kubeadm.node_info) can then check in one call
        whether the host is still in this state, and unchanged tasks do not have to connect to the host.
      - Calls with secrets store no receipt.
    type: dict
    suboptions:
      name:
        description: Name of the receipt. It must be unique among the host's tasks.
        type: str
        required: true
      known:
        description:
          - C(proven) is the result C(node.receipts) of M(quorum.kubeadm.node_info) from this run.
          - C(inputs) is the digest of everything that this run's tasks depend on, from the step C(site_plan). It
            is stored in the receipt. If all receipts of a host are proven and have these inputs, the host needs no
            task.
        type: dict
        default: {}
      digest:
        description: Set by the action plugin.
        type: str
      inputs:
        description: Set by the action plugin.
        type: str
"""
