# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the add-ons for preflight, and reduce them to plain data without secrets."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.configured import ConfiguredAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.images import used_images
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import CLOUD_PROVIDER, VARIABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.ports import mapped_ports
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import BundleArchive
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import (
    configure_addons,
    dedicated_control_planes,
    render_configured,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.upstream_files import UpstreamFiles


def _is_builtin(addon: ConfiguredAddon) -> bool:
    """Whether the add-on's name is enough to bundle its images."""
    request = addon.request
    return request.name in catalog.known_names() and not request.images and not request.inline


def _check_bundle(addons: Sequence[ConfiguredAddon], rendered: Sequence[RenderedAddon], archive: BundleArchive) -> None:
    """Require the add-ons' images in the bundle, because air-gapped nodes cannot pull them."""
    bundled = {ref for image in archive.bundle.images for ref in image.refs}
    lacking = {}
    for addon, result in zip(addons, rendered):
        needed = addon.images if addon.release.lists_images else used_images(result.objects)
        lacking[result.name] = [image.by_tag for image in needed if not {image.by_tag, image.written} & bundled]
    incomplete = [name for name, images in lacking.items() if images]
    if not incomplete:
        return
    if all(map(_is_builtin, addons)):
        step = Playbook("bundle", kube_addons=lacking).saying(f"Rebuild it with -e {VARIABLE}={','.join(lacking)}")
    else:
        step = Playbook("bundle").saying(f"Rebuild it with this {VARIABLE}")
    raise InputError(
        f"The bundle has no images for {', '.join(incomplete)}",
        where=archive.path,
        found=", ".join(image for images in lacking.values() for image in images),
        next_step=step,
    )


def _summary(addon: ConfiguredAddon, rendered: RenderedAddon) -> dict[str, Any]:
    release, insecure = addon.release, addon.release.without_kubelet_certificates
    given = {argument.partition("=")[0] for argument in addon.request.args if not argument.endswith("=false")}
    return {
        "name": release.name,
        "version": release.version,
        "kubernetes": asdict(release.kubernetes) if release.kubernetes else None,
        "untested": release.untested,
        # The argument that skips kubelet verification. Empty if it is already set or the add-on does not contact
        # kubelets.
        "unless": "" if insecure in given else insecure,
        # A cloud controller manager runs on the control planes.
        "needs_nodes": CLOUD_PROVIDER not in release.provides
        and any(obj["kind"] in ("Deployment", "StatefulSet") for obj in rendered.objects),
        "provides": list(release.provides),
        # Newer formats refuse such images.
        "unlisted_images": list(rendered.unpinned) if release.original_format else [],
        "address_ranges": list(addon.address_ranges()),
        "ports": [asdict(port) for port in addon.ports()],
        "host_ports": mapped_ports(addon.ports(), rendered.objects),
        "cpu_level": release.cpu_level,
        "kernel_modules": list(release.modules_for(addon.request.settings)),
    }


def _installed(connect: Callable[[], KubeApi]) -> dict[str, str] | None:
    try:
        return {name: record.version for name, record in read_records(connect()).items()}
    except (KubeadmError, OSError):
        return None


def read_for_plan(
    variables: Callable[[], Mapping[str, Any]], nodes: Sequence[str], connect: Callable[[], KubeApi]
) -> dict[str, Any]:
    """The input of preflight.addons, or the reason why the add-ons cannot be rendered.

    connect: opens the cluster's API. It is called only for an add-on that does not support kube_version.
    """
    try:
        values = variables()
        addons, files = configure_addons(values, nodes=nodes), UpstreamFiles(values)
        rendered = render_configured(addons, files)
        if addons and files.archive:
            _check_bundle(addons, rendered, files.archive)
        summaries = list(map(_summary, addons, rendered))
        maps_ports = any(summary["host_ports"] for summary in summaries)
        dedicated = dedicated_control_planes(values["hostvars"], values["groups"]) if maps_ports else []
    except KubeadmError as exc:
        return {"problem": exc.result()["error"]}
    except (AnsibleError, KeyError, TypeError, ValueError) as exc:
        # Usually a malformed variable, which its own check reports. The message may quote a secret.
        what = f"The add-ons cannot be rendered ({type(exc).__name__})"
        step = NextStep("Fix the other findings", ", then ", SetVariable(VARIABLE).saying(f"check {VARIABLE}"))
        return {"problem": InputError(what, next_step=step).result()["error"]}
    version = known_version(str(values.get("kube_version")))
    ranges = [addon.release.kubernetes for addon in addons if addon.release.kubernetes]
    unsupported = version and any(supported.too_old(version) or supported.too_new(version) for supported in ranges)
    return {
        "addons": summaries,
        "schedulable": addons[0].scope.cluster["schedulable"] if addons else 0,
        "dedicated": dedicated,
        "installed": _installed(connect) if unsupported else None,
    }


def host_inputs(value: Any) -> list[str]:
    """The images and kernel modules of kube_addons. Hosts store a hash of them, so settings are left out."""
    try:
        return [*catalog.images_to_pull(value), *catalog.kernel_modules(value)]
    except KubeadmError:
        return []  # read_for_plan reports it.
