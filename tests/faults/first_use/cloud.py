# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quick start on machines as a provider delivers them: behind NAT and a filter, or with public addresses."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections.abc import Collection, Iterator, Sequence
from functools import partial

import yaml

from lab import faults, nodes, quick_start, version, vmimage
from lab.releases import RELINKED
from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.faults.first_use import cloud_kubelets, cloud_vms
from tests.faults.first_use.cloud_stranger import CLOSED, NODE, PUBLISHED, unless_reaches
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.objects import api_object
from tests.faults.support.steps import Passed, eventually, problem_of, refused
from tests.lanes import KUBE_VERSION

GATEWAY, PLANES, WORKER, NEW_PLANE = "lb1", quick_start.MACHINES, "w1", "cp4"
MACHINES = (GATEWAY, *PLANES, WORKER)
SETUP = (
    "Three containers, which the controller reaches only through a NAT gateway in the lab. They also share a subnet "
    "that connects nothing. The filter is at the interface's ingress hook, which preflight does not read. The last "
    "steps use two VMs, whose lab addresses `kube_node_network` declares public."
)
NAT = """
sysctl -w net.ipv4.ip_forward=1 && ip address add {public}/32 dev eth0 &&
iptables -t nat -A PREROUTING -d {public} -j DNAT --to-destination {private} &&
iptables -t nat -A POSTROUTING -d {private} -j MASQUERADE
"""
# A unit, because the machine must still be behind NAT after a reboot.
BEHIND_NAT = """
cat >/etc/systemd/system/behind-nat.service <<UNIT
[Unit]
Before=ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip rule add to {controller} ipproto tcp blackhole
ExecStart=ip link add lan0 up type bridge
ExecStart=ip address add 192.168.77.{number}/24 dev lan0
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --now behind-nat
"""
FILTER = "table netdev provider {{ chain rules {{ type filter hook ingress device eth0 priority 0; {}; }}; }}"
# The collection's defaults for the protections that init turns on.
UNPROTECTED = {
    "kube_host_packet_filter": False,
    "kube_kubelet_serving_certificates": False,
    "kube_control_plane_authentication": {},
    "kube_control_plane_pod_security": {},
}
POLICY = api_object("networking.k8s.io/v1", "NetworkPolicy", "deny", spec={"podSelector": {}})


def lacks(text: str, *phrases: str) -> str:
    words = " ".join(text.split())
    return next((f"'{phrase}' is not in: {words[-400:]}" for phrase in phrases if phrase not in words), "")


class CloudCampaign:
    def __init__(self, site: Site) -> None:
        self.site, self.settings = site, site.settings
        site.cluster.work /= "cloud"
        site.passes_version = False
        site.version = version.recorded(site.inventory) or site.version

    def play(self, playbook: str, *arguments: str) -> Run:
        return self.site.play(playbook, *arguments, callback="quorum.kubeadm.progress")

    def public(self, name: str) -> str:
        prefix, _dot, number = self.settings.node(name).address.rpartition(".")
        return f"{prefix}.{int(number) + 100}"

    def kubectl(self, *words: str, stdin: str = "") -> str:
        """On the controller, as in the README."""
        binary = self.settings.cache / "bundles" / self.site.version / "bin" / "kubectl"
        argv = [str(binary), f"--kubeconfig={self.site.cluster.kubeconfig}", "--request-timeout=10s", *words]
        result = subprocess.run(argv, input=stdin, capture_output=True, encoding="utf-8", check=False)
        return result.stdout + result.stderr

    def recreate(self, names: Sequence[str], vms: Sequence[str] = ()) -> None:
        self.site.version = KUBE_VERSION
        nodes.down(self.settings)
        shutil.rmtree(self.site.inventory, ignore_errors=True)
        nodes.up(self.settings, names, vmimage.SUITE, vms)

    def init(self, *options: str, addresses: Sequence[str] = ()) -> str:
        site = self.site
        text = quick_start.init(
            self.settings, site.inventory, site.version, "--user=root", *options, addresses=",".join(addresses)
        )
        quick_start.write_overrides(site.inventory, quick_start.lab_variables())
        return text

    def put_behind_nat(self, name: str) -> None:
        private = self.settings.node(name).address
        prefix, _dot, number = private.rpartition(".")
        self.site.on(GATEWAY, "sh", "-c", NAT.format(public=self.public(name), private=private))
        self.site.on(name, "sh", "-c", BEHIND_NAT.format(controller=f"{prefix}.1", number=number))

    def init_behind_nat(self) -> str:
        self.recreate(MACHINES)
        self.site.version = RELINKED
        for name in (*PLANES, WORKER):
            self.put_behind_nat(name)
        text = self.init(addresses=[self.public(name) for name in PLANES])
        return lacks(text, "because the machines reach each other there", "selects another: 192.168.77.0/24")

    def filtered(self, host: str, rules: str, playbook: str, *arguments: str) -> Run:
        self.site.on(host, "nft", FILTER.format(rules))
        try:
            return self.play(playbook, *arguments)
        finally:
            self.site.on(host, "nft", "delete table netdev provider")

    def refused(self) -> str:
        run = self.filtered("cp2", "tcp dport 2379-2380 drop; udp dport 8472 drop", "site")
        return refused(run, "2379/tcp, 2380/tcp, 8472/udp from cp1, cp3 to cp2", "security groups")

    def install(self) -> str:
        problem = problem_of(self.filtered("cp2", "ip protocol icmp drop", "site"))
        contexts = [] if problem else self.kubectl("config", "get-contexts", "-o", "name").split()
        problem += "".join(lacks(self.kubectl("--context", name, "get", "nodes"), "cp3 Ready") for name in contexts)
        return problem or Passed(f"{len(contexts)} contexts")

    def api_defaults(self) -> str:
        curl = "curl -ksw '%{stderr}%{http_code} ' 'https://127.0.0.1:6443/{readyz,api,readyz/etcd}' 2>&1 >/dev/null"
        privileged = self.kubectl("run", "root", "--image=none", "--privileged", "--dry-run=server")
        return lacks(self.site.on("cp1", "sh", "-c", curl), "200 401 401") or lacks(
            privileged, "PodSecurity", "created"
        )

    def add_worker(self) -> str:
        hosts = self.site.inventory / "hosts.yml"
        hosts.write_text(f"{hosts.read_text('utf-8')}# My note.\n", "utf-8")
        run = self.play("init", "-e", f"init_add={self.public(WORKER)}")
        problem = run.problem() or lacks(hosts.read_text("utf-8"), "# My note.", self.settings.node(WORKER).address)
        if problem := problem or lacks(run.text, "quorum.kubeadm.add_nodes", f"-e nodes={WORKER}"):
            return problem
        run = self.filtered(
            "cp1",
            f"ip saddr {self.settings.node(WORKER).address} udp dport 8472 drop",
            "add_nodes",
            "-e",
            f"nodes={WORKER}",
        )
        return lacks(run.text, "arrive: 8472/udp from w1 to cp1") or problem_of(
            self.play("add_nodes", "-e", f"nodes={WORKER}")
        )

    def without_filter(self) -> str:
        """This also shows that the stranger's probes can succeed."""
        self.kubectl("apply", "-f", "-", stdin=json.dumps(POLICY))
        before = self.site.cluster.processes()
        problem = problem_of(self.play("site", "-e", "kube_host_packet_filter=false"))
        status = self.play("status", "-e", "kube_node_network=public output=json").text
        verify = json.dumps(self.play("verify", "-e", "verify_probe_pods=false").verify)
        self.kubectl("delete", "-f", "-", stdin=json.dumps(POLICY))
        return (
            problem
            or lacks(status, "default/deny", "the pod network (8472/udp)", "not encrypted")
            or lacks(verify, "default/deny")
            or unless_reaches(self.site, PUBLISHED | CLOSED)
            or lacks(self.play("site").text, "Packet filter: drop outside traffic", "verify: passed")
            or unless_reaches(self.site)
            or ("" if self.site.cluster.processes() == before else "a process has restarted")
        )

    def flushed(self) -> str:
        def is_loaded() -> bool:
            return "quorum-kubeadm-filter" in self.site.on(WORKER, "nft", "list", "tables")

        for verb in ("start", "reload", "stop"):
            self.site.on(WORKER, "systemctl", verb, "nftables")
            if not is_loaded():
                return f"the filter is gone after systemctl {verb} nftables"
        self.site.on(WORKER, "nft", "flush", "ruleset")
        wait_for("the packet filter", is_loaded, 65, pause=1)
        return ""

    def replace(self) -> str:
        """The worker is off, so it misses the new address."""
        nodes.up(self.settings, [NEW_PLANE])
        self.put_behind_nat(NEW_PLANE)
        address = self.public(NEW_PLANE)
        if problem := self.play("init", "-e", f"init_add={address} init_control_planes={address}").problem():
            return problem
        faults.kill(self.settings, [WORKER])
        run = self.play("replace_node", "-e", f"nodes=cp3 replacement={NEW_PLANE}")
        # Behind NAT, the worker's own address does not respond to this machine.
        nodes.power_on(self.settings, [WORKER], wait=False)
        eventually(lambda: lacks(self.site.on(WORKER, "ss", "-Hltn"), ":22 "))
        if problem := problem_of(run):
            return problem
        hosts = self.site.inventory / "hosts.yml"
        content = yaml.safe_load(hosts.read_text("utf-8"))
        for group in (content["all"], *content["all"]["children"].values()):
            group["hosts"].pop("cp3", None)
        hosts.write_text(yaml.safe_dump(content, sort_keys=False), "utf-8")
        admitted = self.site.on(NODE, "nft", "list", "table", "inet", "quorum-kubeadm-filter")
        return (
            lacks(run.text, "could not update its packet")
            or ("cp3 is still admitted" if self.settings.node("cp3").address in admitted else "")
            or lacks(self.play("status", "-e", "output=json").text, f"drops the traffic of {NEW_PLANE}")
            or problem_of(self.play("site"))
            or problem_of(self.play("verify"))
        )

    def reboot(self) -> str:
        nodes.allow_reboots(self.settings, [NODE, WORKER])
        return problem_of(self.play("reboot", "-e", f"nodes={NODE},{WORKER}")) or unless_reaches(self.site)

    def upgrade(self) -> str:
        self.site.version = KUBE_VERSION
        version.record(self.site.inventory, KUBE_VERSION)
        return problem_of(self.play("upgrade", "-e", f"kube_version={KUBE_VERSION}")) or unless_reaches(self.site)

    def reset(self) -> str:
        problem = self.play("reset", "-e", "nodes=all confirm=kubernetes").problem()
        left = "nft list tables; systemctl list-units --all --plain; find /etc -path '*quorum*'"
        listings = (self.site.on(name, "sh", "-c", left) for name in (*PLANES, NEW_PLANE, WORKER))
        return problem or " ".join(re.findall(r"\S*(?:kubeadm|packet)-filter\S*", " ".join(listings)))

    def with_vip(self) -> str:
        self.recreate(PLANES)
        self.init("-e", f"kube_vip={self.settings.vip}")
        run = self.play("site", "-e", json.dumps(UNPROTECTED))
        return (
            problem_of(run)
            or lacks(run.text, "through a local proxy")
            or lacks(self.kubectl("cluster-info"), f"running at https://{self.settings.vip}:8443")
        )

    def protect_later(self) -> str:
        """The steps of docs/certificates.md. The first restart also applies the API servers' other settings."""
        unverified = {"kube_control_plane_api_server_args": {"kubelet-certificate-authority": ""}}
        return (
            problem_of(self.play("rolling_restart", "-e", json.dumps(unverified)))
            or problem_of(self.play("rolling_restart", "-e", "roll_only=kube_control_plane"))
            or problem_of(self.play("site"))
            or cloud_kubelets.kubelets_are_verified(self.site, workers=())
            or self.api_defaults()
            or lacks(self.site.on(NODE, "nft", "list", "tables"), "quorum-kubeadm-filter")
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    campaign = CloudCampaign(site)
    steps: numbered_steps.Steps = [
        ("behind NAT, `init` finds the network in which the machines reach each other", campaign.init_behind_nat),
        ("`site` names three filtered ports, and changes nothing", campaign.refused),
        ("`site` passes although ICMP is filtered, and kubectl works through the NAT", campaign.install),
        ("anonymous requests are limited, and a privileged pod gets a warning", campaign.api_defaults),
        ("`init_add` adds a worker, which joins only once VXLAN passes", campaign.add_worker),
        ("a stranger reaches only SSH, the API, a NodePort and a host port", partial(unless_reaches, site)),
        ("without the filter it reaches everything, `status` warns, and `site` restores it", campaign.without_filter),
        ("the API servers verify the kubelets", partial(cloud_kubelets.kubelets_are_verified, site)),
        (
            "the timer approves a kubelet's new certificate, but not one for another machine's address",
            partial(cloud_kubelets.timer_approves_only_known_addresses, site),
        ),
        ("the filter survives nftables.service and a flush", campaign.flushed),
        ("a worker that was off during a replacement is named, and `site` updates its filter", campaign.replace),
        ("the ports stay closed after `reboot`", campaign.reboot),
        ("the ports stay closed after `upgrade`", campaign.upgrade),
        ("`reset` removes the filter", campaign.reset),
        ("`init` adds a VIP to the local proxies", campaign.with_vip),
        ("that cluster, built without `init`'s protections, turns them on while it runs", campaign.protect_later),
    ]
    return numbered_steps.run(site, {1: steps, 21: cloud_vms.steps(campaign)}, only)
