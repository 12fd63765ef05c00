"""The static pod manifests that kubeadm generates from a ClusterConfiguration, reduced to what the plans read."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.steps import FILE_FLAGS
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import extra_args
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import SECTIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import manifest_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.manifest_flags import flag, written_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from tests.model.inventory import ADDRESSES

MOUNTED_FILE = re.compile(r"path: (\S+)\n +type: File\n")


def to_yaml(document: Mapping[str, Any]) -> str:
    return yaml.dump(json.loads(json.dumps(document)), Dumper=yaml.CSafeDumper)


@cache
def from_yaml(text: str) -> dict[str, Any]:
    return dict(yaml.load(text, Loader=yaml.CSafeLoader))


def _pod(name: str, image: str, own: Mapping[str, str], cluster: Mapping[str, Any]) -> str:
    """kubeadm lists its own flags first, and then the extra ones."""
    extra = extra_args(cluster, name)
    flags = [f"--{key}={value}" for key, value in (*sorted(own.items()), *sorted(extra.items()))]
    section = cluster.get(SECTIONS.get(name, ""), {})
    volumes = sorted(section.get("extraVolumes", ()), key=lambda volume: volume["name"])
    mounts = [{key: volume[key] for key in ("mountPath", "name", "readOnly")} for volume in volumes]
    paths = [{"hostPath": {"path": v["hostPath"], "type": v["pathType"]}, "name": v["name"]} for v in volumes]
    container = {"command": [name, *flags], "image": image, "name": name, "volumeMounts": mounts}
    return to_yaml({"kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [container], "volumes": paths}})


def generate(host: str, cluster: Mapping[str, Any]) -> dict[str, str]:
    return dict(_generate(host, json.dumps(cluster, sort_keys=True)))


@cache
def _generate(host: str, configuration: str) -> dict[str, str]:
    cluster, address = json.loads(configuration), ADDRESSES[host]
    peer_url, repository = f"https://{address}:2380", cluster["imageRepository"]
    member = {"name": host, "initial-advertise-peer-urls": peer_url, "initial-cluster": f"{host}={peer_url}"}
    pods = {ETCD: _pod(ETCD, f"{repository}/etcd:{cluster['etcd']['local']['imageTag']}", member, cluster)}
    for name in SECTIONS:
        own = {key: paths[0] for (component, key), paths in FILE_FLAGS.items() if component == name}
        if name == API:
            own |= {"advertise-address": address, "etcd-servers": "https://127.0.0.1:2379", "secure-port": "6443"}
        pods[name] = _pod(name, f"{repository}/{name}:{cluster['kubernetesVersion']}", own, cluster)
    return pods


@dataclass(frozen=True)
class Pod:
    version: str
    flags: frozenset[str]
    mounted_files: tuple[str, ...]
    encryption_config: str


@cache
def parse_pod(manifest: str) -> Pod:
    return Pod(
        version=str(manifest_image(manifest)).rpartition(":")[2].removeprefix("v").removesuffix("-0"),
        flags=frozenset(word for word in written_flags(manifest) if not word.startswith("--advertise-address=")),
        mounted_files=tuple(MOUNTED_FILE.findall(manifest)),
        encryption_config=flag(manifest, "encryption-provider-config"),
    )
