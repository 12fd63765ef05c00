# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare static pod manifests setting by setting, so that formatting and order do not count. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ..certificates.unfinished_rotation import FINISH
from ..common.secret_flags import HIDDEN, shown_value
from ..common.unchecked import items, mapping, rows
from ..common.version import known_version
from ..common.yaml_source import load_yaml
from ..host.kubeadm_files import COMPONENTS, MANIFESTS
from ..host.kubelet_files import joined_flags
from ..kubeadm.shutdown_delay import is_left_over
from .difference import EDITED, PENDING, ROLLING_RESTART, SITE, STORED, Difference, origin_of, versus

Settings = dict[str, str]
VOLUME, ENV = "volume=", "env="
FLAG_VARIABLES = {
    "etcd": "kube_control_plane_etcd_args",
    "kube-apiserver": "kube_control_plane_api_server_args",
    "kube-controller-manager": "kube_control_plane_controller_manager_args",
    "kube-scheduler": "kube_control_plane_scheduler_args",
}
ETCD_SERVERS = "--etcd-servers"
# The join and etcd_guard set these, and they survive a regeneration.
IGNORED = ("--initial-cluster", "--initial-cluster-state", "metadata.uid")
# kubeadm derives this from the timeouts of the run that wrote the manifest, and so from its kube_timeout_factor.
IGNORED_TIMEOUT = "startupProbe.failureThreshold"
# rotate_ca sets this while ca.crt holds two CAs, and resets it at the end.
SIGNER_FLAG = "--cluster-signing-cert-file"
# kubeadm mounts these directories only if they exist, so they come and go with OS packages.
OPTIONAL_MOUNT = re.compile(r"/etc/pki(/ca-trust|/tls/certs)?|/(etc|usr/share|usr/local/share)/ca-certificates")
# The values of all other fields are hidden, because users may put secrets anywhere.
SHOWN_FIELD = re.compile(
    r"image(PullPolicy)?|name|ports|resources\..*|\w+Probe\.(\w*(Seconds|Threshold)|\w+\.(host|port|scheme))"
    r"|(spec\.)?securityContext\..*|spec\.(priority\w*|host[A-Z]\w*|dnsPolicy)"
    r"|metadata\.(name|namespace|labels\.(component|tier)|annotations\.kubeadm\.kubernetes\.io/.*)"
)


def _fields(value: Any, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping):
        for key, inner in value.items():
            yield from _fields(inner, f"{path}.{key}" if path else str(key))
    elif value not in (None, []):
        yield path, _as_json(value) if isinstance(value, (list, bool)) else str(value)


def _as_json(value: Any) -> str:
    return json.dumps(_as_written(value), sort_keys=True, default=str)


def _without(document: Mapping[str, Any], *keys: str) -> dict[str, Any]:
    return {key: value for key, value in document.items() if key not in keys}


def _command_line(container: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """The words before the first flag, and the flags."""
    words = [str(word) for key in ("command", "args") for word in items(container.get(key))]
    start = next((number for number, word in enumerate(words) if word.startswith("-")), len(words))
    return words[:start], joined_flags(words[start:])


def flag_values(component: str, container: Mapping[str, Any]) -> dict[str, list[str]]:
    """The distinct values of each flag. Of one that a patch may override, only the last has an effect."""
    values: dict[str, list[str]] = {}
    for word in _command_line(container)[1]:
        name, equals, value = word.partition("=")
        # The order of the etcd endpoints follows the inventory, and has no effect.
        value = ",".join(sorted(value.split(","))) if name == ETCD_SERVERS else value
        earlier = [] if component == "etcd" or name == "--bind-address" else values.get(name, [])
        values[name] = list(dict.fromkeys([*earlier, value if equals else "true"]))
    return values


def _as_written(value: Any) -> Any:
    """Without the empty fields that kubeadm adds or omits when it writes a manifest."""
    if isinstance(value, Mapping):
        fields = {key: _as_written(inner) for key, inner in value.items() if (key, inner) != ("readOnly", False)}
        return {key: inner for key, inner in fields.items() if inner not in (None, "", {}, [])}
    return [_as_written(entry) for entry in value] if isinstance(value, list) else value


def _mounts(container: Mapping[str, Any], spec: Mapping[str, Any]) -> Settings:
    volumes = {str(volume.get("name")): volume for volume in rows(spec.get("volumes"))}
    found = {}
    for mount in rows(container.get("volumeMounts")):
        volume, path = volumes.get(str(mount.get("name")), {}), str(mount.get("mountPath"))
        source = mapping(volume.get("hostPath")).get("path") or " ".join(map(str, _without(volume, "name")))
        if not OPTIONAL_MOUNT.fullmatch(path):
            found[f"{VOLUME}{path}"] = f"{source} ({'read-only' if mount.get('readOnly') else 'writable'})"
    return found


def settings_of(component: str, manifest: str) -> Settings:
    """The manifest's settings by name. Raises ValueError if it is not a pod."""
    pod = mapping(load_yaml(manifest))
    spec = mapping(pod.get("spec"))
    containers = sorted(rows(spec.get("containers")), key=lambda one: one.get("name") != component)
    if not containers:
        raise ValueError("no container")
    main, *sidecars = containers
    found = {
        **dict(_fields(_without(main, "command", "args", "env", "volumeMounts"), "")),
        **dict(_fields(pod.get("metadata"), "metadata")),
        **dict(_fields(_without(spec, "containers", "volumes"), "spec")),
        "command": " ".join(_command_line(main)[0]),
        **{name: " ".join(given) for name, given in flag_values(component, main).items()},
        **_mounts(main, spec),
        **{f"{ENV}{one.get('name')}": _as_json(one) for one in rows(main.get("env"))},
        **{f"container={one.get('name')}": _as_json(one) for one in sidecars},
    }
    return _without(found, *IGNORED, IGNORED_TIMEOUT)


def _shown(name: str, value: str | None) -> str | None:
    if value is None:
        return None
    return shown_value(name, value) if name.startswith("-") else value if _is_public(name) else HIDDEN


def _is_public(name: str) -> bool:
    return name.startswith(VOLUME) or bool(SHOWN_FIELD.fullmatch(name))


def _keep(component: str, name: str, value: str | None) -> str:
    if value is None:
        return ""
    if name.startswith("--"):
        return f"add {name[2:]}: {json.dumps(_shown(name, value))} to {FLAG_VARIABLES[component]}"
    if name.startswith(VOLUME):
        return "add the volume to kube_control_plane_volumes, or its files to kube_control_plane_files"
    return "add it to kube_control_plane_patches"


def _is_upgrade(image: str, wanted: str) -> bool:
    """Whether the wanted image is a later release of the same one. After adopt, etcd's usually is."""
    (name, _colon, tag), (wanted_name, _colon, wanted_tag) = image.rpartition(":"), wanted.rpartition(":")
    old, new = (known_version(one.partition("-")[0]) for one in (tag, wanted_tag))
    return name == wanted_name and old is not None and new is not None and old < new


def _compare(host: str, component: str, running: Settings, stored: Settings, desired: Settings) -> Iterator[Difference]:
    for name in sorted({*running, *desired}):
        current, wanted = running.get(name), desired.get(name)
        if current == wanted or is_left_over(name.removeprefix("--"), wanted, current, stored.get(name)):
            continue
        found = Difference(host, component, name, versus(_shown(name, current), _shown(name, wanted)), ROLLING_RESTART)
        # A setting that is only missing may not have reached this node yet, and adding it discards nothing.
        is_pending = current is None or (name == "image" and _is_upgrade(current, wanted or ""))
        origin = PENDING if is_pending else origin_of(current, stored.get(name), wanted)
        if origin != PENDING:
            yield replace(found, origin=origin, keep=_keep(component, name, current))
        elif (component, name, current) == ("etcd", "image", stored.get(name)):
            # rolling_restart keeps the version that the cluster has stored.
            yield replace(found, playbook="upgrade")
        else:
            yield replace(found, playbook=SITE) if name == ETCD_SERVERS else found


def _compare_stored(component: str, running: Settings, stored: Settings, desired: Settings) -> Iterator[Difference]:
    """Settings that are only wrong in the ConfigMap. A control plane that joins would get them."""
    for name in sorted({*stored, *desired}):
        if running.get(name) == desired.get(name) != stored.get(name):
            found = versus(_shown(name, stored.get(name)), _shown(name, desired.get(name)), "stored")
            playbook = SITE if name == ETCD_SERVERS else ROLLING_RESTART
            yield Difference("", STORED, f"{component}:{name}", found, playbook)


def compare_manifests(host: str, manifests: Mapping[str, Any]) -> Iterator[Difference]:
    """manifests: the result of node_files.read_manifests. If one generated set is unknown, the other stands in."""
    desired = manifests["desired"] or manifests["stored"] or {}
    stored = manifests["stored"] or desired
    for component in (name for name in COMPONENTS if name in desired):
        path = f"{MANIFESTS}/{component}.yaml"
        if component not in manifests["running"]:
            yield Difference(host, component, path, "the manifest is missing", ROLLING_RESTART)
            continue
        try:
            running = settings_of(component, manifests["running"][component])
        except ValueError:
            # The parser's message would quote the file.
            yield Difference(host, component, path, "the manifest is not a valid pod", ROLLING_RESTART, origin=EDITED)
            continue
        before, after = (settings_of(component, one.get(component) or desired[component]) for one in (stored, desired))
        if manifests.get("is_rotating") and running.get(SIGNER_FLAG) != after.get(SIGNER_FLAG):
            yield Difference(host, component, SIGNER_FLAG, "set by an unfinished CA rotation", advice=FINISH)
            running, before, after = (_without(one, SIGNER_FLAG) for one in (running, before, after))
        yield from _compare(host, component, running, before, after)
        yield from _compare_stored(component, running, before, after)
