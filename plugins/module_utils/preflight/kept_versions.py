# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of flannel and etcd that `site` gives to nodes. A running cluster keeps its own. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..cluster.running_settings import RunningSettings
from ..cluster.stored_settings import stored_etcd
from ..common.version import Version, image_version, parse_version
from ..releases.chosen_versions import ETCD, FLANNEL
from ..releases.versions import FLANNEL_IMAGE
from ..site.etcd_plan import STACKED
from ..site.plan import NEW
from .context import PreflightContext
from .etcd import running_members


@dataclass(frozen=True)
class SiteVersions:
    # The running patch releases, which nodes download instead of the inventory's.
    kept: dict[str, str] = field(default_factory=dict)
    # The images that a joining node starts, unless they are custom or unknown. A bundle must have them.
    images: dict[str, str] = field(default_factory=dict)
    # Whether the images follow the inventory, because the cluster is created or restored.
    is_new: bool = False


def plan_versions(context: PreflightContext, *, has_flannel_image: bool) -> SiteVersions:
    release, inputs = context.release, context.inputs
    if release is None:
        return SiteVersions()
    offered = {FLANNEL: parse_version(release.flannel), ETCD: parse_version(release.etcd)}
    is_new = context.plan.state == NEW or bool(inputs.rules.restores)
    used = offered if is_new else _running(context)
    is_standard = {
        FLANNEL: inputs.cni == FLANNEL and not has_flannel_image,
        ETCD: context.plan.etcd.topology == STACKED and not inputs.source.etcd_tag,
    }
    patches = {name: one for name, one in used.items() if one != offered[name] and one.series == offered[name].series}
    # The downloads have etcd's tools, which follow a chosen version.
    if inputs.source.chosen.get(ETCD) or used.get(ETCD, offered[ETCD]) < parse_version(release.etcd_min):
        patches.pop(ETCD, None)
    return SiteVersions(
        kept={name: str(version) for name, version in patches.items()},
        images={name: str(version) for name, version in used.items() if is_standard[name]},
        is_new=is_new,
    )


def _running(context: PreflightContext) -> dict[str, Version]:
    settings = [*(node.settings for _host, node in context.joined_control_planes()), context.inputs.stored]
    # A control plane whose API server is down reports nothing that the cluster has stored.
    running = next((one.running for one in settings if one and one.running.cluster), RunningSettings())
    is_stacked = context.plan.etcd.topology == STACKED
    found = {
        FLANNEL: image_version(running.flannel_image) if running.flannel_image.startswith(FLANNEL_IMAGE) else None,
        ETCD: stored_etcd(running.cluster) if is_stacked else min(running_members(context).values(), default=None),
    }
    return {name: version for name, version in found.items() if version}
