# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply kube_timeout_factor to a limit on the host. timeouts.py is the controller's half."""

from __future__ import annotations

import os
from collections.abc import Mapping

ENVIRONMENT = "QUORUM_KUBEADM_TIMEOUT_FACTOR"


def scaled(seconds: float, environment: Mapping[str, str] | None = None) -> float:
    """Scale a timeout on the host. systemd timers run outside Ansible, so the factor does not apply to them."""
    return seconds * int((os.environ if environment is None else environment).get(ENVIRONMENT) or 1)
