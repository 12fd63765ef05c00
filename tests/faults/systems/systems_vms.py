# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `systems` that need another kernel: the switch from IPVS, and an arm64 worker."""

from __future__ import annotations

import json
import time

import yaml

from lab import arm64, inventory, nodes, quick_start, vmimage, vmvars
from lab.podman import VM_USER
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.faults.addons.addons_example import pack
from tests.faults.first_use.cloud import CloudCampaign, lacks
from tests.faults.first_use.quick_start_lab import NODES, with_hosts
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, problem_of
from tests.faults.support.web_traffic import WebTraffic
from tests.faults.vms.vm_cluster import MINUTES, PATIENT

PLANE, WORKER = "cp1", "w1"
NODE_PORT = 30080
IPVS_STATE = "ls /sys/class/net; cat /proc/net/ip_vs; ipset list -name; iptables-save; nft list tables"
IPVS_TRACES = ("kube-ipvs0", "TCP  ", "KUBE-CLUSTER-IP")
# The Service may lose requests while kube-proxy replaces its rules, but must then recover by itself.
INTERRUPTION_SECONDS = 30.0
EMULATED = "kube_timeout_factor=5 verify_timeout=900 ansible_timeout=120"


class VmCampaign(CloudCampaign):
    def patiently(self, playbook: str, *arguments: str, options: str = PATIENT) -> Run:
        self.site.minutes = 2 * MINUTES
        return self.play(playbook, "-e", options, *arguments)

    def set_mode(self, mode: str) -> None:
        variables = {"kube_preflight_min_cpus_control_plane": 1, "kube_source": "bundle", **vmvars.ONE_CPU}
        variables["ansible_ssh_common_args"] = inventory.SSH_ARGS
        variables["kube_control_plane_coredns_replicas"] = 1
        variables["kube_control_plane_kube_proxy_config"] = {"mode": mode}
        quick_start.write_overrides(self.site.inventory, variables)

    def ipvs_traces(self) -> list[str]:
        state = self.site.on(PLANE, "sh", "-c", IPVS_STATE)
        return [trace for trace in IPVS_TRACES if trace in state]

    def install_with_ipvs(self) -> str:
        self.recreate([PLANE], [PLANE])
        self.init(f"--user={VM_USER}", addresses=[self.settings.node(PLANE).address, ""])
        self.set_mode("ipvs")
        problem = problem_of(self.patiently("site", "-e", "kube_host_swap=off"))
        return problem or ("" if self.ipvs_traces() == list(IPVS_TRACES) else "kube-proxy does not use IPVS")

    def warnings(self) -> str:
        runs = [self.play("status"), self.play("upgrade", "--check", "-e", "allow_downtime=true")]
        return "".join(run.problem() or lacks(run.text, "IPVS", "nftables") for run in runs)

    def publish_service(self) -> WebTraffic:
        traffic = WebTraffic(f"{self.settings.node(PLANE).address}:{NODE_PORT}", "web", "/hostname")
        image = f"--image={release(self.site.version).test_image}"
        self.kubectl("run", "web", image, "--labels=app=web", "--", "netexec")
        self.kubectl("create", "service", "nodeport", "web", "--tcp=8080", f"--node-port={NODE_PORT}")
        wait_for("The Service", lambda: not traffic.once().error, 180, pause=1)
        return traffic

    def switch_to_nftables(self) -> str:
        self.set_mode("nftables")
        with self.publish_service() as traffic:
            run = self.patiently("site", "-e", "kube_host_swap=off")
        lost = sum(bool(outcome.error) or outcome.seconds > 1 for outcome in traffic.new) / 10
        if problem := problem_of(run) or lacks(run.text, "Interruption:"):
            return problem
        if left := self.ipvs_traces():
            return f"the switch has left {left}"
        if "IPVS" in self.play("status").text:
            return "status still warns about IPVS"
        if lost > INTERRUPTION_SECONDS:
            return f"the Service was down for {lost:g} s: {traffic.summary()}"
        if error := traffic.once().error:
            return f"the Service no longer responds: {error}"
        return Passed(traffic.summary())

    def create_mixed_machines(self) -> str:
        site, settings = self.site, self.settings
        own_bundle = arm64.make_bundle(settings.cache, release(site.version))
        self.recreate([PLANE])
        nodes.up(settings, [WORKER], vmimage.ARM, [WORKER])
        self.init("--user=root", addresses=[settings.node(PLANE).address, ""])
        hosts = site.inventory / "hosts.yml"
        content = with_hosts(yaml.safe_load(hosts.read_text("utf-8")), {WORKER: settings.node(WORKER).address}, [NODES])
        content["all"]["hosts"][WORKER] |= {
            **vmvars.LOGIN,
            **vmvars.PER_HOST,
            "kube_bundle_file": pack(own_bundle, site.cluster.work),
        }
        hosts.write_text(yaml.safe_dump(content, sort_keys=False), "utf-8")
        variables = quick_start.lab_variables() | {"kube_bundle_share": True, "kube_bundle_dir": "/var/lib/bundle"}
        variables["kube_bundle_file"] = pack(settings.cache / "bundles" / site.version, site.cluster.work)
        quick_start.write_overrides(site.inventory, variables)
        return Passed(site.on(WORKER, "uname", "--machine", "--kernel-release"))

    def install_mixed(self) -> str:
        began = time.monotonic()
        run = self.patiently("site", options=EMULATED)
        if problem := problem_of(run):
            return problem
        listed = json.loads(self.kubectl("get", "nodes", "-o", "json"))["items"]
        found = {node["metadata"]["name"]: node["status"]["nodeInfo"]["architecture"] for node in listed}
        note = f"`site` took {time.monotonic() - began:.0f} s; verify: {run.verify['counts']}"
        return Passed(note) if found == {PLANE: "amd64", WORKER: "arm64"} else f"the nodes are {found}"


def groups(site: Site) -> dict[int, Steps]:
    campaign = VmCampaign(site)
    return {
        21: [
            ("`site` with kube-proxy in IPVS mode", campaign.install_with_ipvs),
            ("`status` and `upgrade` warn that IPVS is going away", campaign.warnings),
            ("`site` switches to nftables while a NodePort is probed, and IPVS is gone", campaign.switch_to_nftables),
        ],
        31: [
            ("an x86_64 control plane node and an arm64 worker boot", campaign.create_mixed_machines),
            ("`site` installs each from its own bundle, and `verify` passes", campaign.install_mixed),
        ],
    }
