# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the plan of a host_config call."""

from __future__ import annotations

from .config_plan import HostConfigPlan
from .container_cgroups import CONTAINERD, restore_device_cgroups
from .files import Files
from .host import Host
from .live_settings import (
    apply_settings,
)
from .systemd import apply_units
from .users import make_users


def apply_plan(host: Host, files: Files, plan: HostConfigPlan, timeout: float, *, check_mode: bool) -> None:
    if not check_mode:
        make_users(host, plan.users)
        files.new_accounts = ()
        apply_units(host, plan.units.early, timeout)
        files.apply(plan.files)
        apply_settings(host, list(plan.settings))
        apply_units(host, plan.units.late, timeout)
        if CONTAINERD in dict(plan.units.stale):
            restore_device_cgroups(host)
