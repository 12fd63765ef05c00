# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Express as kubeadm patches what a running manifest has beyond its flags and plain volumes. Pure."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any
from urllib.parse import urlsplit

from ..common.secret_flags import shown_value
from ..common.unchecked import items, mapping, rows
from ..drift.manifests import OPTIONAL_MOUNT
from ..host.kubelet_files import joined_flags
from ..kubeadm.host_files import whole_word
from ..kubeadm.patches import NODE_ADDRESS, NODE_NAME, kept
from ..kubeadm.static_pods import API, ETCD
from .survey import non_empty

Document = dict[str, Any]
PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
WILDCARDS = ("0.0.0.0", "::")  # noqa: S104 - compared with, not bound to
# In any other flag, such as an issuer's URL, a control plane's name or address is the same on all of them.
HOST_FLAG = re.compile(r"--(?:bind-address|listen-.*|audit-log-path|log[-_]file|external-hostname)")


class Placeholders:
    """Replaces the values that must not reach the inventory, or that belong to one control plane."""

    def __init__(self, name: str, address: str) -> None:
        self._placeholders = {word: text for word, text in ((name, NODE_NAME), (address, NODE_ADDRESS)) if word}
        # The names of the secret values so far.
        self.kept: list[str] = []

    def whole(self, value: str) -> str:
        return self._placeholders.get(value, value)

    def of(self, container: str, name: str, value: str) -> str:
        """name: that of a variable, or of a flag with its dashes."""
        if shown_value(name, value) != value:
            self.kept.append(f"{container}'s {name}")
            return kept(container, name)
        if HOST_FLAG.fullmatch(name):
            for word, placeholder in self._placeholders.items():
                pattern = whole_word(word) if placeholder == NODE_ADDRESS else re.compile(rf"\b{re.escape(word)}\b")
                value = pattern.sub(placeholder, value)
        return value if name.startswith("-") else self.whole(value)

    def _words(self, container: str, words: list[str]) -> Iterator[str]:
        joined = [word.partition("=") for word in joined_flags(words)]
        given = [f"{name}={self.of(container, name, value)}" if value else name + sign for name, sign, value in joined]
        # Without a placeholder, the words keep their form.
        yield from given if given != list(map("".join, joined)) else words

    def container(self, container: Mapping[str, Any]) -> Document:
        result, name = copy.deepcopy(dict(container)), str(container.get("name"))
        for variable in (entry for entry in result.get("env") or () if entry.get("value")):
            variable["value"] = self.of(name, variable["name"], str(variable["value"]))
        for key in (key for key in ("command", "args") if result.get(key)):
            result[key] = list(self._words(name, list(map(str, items(result[key])))))
        for request in (mapping(result.get(probe)).get("httpGet") for probe in PROBES):
            if request and request.get("host"):
                request["host"] = self.whole(request["host"])
        return result


def main_container(component: str, pod: Mapping[str, Any]) -> Mapping[str, Any]:
    containers = rows(mapping(pod.get("spec")).get("containers"))
    return next((container for container in containers if container.get("name") == component), containers[0])


def _changes(running: Mapping[str, Any], base: Mapping[str, Any], ignored: Collection[str] = ()) -> Document:
    """The merge patch from `base` to `running`."""
    patch: Document = {}
    for key in (key for key in {**running, **base} if key not in ignored):
        value, default = running.get(key), base.get(key)
        if isinstance(value, Mapping) and isinstance(default, Mapping):
            patch |= non_empty({key: _changes(value, default)})
        elif value != default:
            patch[key] = value
    return patch


def _with_probe_hosts(component: str, plain: Mapping[str, Any], flags: Mapping[str, Any]) -> Document:
    """kubeadm's container once it has these extraArgs, from which it derives the probes' host."""
    container = copy.deepcopy(dict(plain))
    given = flags.get("listen-metrics-urls" if component == ETCD else "bind-address")
    for probe in (container[name] for name in PROBES if name in container and given and component != API):
        host = urlsplit(str(given).split(",", maxsplit=1)[0]).hostname if component == ETCD else given
        probe["httpGet"]["host"] = None if component != ETCD and host in WILDCARDS else host
    return container


def _by(key: str, entries: Any) -> dict[str, Mapping[str, Any]]:
    return {str(entry.get(key)): entry for entry in rows(entries)}


def pod_patch(
    component: str,
    pods: tuple[Mapping[str, Any], Mapping[str, Any]],
    flags: Mapping[str, Any],
    mounted: Collection[str],
    values: Placeholders,
) -> Document:
    """The strategic merge patch, or {}.

    pods: the running pod, and kubeadm's plain one. flags, mounted: the flags and mount paths that variables carry.
    """
    pod, plain = pods
    spec, plain_spec = mapping(pod.get("spec")), mapping(plain.get("spec"))
    main = main_container(component, pod)
    default = _with_probe_hosts(component, main_container(component, plain), flags)
    # kubeadm derives this from the timeouts of the run that writes the manifest.
    if "startupProbe" in default and "startupProbe" in main:
        default["startupProbe"]["failureThreshold"] = main["startupProbe"].get("failureThreshold")
    volumes, plain_volumes = _by("name", spec.get("volumes")), _by("name", plain_spec.get("volumes"))
    plain_mounts = _by("mountPath", default.get("volumeMounts"))
    mounts = []
    for path, mount in _by("mountPath", main.get("volumeMounts")).items():
        if path in mounted or OPTIONAL_MOUNT.fullmatch(path):
            continue
        has_same_volume = volumes.get(mount["name"]) == plain_volumes.get(mount["name"])
        if mount != plain_mounts.get(path) or not has_same_volume:
            mounts.append({**mount, **_changes(mount, plain_mounts.get(path, {}))})

    main_changes = _changes(main, default, ("name", "image", "command", "args", "volumeMounts"))
    main_changes |= non_empty({"volumeMounts": mounts})
    sidecars = [container for container in rows(spec.get("containers")) if container != main]
    containers = [{"name": component, **main_changes}, *sidecars] if main_changes else sidecars
    init_containers = rows(spec.get("initContainers"))

    used_volumes = {mount.get("name") for mount in mounts}
    for container in (*sidecars, *init_containers):
        used_volumes.update(mount.get("name") for mount in rows(container.get("volumeMounts")))
    changed_volumes = [name for name, volume in volumes.items() if volume != plain_volumes.get(name)]
    lists = {
        "containers": [values.container(container) for container in containers],
        "initContainers": [values.container(container) for container in init_containers],
        "volumes": [volumes[name] for name in changed_volumes if name in used_volumes],
    }
    metadata = _changes(mapping(pod.get("metadata")), mapping(plain.get("metadata")), ("uid", "creationTimestamp"))
    return non_empty({"metadata": metadata, "spec": _changes(spec, plain_spec, lists) | non_empty(lists)})
