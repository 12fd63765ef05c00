# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reset one host, then all of them, then install a new cluster on the same machines."""

from __future__ import annotations

from dataclasses import dataclass

from lab.shell import parallel
from tests.e2e.support import Site
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import (
    problem_of,
    refused,
)

RESET = "playbooks/reset.yml"
CONFIRM = ("-e", "confirm=kubernetes")
# Independent of the collection's own check: prints a line for each leftover of a cluster.
LEFT_SCRIPT = r"""
ip -o link | grep -oE 'cni0|flannel[.0-9]*|kube-ipvs0|veth[0-9a-f]{8}|cilium_[a-z]+|lxc_health|lxc[0-9a-f]{12}'
ip -o link | grep -oE 'vxlan.calico|cali[0-9a-f]{11}'
ip route show proto 80
ipset list -name 2>/dev/null | grep ^cali
for tool in iptables ip6tables; do $tool-save 2>/dev/null | grep -m 3 -E 'KUBE-|CNI-|FLANNEL|CILIUM_|cali[-:]'; done
nft list tables 2>/dev/null | grep -E 'kube-proxy|flannel|calico'
awk '{print $2}' /proc/mounts | grep -E '^/var/lib/kubelet/|^/run/(containerd/io.containerd|netns/cni-|cilium/|calico/)'
for program in kubelet etcd kube-apiserver kube-scheduler kube-controller kube-proxy flanneld cilium- coredns \
    calico-node containerd-shim haproxy keepalived; do pgrep -l "^$program"; done
for path in /etc/kubernetes/*.conf /etc/kubernetes/pki /etc/kubernetes/manifests/* /etc/cni/net.d/* \
    /var/lib/etcd/member /var/lib/kubelet/config.yaml /var/lib/kubelet/pki ~root/.kube/config \
    /etc/systemd/system/kubelet.service /run/flannel /run/cilium /sys/fs/bpf/cilium \
    /etc/sysctl.d/*cilium* /run/calico /var/lib/calico; do
    ls -d "$path" 2>/dev/null
done
ip -o address show to VIP | grep -o VIP
true
"""


@dataclass
class ResetCampaign:
    site: Site
    authority: str = ""

    def left(self, *names: str) -> str:
        """The leftovers of a cluster on these machines."""
        script = LEFT_SCRIPT.replace("VIP", self.site.settings.vip)
        found = parallel(lambda name: self.site.on(name, "sh", "-c", script), names)
        return "; ".join(f"{name}: {', '.join(told.split())}" for name, told in zip(names, found) if told)

    def authority_now(self) -> str:
        return self.site.on("cp1", "sha256sum", "/etc/kubernetes/pki/ca.crt")

    def nodes(self) -> list[str]:
        return self.site.kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}").split()

    def needed(self, name: str) -> str:
        """A host that is still a member must not be reset or changed."""
        run = self.site.play(RESET, "-e", f"nodes={name}", *CONFIRM)
        return refused(run, "remove_node", name) or problem_of(self.site.play("verify"))

    def without_words(self) -> str:
        """Resetting all hosts must be refused without the cluster's name."""
        run = self.site.play(RESET, "-e", "nodes=all", "-e", "confirm=yes")
        return refused(run, "kubernetes") or problem_of(self.site.play("verify"))

    def removed(self) -> str:
        """After a removal, reset must find nothing to do."""
        run = self.site.play("remove_node", "-e", "nodes=w2")
        if problem := problem_of(run):
            return problem
        run = self.site.play(RESET, "-e", "nodes=w2", *CONFIRM)
        return run.problem() or (f"changed: {run.changed()}" if run.changed() else "") or self.left("w2")

    def back(self) -> str:
        """Add the worker."""
        problem = problem_of(self.site.play("add_nodes", "-e", "nodes=w2"))
        return problem or ("" if self.left("w2") else "the search for leftovers finds nothing on a running node")

    def forgotten(self) -> str:
        """Reset a worker whose Node was deleted by hand and that still has everything on its disk."""
        self.site.kubectl("delete", "node", "w2")
        run = self.site.play(RESET, "-e", "nodes=w2", *CONFIRM)
        there = "its Node was created again" if "w2" in self.nodes() else ""
        return run.problem() or there or self.left("w2")

    def everything(self) -> str:
        self.authority = self.authority_now()
        run = self.site.play(RESET, "-e", "nodes=all", *CONFIRM)
        return run.problem() or self.left(*self.site.cluster.names)

    def again(self) -> str:
        """Install a new cluster; it must have a new CA."""
        problem = problem_of(self.site.play("site.yml"))
        return problem or ("it has the old CA" if self.authority_now() == self.authority else "")

    def steps(self) -> Steps:
        """These need a cluster with the worker w2."""
        return (
            ("`reset` of a worker that the cluster has: refused", lambda: self.needed("w2")),
            ("`reset` of a control plane that the cluster has: refused", lambda: self.needed("cp3")),
            ("`reset` of all with a wrong word: refused", self.without_words),
            ("the worker removed, then `reset` by its name: nothing to do", self.removed),
            ("`add_nodes` on the same machine", self.back),
            ("its Node deleted by hand, then `reset` by its name: nothing is left", self.forgotten),
            ("`reset` of all hosts: nothing is left", self.everything),
            ("`site` on the same machines: a new cluster", self.again),
            ("`site` again: nothing changes", lambda: problem_of(self.site.play("site.yml"), unchanged=True)),
        )
