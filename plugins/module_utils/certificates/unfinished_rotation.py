# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages of other operations about CA rotation. Pure."""

from __future__ import annotations

from ..common.next_steps import Playbook
from ..host.operations import CA_ROTATION

EXTEND = Playbook("rotate_ca", rotate_mode="extend")
FINISH = CA_ROTATION.resume_step()
