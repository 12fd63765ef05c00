# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build Cilium on demand: an extended bundle with its images, its chart, and helm to render the chart.

The chart values that only containers need are in the lab's inventory.
"""

from __future__ import annotations

import gzip
import sys
import tarfile
from pathlib import Path
from typing import Any

from lab import extended, golang
from lab.cache import cached, content_key, file_sha256, point
from lab.components import Component, components
from lab.debian import debootstrap, slim
from lab.images import BASE_SYMLINKS, SUITE, Image, Layer
from lab.nodes import BUNDLES
from lab.releases import Release
from lab.settings import CHECKOUT

# The collection pins the Cilium version and the upstream image names.
sys.path.append(str(CHECKOUT / ".build" / "collections"))
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES

NAME = "cilium"
MODULE = "github.com/cilium/cilium"
VERSION = RELEASES[NAME].version
HELM_VERSION = "3.22.2"
# This compiles much faster, and no packet passes through Go code. The runtime and the BPF loader stay optimized.
UNOPTIMIZED = ("all=-dwarf=false -N -l", "std=-dwarf=false", "github.com/cilium/ebpf/...=-dwarf=false")
# A migration from flannel needs a second pod range.
POOL = "10.245.0.0/16"

AGENT, OPERATOR = "cilium-agent", "cilium-operator-generic"
# Maps Go's default output names to the usual binary names.
PROGRAMS = {
    "daemon": AGENT,
    "mount": "cilium-mount",
    "operator": OPERATOR,
    "responder": "cilium-health-responder",
    "sysctlfix": "cilium-sysctlfix",
}
# These binaries go to /usr/bin in the agent image. The CNI plugin goes to /opt/cni/bin.
AGENT_PROGRAMS = (
    AGENT, "cilium-dbg", "cilium-health", "cilium-health-responder", "cilium-mount", "cilium-sysctlfix", "hubble",
)  # fmt: skip
PLUGIN = "cilium-cni"
# The chart runs these scripts in the agent image. The paths are relative to Cilium's source.
SCRIPTS = (
    "images/cilium/init-container.sh",
    "plugins/cilium-cni/cni-uninstall.sh",
    "plugins/cilium-cni/install-plugin.sh",
)
# Each node compiles the BPF programs from these sources. The upstream image omits the same files.
SOURCES, SOURCES_TARGET = "bpf", "var/lib/cilium/bpf"
NO_SOURCES = (".gitignore", "Makefile", "Makefile.bpf", "complexity-tests", "custom", "tests")

PACKAGES = (
    "base-files", "bash", "bpftool", "ca-certificates", "clang-19", "coreutils", "dash", "findutils", "grep",
    "iproute2", "ipset", "iptables", "kmod", "libc-bin", "mount", "nftables", "sed", "util-linux",
)  # fmt: skip
SYMLINKS = {
    **BASE_SYMLINKS,
    "usr/bin/cilium": "cilium-dbg",
    "usr/bin/clang": "clang-19",
    # The chart mounts /var/run/cilium, but the agent uses /run/cilium.
    "var/run": "/run",
}
# Compiling BPF programs needs neither system headers nor libraries.
SMALLER = r"""
set -e
cd "$1"
rm -rf usr/include usr/lib/gcc usr/lib/llvm-19/include usr/lib/llvm-19/lib/clang
find usr/lib -name '*.a' -delete
find usr/lib -regextype posix-extended -regex '.*/lib(clang-19|asan|hwasan|lsan|tsan|ubsan)\.so.*' -delete
"""

CHART = "install/kubernetes/cilium"
# Files with these suffixes only generate other files of the chart.
TEMPLATES = (".tmpl", ".gotmpl")


def component(version: str = VERSION) -> Component:
    """All Cilium binaries. The operator is the generic one, without cloud provider support."""
    # Cilium expects three fields: the version, the commit, and the commit time.
    stamp = f"'{MODULE}/pkg/version.ciliumVersion={version} unknown 1970-01-01T00:00:00+00:00'"
    tags = "osusergo,ipam_provider_operator"
    return Component(NAME, version, tags=tags, stamps=(stamp,), rename=PROGRAMS, gcflags=UNOPTIMIZED)


def helm(cache: Path) -> Path:
    """Build or reuse helm for the controller, and return its directory, `<cache>/helm`."""
    point(cache / "helm", Component("helm", HELM_VERSION, gcflags=UNOPTIMIZED).build(cache))
    return cache / "helm"


def _source(cache: Path, version: str) -> Path:
    return golang.sources(cache, component(version).module, MODULE)


def agent_image(ref: str, built: Path, loopback: Path, source: Path) -> Image:
    """Describe the agent image. `loopback` is the CNI plugin for nodes that lack it, `source` is Cilium's source."""
    files = {f"usr/bin/{name}": built / name for name in AGENT_PROGRAMS}
    files |= {f"opt/cni/bin/{PLUGIN}": built / PLUGIN, "cni/loopback": loopback}
    files |= {Path(script).name: source / script for script in SCRIPTS}
    folder = source / SOURCES
    for path in sorted(path for path in folder.rglob("*") if path.is_file()):
        name = path.relative_to(folder)
        if name.parts[0] not in NO_SOURCES:
            files[f"{SOURCES_TARGET}/{name}"] = path
    return Image(ref, files, command=("/usr/bin/cilium-dbg",), on_debian=True)


def operator_image(ref: str, built: Path) -> Image:
    return Image(ref, {f"usr/bin/{OPERATOR}": built / OPERATOR}, command=(f"/usr/bin/{OPERATOR}",))


def references(version: str) -> list[str]:
    """Return the references of the agent image and the operator image."""
    return [f"{image.name}:v{version}" for image in RELEASES[NAME].images]


def _base(cache: Path) -> Layer:
    """Return the agent's base layer, with Debian's compiler and packet filter tools."""

    def make(work: Path) -> None:
        debootstrap(SUITE, "extract", PACKAGES, work / "full.tar", [f"--extract-hook={SMALLER}"])
        slim(work / "full.tar", work / "layer.tar", SYMLINKS)
        (work / "full.tar").unlink()

    path = cached(cache, "layers", NAME, content_key(SUITE, PACKAGES, SYMLINKS, SMALLER), make) / "layer.tar"
    return Layer(path, file_sha256(path))


def make_cilium_bundle(cache: Path, release: Release, version: str = VERSION) -> Path:
    """Build or reuse the release's bundle with Cilium's images."""
    built, source = component(version).build(cache), _source(cache, version)
    loopback = components(release)["cni-plugins"].build(cache) / "loopback"
    agent, operator = references(version)
    images = [agent_image(agent, built, loopback, source), operator_image(operator, built)]
    archive = extended.image_archive(cache, f"{NAME}-{version}", images, _base(cache))
    return extended.make_extended_bundle(cache, release, f"{NAME}-{version}", [archive])


def chart(cache: Path, version: str = VERSION) -> Path:
    """Pack the chart as upstream does. The checksum differs, because upstream also adds the image digests."""
    source = _source(cache, version) / CHART
    key = content_key(version, Path(__file__))
    made = cached(cache, "charts", f"{NAME}-{version}", key, lambda work: pack(source, NAME, work / _archive(version)))
    return made / _archive(version)


def _archive(version: str) -> str:
    return f"{NAME}-{version}.tgz"


def pack(source: Path, name: str, target: Path) -> None:
    """Pack a chart. The same files always give the same archive."""
    with (
        target.open("wb") as stream,
        gzip.GzipFile("", "wb", fileobj=stream, mtime=0) as packed,
        tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT) as archive,
    ):
        for path in sorted(path for path in source.rglob("*") if path.is_file() and path.suffix not in TEMPLATES):
            entry = tarfile.TarInfo(f"{name}/{path.relative_to(source)}")
            entry.size, entry.mode = path.stat().st_size, 0o644
            with path.open("rb") as content:
                archive.addfile(entry, content)


def variables(cache: Path, release: Release, version: str = VERSION) -> dict[str, Any]:
    """Return the extra variables that point Ansible to the bundle and the chart."""
    path = chart(cache, version)
    return {
        "kube_cni": NAME,
        "kube_bundle_dir": f"{BUNDLES}/{extended.bundle_name(release, f'{NAME}-{version}')}",
        "kube_cni_release_file": str(path),
        "kube_source_checksums": {RELEASES[NAME].files["vxlan"][0]: file_sha256(path)},
    }
