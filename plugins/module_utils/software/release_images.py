# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pull a release's images with containerd's registry configuration, and pin them."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..common import polling
from ..common.next_steps import NextStep, Rerun
from ..errors import KubeadmError, UnreachableError
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.source_files import CERTS_D
from .containerd import Containerd
from .image_files import ImageKeeper, keep_images
from .image_pulls import PullPlan, digests_of, plan_pulls

PARALLEL = 3
CTR, PULL_SECONDS = "/usr/bin/ctr", 300.0
# Seconds before the second and third attempt. Registries rate-limit clients, and all nodes pull at the same time.
PAUSES = (2.0, 8.0)
# Another attempt would fail in the same way, or has already taken the whole timeout.
FINAL_ERRORS = (": not found", "401 Unauthorized", "403 Forbidden", "pull access denied", "x509:", "exit status 124")


def pull_images(
    host: Host, params: dict[str, Any], *, check_mode: bool, sleep: Callable[[float], None] = time.sleep
) -> dict[str, Any]:
    """Pull missing images in parallel, then sync and pin all. One error lists all images that cannot be pulled."""
    containerd = Containerd(host, check_path(params["ctr"]), "k8s.io", params["timeout"], absent_is_empty=check_mode)
    keeper, images = ImageKeeper(host, containerd), containerd.images()
    plan = plan_pulls(params["refs"], images)
    errors: dict[str, str] = {}
    if not check_mode and plan.pulls:
        keeper.before_unpacking()
        with ThreadPoolExecutor(max_workers=PARALLEL) as pool:
            outcomes = list(pool.map(lambda ref: pull_image(containerd, ref, params["hosts_dir"], sleep), plan.pulls))
        errors = {ref: why for ref, why in zip(plan.pulls, outcomes) if why}
        wrong = [f"{ref}: {why}" for ref, why in errors.items() if ref not in params.get("optional", ())]
        if wrong:
            raise UnreachableError(
                f"{len(wrong)} of {len(params['refs'])} images could not be pulled",
                where=params["hosts_dir"],
                found="; ".join(wrong)[-3000:],
                next_step=NextStep(
                    "Correct containerd_registry_mirrors or the registry. If the host needs an HTTP proxy, set "
                    "kube_source_proxy, which a running node uses after rolling_restart. Then ",
                    Rerun(),
                ),
            )
        plan = PullPlan(tuple(ref for ref in plan.pulls if ref not in errors), plan.pins)
        images = containerd.images()
    steps = plan.steps() + keep_images(keeper, digests_of(params["refs"], images), check_mode=check_mode)
    for ref in () if check_mode else (*plan.pulls, *plan.pins):
        containerd.pin(ref)
    pulled = [] if check_mode else list(plan.pulls)
    return {"changed": bool(steps), "pulled": pulled, "steps": steps, "unavailable": list(errors)}


def pull_if_missing(host: Host, ref: str) -> str:
    """Give the kubelet an image that may not be part of the release. Returns the error, or ""."""
    containerd = Containerd(host, CTR, "k8s.io", PULL_SECONDS)
    keeper, images = ImageKeeper(host, containerd), containerd.images()
    if ref not in images:
        keeper.before_unpacking()
        if error := pull_image(containerd, ref, CERTS_D):
            return error
        images = containerd.images()
    keeper.secure(digests_of([ref], images))
    return ""


def pull_image(containerd: Containerd, ref: str, hosts_dir: str, sleep: Callable[[float], None] = time.sleep) -> str:
    """Pull one image, with retries. Returns the last error, or ""."""
    for _number in polling.attempts_with_pauses(PAUSES, sleep):
        error = _attempt(containerd, ref, hosts_dir)
        if not error or any(words in error for words in FINAL_ERRORS):
            break
    return error


def _attempt(containerd: Containerd, ref: str, hosts_dir: str) -> str:
    try:
        containerd.pull(ref, hosts_dir)
    except KubeadmError as exc:
        return exc.found
    return ""
