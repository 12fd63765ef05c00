# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Re-plan the calls in stored receipts, using each module's planner in check mode.

node_info does this on every host in every playbook. A host only has receipts for some modules, and importing the others
would take longer than the checks themselves. So each function imports only what it needs.
"""

from __future__ import annotations

import os
import time
from typing import Any

from ..host.config_plan import make_plan
from ..host.file_specs import check_path
from ..host.files import Files
from ..host.host import Host


def host_config(host: Host, params: dict[str, Any]) -> list[str]:
    return make_plan(host, Files(host, check_mode=True), params).steps()


def bundle_files(host: Host, params: dict[str, Any]) -> list[str]:
    from .bundle_files import install_bundle  # noqa: PLC0415 - see above

    return list(install_bundle(host, params, check_mode=True)["steps"])


def bundle_images(host: Host, params: dict[str, Any]) -> list[str]:
    from .bundle_images import plan_import  # noqa: PLC0415 - see above

    _importer, _archives, plan = plan_import(host, params, check_mode=True)
    return plan.steps() + (_unsynced(host, plan.present) if params["unpack"] else [])


def _unsynced(host: Host, digests: dict[str, str]) -> list[str]:
    """Comparing an image with its archives takes seconds, so that is left to the module, which records the result."""
    from .image_records import ImageRecords  # noqa: PLC0415 - see above

    records = ImageRecords(host)
    return [f"check {ref}" for ref, digest in digests.items() if not records.has(digest)]


def release_files(host: Host, params: dict[str, Any]) -> list[str]:
    from .release_files import ReleaseStore, needed_files  # noqa: PLC0415 - see above

    missing = ReleaseStore(host, params["dest"]).missing(needed_files(host, params), params["kube_version"])
    return [f"fetch {file.download.path}" for file in missing]


def release_packages(host: Host, params: dict[str, Any]) -> list[str]:
    from .release_packages import PackageStore  # noqa: PLC0415 - see above
    from .repository_key import needs_download  # noqa: PLC0415 - see above

    store = PackageStore(host, Files(host, check_mode=True), params["manager"])
    # A renewed key may have been published since. Without it, the user's next `apt update` would fail.
    if needs_download(store.key_source(params), time.time()):
        return [f"renew {store.manager.key_path}"]
    repository, warnings = store.repository(params, None)
    # Only the module can show a warning, so it has to run.
    return [*store.plan(repository).steps(), *warnings]


def release_images(host: Host, params: dict[str, Any]) -> list[str]:
    from .containerd import Containerd  # noqa: PLC0415 - see above
    from .image_pulls import digests_of, plan_pulls  # noqa: PLC0415 - see above

    images = Containerd(host, check_path(params["ctr"]), "k8s.io", params["timeout"]).images()
    return plan_pulls(params["refs"], images).steps() + _unsynced(host, digests_of(params["refs"], images))


def bundle_receive(host: Host, params: dict[str, Any]) -> list[str]:
    from .bundle import check_bundle  # noqa: PLC0415 - see above
    from .bundle_receive import BundleReceiver  # noqa: PLC0415 - see above

    receiver = BundleReceiver(host, params["dest"], params["manifest"])
    check_bundle(receiver.bundle, params["dest"], params["kube_version"], os.uname().machine)
    steps = [f"receive {path}" for path in receiver.missing(params["roles"])]
    return steps + (["write the manifest"] if params["incoming"] or not receiver.has_manifest() else [])


PLANNERS = {
    "host_config": host_config,
    "bundle_files": bundle_files,
    "bundle_images": bundle_images,
    "bundle_receive": bundle_receive,
    "release_files": release_files,
    "release_packages": release_packages,
    "release_images": release_images,
}
