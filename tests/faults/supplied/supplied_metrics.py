# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prometheus Adapter and OpenCost. Both read Debian's Prometheus, which runs as a service on the control plane."""

from __future__ import annotations

import json
import shutil

from lab.podman import inside
from lab.shell import run
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import Object, api_object, autoscaled
from tests.faults.support.steps import Passed
from tests.promtool import program

ADAPTER, OPENCOST, APP, METRIC = "prometheus-adapter", "opencost", "queue", "queue_length"
UNIT, FOLDER, PORT = "workload-prometheus", "/var/lib/workload-prometheus", 9091
KUBELET_CLIENT = "/etc/kubernetes/pki/apiserver-kubelet-client"
# OpenCost serves its metrics on this port, and the application does the same.
METRICS_PORT = 9003
MAX_REPLICAS = 3
PODS_JOB = {"job_name": "pods", "honor_labels": True, "file_sd_configs": [{"files": ["pods.json"]}]}
CADVISOR_JOB = {
    "job_name": "cadvisor",
    "scrape_interval": "60s",
    "scheme": "https",
    "metrics_path": "/metrics/cadvisor",
    "tls_config": {
        "cert_file": f"{KUBELET_CLIENT}.crt",
        "key_file": f"{KUBELET_CLIENT}.key",
        "insecure_skip_verify": True,
    },
}


def application(image: str, length: int) -> list[Object]:
    """A Deployment whose pods each report this queue length, and an autoscaler that aims for 10."""
    container = {
        "name": APP,
        "image": image,
        "args": ["porter"],
        "env": [{"name": f"SERVE_PORT_{METRICS_PORT}", "value": f"{METRIC} {length}\n"}],
        "ports": [{"containerPort": METRICS_PORT}],
        "resources": {"requests": {"cpu": "100m"}},
    }
    metric = {"metric": {"name": METRIC}, "target": {"type": "AverageValue", "averageValue": "10"}}
    scaled = autoscaled(APP, container, {"type": "Pods", "pods": metric}, MAX_REPLICAS, APP)
    return [api_object("v1", "Namespace", APP), *scaled]


class MetricsSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site, self.lab = cluster, cluster.site, cluster.site.settings

    def start_prometheus(self) -> str:
        """Start a Prometheus without data, and return its URL."""
        folder, address = self.site.work / UNIT, f"{self.lab.node(self.site.admin).address}:{PORT}"
        folder.mkdir(exist_ok=True)
        shutil.copy(program("prometheus"), folder)
        nodes = self.cluster.field(APP, "nodes", ".items[*].metadata.name").split()
        kubelets = [
            {"targets": [f"{self.lab.node(name).address}:10250"], "labels": {"instance": name}} for name in nodes
        ]
        jobs = [PODS_JOB, {**CADVISOR_JOB, "static_configs": kubelets}]
        config = {"global": {"scrape_interval": "5s"}, "scrape_configs": jobs}
        (folder / "config.yml").write_text(json.dumps(config), encoding="utf-8")
        self.stop_prometheus()
        run(["podman", "cp", folder, f"{self.lab.container(self.site.admin)}:{FOLDER}"])
        unit = ("systemd-run", "--collect", f"--unit={UNIT}", f"--working-directory={FOLDER}")
        flags = ("--config.file=config.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}")
        self.site.on(self.site.admin, *unit, f"{FOLDER}/prometheus", *flags)
        self.discover_pods()
        return f"http://{address}"

    def discover_pods(self) -> None:
        """Update the scrape targets, because Debian builds Prometheus without service discovery for Kubernetes."""
        targets = [
            {"targets": [f"{address}:{METRICS_PORT}"], "labels": {"namespace": name, "pod": pod["metadata"]["name"]}}
            for name in (APP, OPENCOST)
            for pod in self.site.get("-n", name, "pods")["items"]
            if (address := pod["status"].get("podIP"))
        ]
        self.site.on(self.site.admin, "sh", "-c", f'printf %s "$1" >{FOLDER}/pods.json', "write", json.dumps(targets))

    def stop_prometheus(self) -> None:
        inside(self.lab, self.site.admin, f"systemctl stop {UNIT}; rm -rf {FOLDER}")

    def install(self, name: str, **settings: str) -> str:
        self.site.apply(*application(self.cluster.image, 0))
        return self.cluster.install([name], {name: {"prometheus_url": self.start_prometheus(), **settings}})

    def scale(self, length: int, replicas: int) -> None:
        self.site.apply(*application(self.cluster.image, length))

        def is_scaled() -> bool:
            self.discover_pods()
            return self.cluster.field(APP, f"deployment/{APP}", ".spec.replicas") == str(replicas)

        self.cluster.wait(f"The autoscaler's change to {replicas}", is_scaled)

    def scales(self) -> str:
        self.scale(30, MAX_REPLICAS)
        self.scale(0, 1)
        return ""

    def cpu_cost(self) -> float:
        path = f"/api/v1/namespaces/{OPENCOST}/services/{OPENCOST}:{METRICS_PORT}/proxy/allocation/compute"
        answer = json.loads(self.site.kubectl("get", "--raw", f"{path}?window=10m&resolution=1m&aggregate=namespace"))
        return float(sum(window[APP]["cpuCost"] for window in answer["data"] if APP in (window or {})))

    def has_cost(self) -> str:
        self.discover_pods()
        self.cluster.wait("The namespace's cost", self.cpu_cost)
        return Passed(f"a CPU cost of {self.cpu_cost():.5f}")

    def remove(self, name: str) -> str:
        self.cluster.delete_namespace(APP)
        self.stop_prometheus()
        return self.cluster.uninstall(name)


def adapter_steps(cluster: SuppliedCluster) -> Steps:
    metrics = MetricsSteps(cluster)
    return [
        ("`site` installs Prometheus Adapter, and `verify` finds custom metrics", lambda: metrics.install(ADAPTER)),
        ("a custom metric scales a Deployment from one pod to three, and back", metrics.scales),
        ("`remove_addon` removes Prometheus Adapter and its API", lambda: metrics.remove(ADAPTER)),
    ]


def opencost_steps(cluster: SuppliedCluster) -> Steps:
    metrics = MetricsSteps(cluster)
    return [
        ("`site` installs OpenCost", lambda: metrics.install(OPENCOST, cpu_price="730", memory_price="73")),
        ("a namespace has a cost", metrics.has_cost),
        ("`remove_addon` removes OpenCost", lambda: metrics.remove(OPENCOST)),
    ]
