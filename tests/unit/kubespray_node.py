# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node in a temporary directory with the layout of kubespray 2.30's defaults and etcd_deployment_type: kubeadm."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import tomllib

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.steps import NodeSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.containerd_toml import toml_lines
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.doubles.api import ApiRequest, FakeApi
from tests.unit.hand_built import ADDRESSES, API, ETCD, MANAGER, SCHEDULER, Document, HandBuiltNode, as_yaml
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

VERSION, BIN, ETC, UNITS = "1.34.3", "/usr/local/bin", "/etc/kubernetes", "/etc/systemd/system"
SSL, SCHEDULER_FILE = f"{ETC}/ssl", f"{ETC}/kubescheduler-config.yaml"
PIDS = {"kubelet": 11, "containerd": 12}
SCHEDULER_CONFIG = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
CONTAINERD_CONFIG = """version = 3
root = "/var/lib/containerd"
[debug]
  level = "info"
[plugins]
  [plugins."io.containerd.cri.v1.runtime"]
    enable_unprivileged_ports = false
    [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
      base_runtime_spec = "/etc/containerd/cri-base.json"
      [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
        SystemdCgroup = true
        BinaryName = "/usr/local/bin/runc"
  [plugins."io.containerd.cri.v1.images".pinned_images]
    sandbox = "registry.k8s.io/pause:3.10.1"
"""
CONTAINERD_DEFAULTS = """root = '/var/lib/containerd'
[grpc]
  address = '/run/containerd/containerd.sock'
[plugins.'io.containerd.cri.v1.images']
  snapshotter = 'overlayfs'
  registry.config_path = ''
[plugins.'io.containerd.snapshotter.v1.overlayfs']
  mount_options = []
[plugins.'io.containerd.cri.v1.runtime']
  enable_unprivileged_ports = true
  cni = {bin_dirs = ['/opt/cni/bin'], conf_dir = '/etc/cni/net.d'}
  containerd.default_runtime_name = 'runc'
  containerd.runtimes.runc.runtime_type = 'io.containerd.runc.v2'
"""
FLAGS = {
    API: (
        *("--bind-address=::", "--anonymous-auth=True", "--profiling=False", "--apiserver-count=1"),
        "--service-node-port-range=30000-32767",
    ),
    MANAGER: ("--bind-address=::", "--allocate-node-cidrs=false"),
    SCHEDULER: ("--bind-address=::", f"--config={SCHEDULER_FILE}"),
    ETCD: ("--election-timeout=5000", "--heartbeat-interval=250", "--auto-compaction-retention=8", "--metrics=basic"),
}


def _as_kubespray_writes(kubelet_config: Document) -> str:
    """Its booleans are capitalized, and one key has a space before the colon."""
    text = as_yaml(kubelet_config).replace(": false\n", ": False\n").replace(": true\n", ": True\n")
    return text.replace("containerRuntimeEndpoint:", "containerRuntimeEndpoint :")


class KubesprayNode:
    """It also stands in for the API."""

    def __init__(self, root: Path, name: str) -> None:
        self.name, self.base = name, HandBuiltNode(name)
        self.host = FakeHost(root, {"systemctl": self._systemctl})
        api = FakeApi().on("GET */configmaps/*", self._config_map)
        self.steps = NodeSteps(self.host, lambda: api, [])
        self._describe_cluster()
        self._write_binaries()
        self._write_services()
        self._write_kubelet_config()
        for path in (
            "ca.crt",
            *(("ca.key", "front-proxy-ca.key", "etcd/ca.key") if self.base.is_control_plane else ()),
        ):
            self.host.write(f"{SSL}/{path}", path)
        Path(self.host.real(f"{ETC}/pki")).symlink_to(self.host.real(SSL))
        if self.base.is_control_plane:
            self._write_manifests()
        else:
            self.host.write(f"{ETC}/manifests/nginx-proxy.yml", "kind: Pod\n")

    def _describe_cluster(self) -> None:
        base, names = self.base, ["etcd.kube-system.svc.cluster.local", "etcd.kube-system", "etcd"]
        etcd = {"imageRepository": "quay.io/coreos", "imageTag": "v3.5.26", "serverCertSANs": names}
        base.cluster["etcd"]["local"] |= {**etcd, "peerCertSANs": list(names)}
        base.cluster |= {
            "apiServer": {"extraArgs": [{"name": "service-node-port-range", "value": "30000-32767"}]},
            "certificatesDir": SSL,
            "controlPlaneEndpoint": f"{ADDRESSES['cp1']}:6443",
            "dns": {"disabled": True, "imageRepository": "registry.k8s.io/coredns", "imageTag": "v1.12.1"},
        }
        base.stored_kubelet["authentication"]["x509"]["clientCAFile"] = f"{SSL}/ca.crt"
        base.stored_kubelet["clusterDNS"] = ["169.254.25.10"]
        base.kube_proxy = {"config.conf": "mode: ipvs\n", "kubeconfig.conf": "    server: https://127.0.0.1:6443\n"}

    def _write_binaries(self) -> None:
        Path(self.host.real("/usr/bin")).mkdir(parents=True)
        for name in ("kubelet", "kubeadm", "containerd", "containerd-shim-runc-v2", "ctr", "runc", "crictl"):
            version = "v2.2.1" if name == "containerd" else f"v{VERSION}"
            self.host.write(f"{BIN}/{name}", f"#!/bin/sh\necho {name} {version}\n").chmod(0o755)
            self.host.programs[f"{BIN}/{name}"] = ok("" if name == "ctr" else version)
        for folder in (BIN, "/usr/bin"):
            for word in ("config", "--config"):
                self.host.programs[f"{folder}/containerd {word}"] = self._dump

    def _dump(self, argv: list[str]) -> Result:
        """Like containerd, merge the file and its imports over the defaults."""
        main = Path(argv[2] if argv[1] == "--config" else self.host.real("/etc/containerd/config.toml"))
        config = tomllib.loads(main.read_text(encoding="utf-8"))
        imports = [tomllib.loads(Path(path).read_text(encoding="utf-8")) for path in config.get("imports", ())]
        return ok("\n".join(toml_lines(merge(tomllib.loads(CONTAINERD_DEFAULTS), config, *imports))))

    def _write_services(self) -> None:
        flags = [
            *("--v=2", f"--node-ip={ADDRESSES[self.name]}", f"--hostname-override={self.name}"),
            *(f"--config={ETC}/kubelet-config.yaml", f"--kubeconfig={ETC}/kubelet.conf"),
            "--runtime-cgroups=/system.slice/containerd.service",
        ]
        kubelet = f"EnvironmentFile=-{ETC}/kubelet.env\nExecStart={BIN}/kubelet \\\n\t$KUBELET_ARGS\n"
        server = ADDRESSES[self.name] if self.base.is_control_plane else "localhost"
        files = {
            f"{UNITS}/kubelet.service": f"[Service]\n{kubelet}",
            f"{UNITS}/containerd.service": f"[Service]\nExecStart={BIN}/containerd\nLimitMEMLOCK=infinity\n",
            f"{ETC}/kubelet.env": f'KUBE_LOG_LEVEL="--v=2"\nKUBELET_ARGS="{flags[3]} \\\n{flags[4]}"\nPATH={BIN}\n',
            f"{ETC}/kubelet.conf": f"    server: https://{server}:6443\n",
            "/etc/containerd/config.toml": CONTAINERD_CONFIG,
            "/var/lib/kubelet/kubeadm-flags.env": 'KUBELET_KUBEADM_ARGS="--pod-infra-container-image=pause"\n',
            f"/proc/{PIDS['kubelet']}/cmdline": "\0".join([f"{BIN}/kubelet", *flags]),
            f"/proc/{PIDS['containerd']}/cmdline": f"{BIN}/containerd",
        }
        for path, text in files.items():
            self.host.write(path, text)

    def _write_kubelet_config(self) -> None:
        shared = {key: value for key, value in self.base.stored_kubelet.items() if key != "logging"}
        own = {"address": ADDRESSES[self.name], "kubeReserved": {"cpu": "100m"}, "protectKernelDefaults": True}
        own |= {
            "containerRuntimeEndpoint": "unix:///var/run/containerd/containerd.sock",
            # The ConfigMap has no thresholds.
            "evictionHard": {"memory.available": "100Mi", "nodefs.available": "1Gi"},
            "resolvConf": "/run/systemd/resolve/resolv.conf",
        }
        self.host.write(f"{ETC}/kubelet-config.yaml", _as_kubespray_writes(shared | own))
        self.host.write("/var/lib/kubelet/config.yaml", as_yaml(self.base.stored_kubelet))

    def _write_manifests(self) -> None:
        base = self.base
        base.mount(SCHEDULER, "kubescheduler-config", SCHEDULER_FILE, readOnly=True)
        base.mount(API, "k8s-certs", SSL)
        plain = base.plain[API]["spec"]
        plain["volumes"] = [{"name": "k8s-certs", "hostPath": {"path": f"{ETC}/pki"}}]
        plain["containers"][0]["volumeMounts"] = [{"name": "k8s-certs", "mountPath": f"{ETC}/pki"}]
        for name, pod in base.pods.items():
            running, default = base.container(name), base.plain[name]["spec"]["containers"][0]
            tag = "v3.5.26" if name == ETCD else f"v{VERSION}"
            running["image"] = f"{'quay.io/coreos' if name == ETCD else 'registry.k8s.io'}/{name}:{tag}"
            default["image"] = f"registry.k8s.io/{name}:{tag}"
            running["command"] += [*FLAGS[name], f"--client-ca-file={SSL}/ca.crt"]
            default["command"] += [f"--client-ca-file={ETC}/pki/ca.crt"]
            if name in (MANAGER, SCHEDULER):
                default["livenessProbe"] = {"httpGet": {"host": "127.0.0.1"}}
            self.host.write(f"{ETC}/manifests/{name}.yaml", as_yaml(pod))
        self.host.write(SCHEDULER_FILE, SCHEDULER_CONFIG)

    def _systemctl(self, argv: list[str]) -> Result:
        unit = argv[-1]
        if "FragmentPath" in argv:
            return ok(f"{UNITS}/{unit}\n")
        pid = PIDS.get(unit.removesuffix(".service"), 0)
        return ok(f"Id={unit}\nMainPID={pid}\n")

    def _config_map(self, request: ApiRequest) -> Document:
        data = {
            "kubeadm-config": {"ClusterConfiguration": as_yaml(self.base.cluster)},
            "kubelet-config": {"kubelet": as_yaml(self.base.stored_kubelet)},
            "kube-proxy": self.base.kube_proxy,
        }
        return {"data": data[request.path.rpartition("/")[2]]}

    def append(self, path: str, text: str) -> None:
        self.host.write(path, (self.host.read_text(path) or "") + text)

    def survey(self) -> Any:
        plain = {name: as_yaml(pod) for name, pod in self.base.plain.items()}
        files = read_node_files(self.host, self.steps.connect, lambda _documents: plain)
        if "found" not in files:
            return survey_host(files)
        # The node's name comes from a certificate, and the hostname from the kernel.
        files["node"] = files["found"]["hostname"] = self.name
        if self.base.is_control_plane:
            files["control_plane"] |= {"nodes": self.base.nodes, "certificate_names": ["127.0.0.1", "localhost"]}
        return survey_host(files)
