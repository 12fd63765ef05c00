# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make flannel on all nodes route to the subnets of the restored Nodes.

flannel reads another Node's subnet again only when that Node's backend data changes, so it can miss the change that a
restore makes. Adding the subnets to that data, where flannel ignores them, updates its routes. A restart would too, but
it interrupts the pod traffic over WireGuard.
"""

from __future__ import annotations

import json

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import counted
from ..common.unchecked import items, mapping
from ..errors import ApiError, KubeadmError
from ..host.file_cache import json_object
from ..kube.client import KubeApi, Object, node_path

ANNOTATIONS = ("flannel.alpha.coreos.com/backend-data", "flannel.alpha.coreos.com/backend-v6-data")
SUBNETS_KEY = "PodCIDRs"
ATTEMPTS, CONFLICT = 3, 409


def _new_annotations(node: Object) -> dict[str, str]:
    subnets = list(items(mapping(node.get("spec")).get("podCIDRs")))
    changes = {}
    for name, text in mapping(node["metadata"].get("annotations")).items():
        # host-gw has no data. That of the backend `extension` is a string, which has no room for more.
        is_extensible = name in ANNOTATIONS and (text == "null" or text.startswith("{"))
        if is_extensible and subnets and (data := json_object(text)).get(SUBNETS_KEY) != subnets:
            own = {key: value for key, value in data.items() if key != SUBNETS_KEY}
            # flannel does not parse this text to find its MAC address. It takes what follows the only `:"`.
            changes[name] = json.dumps({SUBNETS_KEY: subnets, **own}, separators=(",", ":"))
    return changes


def _announce(api: KubeApi, node: Object | None, attempts: int = ATTEMPTS) -> bool:
    """The resourceVersion protects the data of a flannel that has just started."""
    if node is None or not (annotations := _new_annotations(node)):
        return False
    path, version = node_path(node["metadata"]["name"]), node["metadata"]["resourceVersion"]
    try:
        api.patch(path, {"metadata": {"annotations": annotations, "resourceVersion": version}})
    except ApiError as exc:
        if exc.status != CONFLICT or attempts == 1:
            raise
        return _announce(api, api.find(path), attempts - 1)
    return True


def announce_subnets(api: KubeApi) -> tuple[list[str], list[str]]:
    """Returns the steps and the notes. Raises nothing, because a broken webhook must not hold up the restore."""
    count, notes = 0, []
    try:
        for node in api.list(node_path()):
            count += _announce(api, node)
    except KubeadmError as exc:
        found = f"flannel may have no route to a node that was replaced after the snapshot: {exc.what}: {exc.found}"
        notes.append(str(NextStep(found, ". Fix this, and then run: ", Playbook("reconcile"))))
    return [f"announce the pod subnets of {counted(count, 'node')} to flannel"] if count else [], notes
