# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel modules, features and sysctls. Read from files, because modprobe fails for built-in modules in containers."""

from __future__ import annotations

import os
import re
import zlib
from collections.abc import Iterable

from .facts import CGROUP_ROOT
from .host import Host

# Kernel options whose name differs from the module's name.
OPTIONS = {
    "overlay": "OVERLAY_FS",
    "br_netfilter": "BRIDGE_NETFILTER",
    "ip_tables": "IP_NF_IPTABLES",
    "rbd": "BLK_DEV_RBD",
    "ceph": "CEPH_FS",
    "nfnetlink_queue": "NETFILTER_NETLINK_QUEUE",
    "nf_conntrack_netlink": "NF_CT_NETLINK",
    "ip6_tables": "IP6_NF_IPTABLES",
    "xt_addrtype": "NETFILTER_XT_MATCH_ADDRTYPE",
    "xt_comment": "NETFILTER_XT_MATCH_COMMENT",
    "xt_conntrack": "NETFILTER_XT_MATCH_CONNTRACK",
    "xt_mark": "NETFILTER_XT_MARK",
    "xt_MASQUERADE": "NETFILTER_XT_TARGET_MASQUERADE",
    "xt_nat": "NETFILTER_XT_NAT",
    "xt_statistic": "NETFILTER_XT_MATCH_STATISTIC",
}
# The iptables rules of kube-proxy and the pod networks use these. The kernel loads them on demand.
XTABLES = ("nft_compat", *(name for name in OPTIONS if name.startswith("xt_")))
# Since Enterprise Linux 10, these are in a package that cloud images lack.
EXTRA_MODULES = ("br_netfilter", *XTABLES)
EL_RELEASE = re.compile(r"(?P<version>.+\.el[1-9]\d(?:[._][\w.]*)?\.(?:x86_64|aarch64))(?:\+(?P<variant>[\w-]+))?")
# The options that kubeadm's preflight requires, and those that it adds for each cgroup version. | separates aliases.
REQUIRED_OPTIONS = (
    "NAMESPACES", "NET_NS", "PID_NS", "IPC_NS", "UTS_NS", "CGROUPS", "CGROUP_PIDS", "CGROUP_SCHED", "CPUSETS", "MEMCG",
    "FAIR_GROUP_SCHED", "INET", "EXT4_FS", "PROC_FS", "NETFILTER_XT_MATCH_COMMENT",
    "NETFILTER_XT_TARGET_REDIRECT|IP_NF_TARGET_REDIRECT",
)  # fmt: skip
CGROUP_V1_OPTIONS, CGROUP_V2_OPTIONS = ("CGROUP_CPUACCT", "CGROUP_DEVICE", "CGROUP_FREEZER"), ("CGROUP_BPF",)
# Where kubeadm looks for the configuration after /proc/config.gz.
CONFIG_PATHS = (
    "/boot/config-{}",
    "/usr/src/linux-{}/.config",
    "/usr/src/linux/.config",
    "/usr/lib/modules/{}/config",
    "/usr/lib/ostree-boot/config-{}",
    "/usr/lib/kernel/config-{}",
    "/usr/src/linux-headers-{}/.config",
    "/lib/modules/{}/build/.config",
)
# Paths that exist only if the kernel has the feature.
FEATURE_PATHS = {
    "br_netfilter": "/proc/sys/net/bridge",
    "nf_conntrack": "/proc/sys/net/netfilter/nf_conntrack_max",
    "ip_tables": "/proc/net/ip_tables_names",
    "ip_vs": "/proc/sys/net/ipv4/vs",
}
FEATURES = ("overlay", "br_netfilter", "vxlan", "wireguard", "nf_conntrack", "ip_tables", "nf_tables", "ip_vs")
SYSCTLS = (
    "net.ipv4.ip_forward",
    "net.ipv6.conf.all.forwarding",
    "net.bridge.bridge-nf-call-iptables",
    "net.bridge.bridge-nf-call-ip6tables",
    "net.ipv4.ip_nonlocal_bind",
    "vm.overcommit_memory",
    "vm.panic_on_oom",
    "kernel.panic",
    "kernel.panic_on_oops",
    "fs.inotify.max_user_instances",
    "fs.inotify.max_user_watches",
)
READY, LOADABLE, MISSING = "ready", "loadable", "missing"


class Kernel:
    """Determines which kernel modules are available, reading each of the kernel's lists only once."""

    def __init__(self, host: Host, release: str = "") -> None:
        self.host = host
        self.release = release or os.uname().release
        self._lists: dict[str, str] = {}

    def state(self, name: str) -> str:
        """ready (loaded or built in), loadable, or missing."""
        name = name.replace("-", "_")
        if self._is_live(name) or self._in_list("modules.builtin", name) or self._is_configured(name, "y"):
            return READY
        return LOADABLE if self._in_list("modules.dep", name) else MISSING

    def features(self, modules: Iterable[str] = ()) -> dict[str, bool]:
        """Whether Kubernetes' features and these modules are available, now or after loading an installed module."""
        found = {name: self.state(name) != MISSING for name in (*FEATURES, *modules)}
        found["ip_tables_or_nft"] = (found["ip_tables"] or found["nf_tables"]) and self._may_have_ipv4_tables()
        # Without a list of modules, as in a container, there is no telling what the kernel can load on demand.
        if self.has_module_list:
            found |= {name: self.state(name) != MISSING for name in XTABLES}
        return found

    @property
    def has_module_list(self) -> bool:
        return self.host.exists(f"/lib/modules/{self.release}/modules.dep")

    @property
    def has_config(self) -> bool:
        """Whether kubeadm will find the kernel's configuration. As a last resort, it loads the module `configs`."""
        return bool(self._config().strip()) or self.state("configs") != MISSING

    def missing_options(self) -> list[str]:
        """Those that kubeadm requires. Empty if the configuration cannot be read."""
        if not self._config().strip():
            return []
        enabled = set(re.findall(r"\nCONFIG_(\w+)=[ym]", self._config()))
        is_v2 = self.host.exists(f"{CGROUP_ROOT}/cgroup.controllers")
        required = (*REQUIRED_OPTIONS, *(CGROUP_V2_OPTIONS if is_v2 else CGROUP_V1_OPTIONS))
        return [f"CONFIG_{name.partition('|')[0]}" for name in required if enabled.isdisjoint(name.split("|"))]

    def missing_packages(self) -> list[str]:
        """The packages with this kernel's EXTRA_MODULES, and with those of newer kernels that await a reboot."""
        if not (_extra_package(self.release) and self.has_module_list and self.host.exists("/usr/bin/dnf")):
            return []
        if all(self.state(name) != MISSING for name in EXTRA_MODULES):
            return []
        newer = [name for name in self.host.names("/lib/modules") if _numbers(name) > _numbers(self.release)]
        installed = [name for name in newer if Kernel(self.host, name).has_module_list]
        return [package for package in map(_extra_package, (self.release, *installed)) if package]

    def _may_have_ipv4_tables(self) -> bool:
        """Both frameworks can be built without them. An unreadable configuration proves nothing."""
        return not self._config().strip() or bool(re.search(r"\nCONFIG_(NF_TABLES_IPV4|IP_NF_NAT)=", self._config()))

    def _is_live(self, name: str) -> bool:
        if self.host.exists(f"/sys/module/{name}") or (name in FEATURE_PATHS and self.host.exists(FEATURE_PATHS[name])):
            return True
        return name in self._text("filesystems", "/proc/filesystems").split()

    def _in_list(self, listing: str, name: str) -> bool:
        text = self._text(listing, f"/lib/modules/{self.release}/{listing}")
        pattern = re.escape(name).replace("_", "[_-]")
        return bool(re.search(rf"^(?:[^\s:]*/)?{pattern}\.ko(?:\.[a-z0-9]+)?(?::|$)", text, re.MULTILINE))

    def _is_configured(self, name: str, value: str) -> bool:
        return f"\nCONFIG_{OPTIONS.get(name, name.upper())}={value}\n" in self._config()

    def _config(self) -> str:
        if "config" not in self._lists:
            self._lists["config"] = self._read_config()
        return self._lists["config"]

    def _read_config(self) -> str:
        packed = self.host.read_bytes("/proc/config.gz")
        if packed is None:
            texts = (self.host.read_text(path.format(self.release)) for path in CONFIG_PATHS)
            return "\n" + next(filter(None, texts), "")
        try:
            return "\n" + zlib.decompress(packed, 31).decode("utf-8", "replace")
        except zlib.error:
            return ""

    def _text(self, key: str, path: str) -> str:
        if key not in self._lists:
            self._lists[key] = self.host.read_text(path) or ""
        return self._lists[key]


def _numbers(release: str) -> list[int]:
    """Without the distribution tag, so that 55.9.1.el10_0 is newer than 55.el10."""
    return [int(number) for number in re.findall(r"\d+", release.partition(".el")[0])]


def _extra_package(release: str) -> str:
    """Empty unless this is a stock kernel of Enterprise Linux 10 or newer."""
    found = EL_RELEASE.fullmatch(release)
    return "-".join(filter(None, ("kernel", found["variant"], "modules-extra", found["version"]))) if found else ""


def sysctl_path(name: str) -> str:
    """The path of a sysctl. As in sysctl(8), `net.ipv4.conf.eth0/1.rp_filter` refers to interface eth0.1."""
    return "/proc/sys/" + name.translate(str.maketrans("./", "/."))


def read_sysctl(host: Host, name: str) -> str | None:
    text = host.read_text(sysctl_path(name))
    return None if text is None else " ".join(text.split())


def read_kernel(host: Host, modules: Iterable[str] = ()) -> dict[str, object]:
    sysctls = {name: read_sysctl(host, name) for name in SYSCTLS}
    kernel = Kernel(host)
    return {
        "features": kernel.features(modules),
        "sysctls": sysctls,
        "has_config": kernel.has_config,
        "missing_options": kernel.missing_options(),
        "missing_packages": kernel.missing_packages(),
    }
