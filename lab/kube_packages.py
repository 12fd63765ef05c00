# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages of pkgs.k8s.io, with upstream's file lists and dependencies.

They follow cmd/krel/templates/latest in kubernetes/release, for Kubernetes 1.32 and newer: kubeadm depends on nothing,
and nothing depends on cri-tools. The texts are the lab's own, and the packages have no installation scripts.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from lab.debs import Deb
from lab.rpms import Rpm

# A newer patch release in every repository. A normal upgrade of a host's packages must not install it.
NEWER = "99"
PLUGINS = "/opt/cni/bin"
UNIT_PATH = "/usr/lib/systemd/system/kubelet.service"
DROP_IN_PATH = f"{UNIT_PATH}.d/10-kubeadm.conf"
UNIT = """[Unit]
Description=kubelet, from the lab's package
Wants=network-online.target
After=network-online.target
[Service]
ExecStart=/usr/bin/kubelet
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
"""
# The collection must override this file. If it does not, the unknown option stops the kubelet.
DROP_IN = """[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-{environment}
ExecStart=
ExecStart=/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml $KUBELET_EXTRA_ARGS --not-an-option-of-ours
"""
ENVIRONMENT = "KUBELET_EXTRA_ARGS=\n"
DOCUMENT = "A placeholder for upstream's file.\n"
PLUGIN_DOCUMENTS = {f"{PLUGINS}/LICENSE": DOCUMENT, f"{PLUGINS}/README.md": DOCUMENT}
STUB = '#!/bin/sh\necho "The lab does not build $0." >&2\nexit 1\n'


def newer_than(version: str) -> str:
    """The newer patch release that the repository of this version offers."""
    return f"{version.rpartition('.')[0]}.{NEWER}"


@dataclass(frozen=True)
class KubePackages:
    """The packages of one release.

    programs: the bundle's binaries by installed path. Binaries that are missing here are left out of the packages.
    stub: an executable file with STUB, for the binaries that the lab does not build.
    """

    version: str
    cni_version: str
    programs: Mapping[str, Path]
    stub: Path

    def debs(self) -> list[Deb]:
        """The packages for apt. Upstream's build keeps empty directories by putting a hidden file into them."""
        environment = "/etc/default/kubelet"

        def deb(name: str, texts: Mapping[str, str], *depends: str) -> Deb:
            documents = {f"/usr/share/doc/{name}/{file}": DOCUMENT for file in ("LICENSE", "README.md")}
            conffiles = (environment,) if environment in texts else ()
            return Deb(name, self._version(name), depends, self._programs(name), {**texts, **documents}, conffiles)

        kept = {"/var/lib/kubelet/.kubelet-keep": "", "/etc/kubernetes/manifests/.kubelet-keep": ""}
        needs = ("iptables (>= 1.4.21)", "kubernetes-cni (>= 1.2.0)", "mount", "util-linux")
        return [
            deb("kubeadm", {DROP_IN_PATH: DROP_IN.format(environment=environment)}),
            deb("kubectl", {}),
            deb("kubelet", {UNIT_PATH: UNIT, environment: ENVIRONMENT, **kept}, *needs),
            deb("kubernetes-cni", {**PLUGIN_DOCUMENTS, "/etc/cni/net.d/.kubernetes-cni-keep": ""}),
            deb("cri-tools", {}),
        ]

    def rpms(self) -> list[Rpm]:
        """The packages for dnf."""
        environment = "/etc/sysconfig/kubelet"

        def rpm(name: str, texts: Mapping[str, str], directories: tuple[str, ...], *requires: str) -> Rpm:
            documents = {f"/usr/share/licenses/{name}/LICENSE": DOCUMENT, f"/usr/share/doc/{name}/README.md": DOCUMENT}
            programs = {path: str(source) for path, source in self._programs(name).items()}
            return Rpm(name, self._version(name), requires, (), programs, {**texts, **documents}, directories)

        state = ("/var/lib/kubelet", "/etc/kubernetes", "/etc/kubernetes/manifests")
        needs = ("iptables >= 1.4.21", "kubernetes-cni >= 1.2.0", "util-linux")
        return [
            rpm("kubeadm", {DROP_IN_PATH: DROP_IN.format(environment=environment)}, (f"{UNIT_PATH}.d",)),
            rpm("kubectl", {}, ()),
            rpm("kubelet", {UNIT_PATH: UNIT, environment: ENVIRONMENT}, state, *needs),
            rpm("kubernetes-cni", PLUGIN_DOCUMENTS, ("/opt/cni", PLUGINS, "/etc/cni", "/etc/cni/net.d")),
            rpm("cri-tools", {}, ()),
        ]

    def _version(self, name: str) -> str:
        others = {"kubernetes-cni": self.cni_version, "cri-tools": f"{self.version.rpartition('.')[0]}.0"}
        return others.get(name, self.version)

    def _programs(self, name: str) -> dict[str, Path]:
        if name == "cri-tools":
            return {"/usr/bin/crictl": self.stub}
        if name == "kubernetes-cni":
            plugins = {path: source for path, source in self.programs.items() if path.startswith(f"{PLUGINS}/")}
            plugins.pop(f"{PLUGINS}/flannel", None)
            return {**plugins, f"{PLUGINS}/dummy": self.stub}
        return {path: source for path, source in self.programs.items() if path == f"/usr/bin/{name}"}
