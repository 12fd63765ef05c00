# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the binaries of a release from pinned Go modules."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from lab import golang
from lab.cache import cached, content_key
from lab.errors import LabError
from lab.releases import DEFAULT, RELEASES, RELINKED, RELINKED_FROM, Release, label
from lab.settings import LAB_DIR
from lab.shell import parallel, say

STRIP = "-s -w"
STATIC = "-extldflags -static"
COREDNS = "github.com/coredns/coredns"
FLANNEL = "github.com/flannel-io/flannel"
COREDNS_PLUGINS = (
    # kubeadm's Corefile uses these. `metrics` implements the `prometheus` directive.
    *("cache", "errors", "forward", "health", "kubernetes", "loadbalance", "loop", "metrics", "ready", "reload"),
    # These are common in custom zones, and add little compile time.
    *("bind", "file", "hosts", "log", "rewrite", "template", "whoami"),
)
# The collection offers neither backend. udp needs cgo, which would prevent sharing compiled packages with Kubernetes.
UNUSED_FLANNEL_BACKENDS = ("tencentvpc", "udp")
# Components that import client-go, whose compilation takes minutes. See `python3 -m lab align`.
KUBERNETES_CLIENTS = ("flannel", "coredns")
# If Kubernetes is not compiled, these components take most of the time. They have one module, so that Go compiles
# client-go once. It has containerd's versions of gRPC and the other libraries, so that those are compiled once, too.
SHARED_MODULES = {"1.34": "shared-1.34"}
SHARING = ("etcd", *KUBERNETES_CLIENTS)
ETCD_PACKAGES = tuple(f"go.etcd.io/etcd/{name}/v3" for name in ("server", "etcdctl", "etcdutl"))
# CoreDNS does not compile with containerd's client-go.
NOT_ALIGNED = ("k8s.io/api", "k8s.io/apimachinery", "k8s.io/client-go")
# CoreDNS and flannel call the API rarely, and client-go compiles much faster without optimizations.
UNOPTIMIZED_CLIENT = ("k8s.io/...=-dwarf=false -N -l",)


@dataclass(frozen=True)
class TrimmedMain:
    """Upstream's main file with fewer plugins. `imports` maps a blank import to the imports that replace it."""

    module: str
    file: str
    imports: dict[str, tuple[str, ...]]

    def rewrite(self, source: str) -> str:
        """Return the source with the imports replaced."""
        for old, new in self.imports.items():
            if f'_ "{old}"' not in source:
                raise LabError(f"{self.module}/{self.file} does not import {old}.", "Update lab/components.py")
            source = source.replace(f'_ "{old}"', "\n\t".join(f'_ "{package}"' for package in new))
        return source


@dataclass(frozen=True)
class Component:
    """Binaries that are built from one go.mod.

    `rename` maps Go's default output names to the usual names. Of the `gcflags` that match a package, the last applies.
    `cross` has the environment variables for another architecture.
    """

    name: str
    version: str
    tags: str = ""
    stamps: tuple[str, ...] = ()
    cgo: bool = False
    packages: str = "tool"
    rename: dict[str, str] = field(default_factory=dict)
    main: TrimmedMain | None = None
    gcflags: tuple[str, ...] = ()
    cross: dict[str, str] = field(default_factory=dict)

    @property
    def module(self) -> Path:
        """The directory with go.mod and go.sum."""
        return LAB_DIR / "go" / (f"{self.name}-{self.version}" if self.packages == "tool" else self.name)

    @property
    def flags(self) -> tuple[str, ...]:
        """The build tags, and the flags of the linker and the compiler."""
        linker = " ".join([STRIP, *([STATIC] if self.cgo else []), *(f"-X {stamp}" for stamp in self.stamps)])
        compiler = [word for value in self.gcflags for word in ("-gcflags", value)]
        return (*(["-tags", self.tags] if self.tags else []), "-ldflags", linker, *compiler)

    @property
    def key(self) -> str:
        """The content key of the recipe."""
        recipe = (golang.GO_VERSION, golang.BUILD_FLAGS, self.flags, self.cgo, self.rename, self.module)
        return content_key(*recipe, *([asdict(self.main)] if self.main else []), *self.cross.items())

    def is_built(self, cache: Path) -> bool:
        return (cache / "components" / f"{self.name}-{self.version}-{self.key}").is_dir()

    def build(self, cache: Path) -> Path:
        """Build or reuse the binaries, and return their directory."""
        return cached(
            cache, "components", f"{self.name}-{self.version}", self.key, lambda work: self._make(cache, work)
        )

    @property
    def targets(self) -> list[str]:
        """The package that Go builds, unless there is a trimmed main file."""
        return [self.packages]

    def download(self, cache: Path) -> None:
        """Download the sources, unless the binaries are built already."""
        if not self.is_built(cache):
            with self._packages(cache) as packages:
                golang.download(cache, self.module, packages=packages, flags=self.flags, cgo=self.cgo)

    @contextmanager
    def _packages(self, cache: Path) -> Iterator[list[str]]:
        if self.main is None:
            yield self.targets
            return
        upstream = golang.sources(cache, self.module, self.main.module) / self.main.file
        with tempfile.TemporaryDirectory() as scratch:
            # Go names the binary after the file.
            trimmed = Path(scratch, f"{self.name}.go")
            trimmed.write_text(self.main.rewrite(upstream.read_text(encoding="utf-8")), encoding="utf-8")
            yield [str(trimmed)]

    def _make(self, cache: Path, work: Path) -> None:
        with self._packages(cache) as packages:
            self._compile(cache, work, packages)
        for old, new in self.rename.items():
            (work / old).rename(work / new)

    def _compile(self, cache: Path, work: Path, packages: Sequence[str]) -> None:
        golang.build(
            cache,
            self.module,
            work,
            name=self.name,
            packages=packages,
            flags=self.flags,
            cgo=self.cgo,
            cross=self.cross,
        )


class RelinkedKubernetes(Component):
    """The compiled packages of another Kubernetes version, which Go takes from its build cache and only links."""

    @property
    def module(self) -> Path:
        return kubernetes(RELINKED_FROM).module

    def _make(self, cache: Path, work: Path) -> None:
        original = kubernetes(RELINKED_FROM).build(cache)
        say(f"Linking Kubernetes {label(self.version)}")
        # agnhost does not report the Kubernetes version.
        os.link(original / "agnhost", work / "agnhost")
        packages = [package for package in golang.tools(cache, self.module) if not package.endswith("/agnhost")]
        self._compile(cache, work, packages)


@dataclass(frozen=True)
class Guest(Component):
    """A component that is built in the module `host`. `sources` are packages or Go files."""

    host: str = ""
    sources: tuple[str | Path, ...] = ()

    @property
    def module(self) -> Path:
        return LAB_DIR / "go" / self.host

    @property
    def key(self) -> str:
        return content_key(super().key, *self.sources)

    @property
    def targets(self) -> list[str]:
        return [str(source) for source in self.sources]


def small_agnhost() -> Component:
    """The default version's agnhost with only some subcommands, for the releases whose Kubernetes is not compiled."""
    source = LAB_DIR / "go" / "agnhost" / "agnhost.go"
    return Guest("agnhost", RELEASES[DEFAULT].agnhost, host=kubernetes(DEFAULT).module.name, sources=(source,))


def kubernetes(version: str) -> Component:
    """All Kubernetes binaries. The version is also set in client-go, which uses it in the user agent."""
    major, minor = version.split(".")[:2]
    values = {
        "gitVersion": f"v{version}",
        "gitMajor": major,
        "gitMinor": minor,
        "gitCommit": f"relinked-from-v{RELINKED_FROM}" if version == RELINKED else "unknown",
        "gitTreeState": "archive",
    }
    packages = ("k8s.io/component-base/version", "k8s.io/client-go/pkg/version")
    stamps = tuple(f"{package}.{key}={value}" for package in packages for key, value in values.items())
    kind = RelinkedKubernetes if version == RELINKED else Component
    return kind("kubernetes", version, tags="grpcnotrace", stamps=stamps)


def components(release: Release) -> dict[str, Component]:
    """Return all components of a release by name."""
    parts = [
        Component("pause", release.pause, packages="."),
        Component("etcd", release.etcd, rename={"server": "etcd"}),
        Component(
            "containerd",
            release.containerd,
            tags="urfave_cli_no_docs",
            stamps=(f"github.com/containerd/containerd/v2/version.Version=v{release.containerd}",),
        ),
        Component("runc", release.runc, tags="seccomp urfave_cli_no_docs netgo osusergo", cgo=True),
        Component(
            "cni-plugins",
            release.cni_plugins,
            stamps=(_cni_stamp(release.cni_plugins),),
        ),
        Component("cni-flannel", release.flannel_cni, stamps=(_cni_stamp(release.flannel_cni),)),
        Component(
            "flannel",
            release.flannel,
            tags="grpcnotrace",
            stamps=(f"{FLANNEL}/pkg/version.Version=v{release.flannel}",),
            main=TrimmedMain(
                FLANNEL, "main.go", {f"{FLANNEL}/pkg/backend/{name}": () for name in UNUSED_FLANNEL_BACKENDS}
            ),
        ),
        Component(
            "coredns",
            release.coredns,
            tags="grpcnotrace",
            stamps=(f"{COREDNS}/coremain.GitCommit=unknown",),
            main=TrimmedMain(
                COREDNS,
                "coredns.go",
                {f"{COREDNS}/core/plugin": tuple(f"{COREDNS}/plugin/{name}" for name in COREDNS_PLUGINS)},
            ),
        ),
        kubernetes(release.kubernetes),
    ]
    host = SHARED_MODULES.get(release.kubernetes.rpartition(".")[0])
    return {part.name: _shared(part, host) if host and part.name in SHARING else part for part in parts}


def _shared(part: Component, host: str) -> Component:
    # It has no build tags, because containerd compiles gRPC without any.
    guest = Guest(part.name, part.version, stamps=part.stamps, rename=part.rename, main=part.main, host=host)
    return replace(guest, gcflags=UNOPTIMIZED_CLIENT) if part.main else replace(guest, sources=ETCD_PACKAGES)


def build_queues(cache: Path, parts: Mapping[str, Component], queues: Sequence[Sequence[str]]) -> dict[str, Path]:
    """Build the queues in parallel, and return the components' directories by name."""
    built = parallel(lambda queue: {name: parts[name].build(cache) for name in queue}, queues)
    return {name: path for queue in built for name, path in queue.items()}


def build_components(cache: Path, release: Release) -> dict[str, Path]:
    """Build or reuse all components of a release, and return their directories by name.

    Two queues run in parallel, so that one compiles while the other downloads or links. The client-go users follow
    Kubernetes in its queue because they reuse its compiled packages.
    """
    parts = components(release)
    first = ("kubernetes", *KUBERNETES_CLIENTS)
    return build_queues(cache, parts, (first, [name for name in parts if name not in first]))


def align(cache: Path, release: Release) -> list[Path]:
    """Pin the client-go users of a release to Kubernetes' dependency versions, or a shared module to containerd's.

    Returns the module directories.
    """
    parts = components(release)
    if isinstance(parts["coredns"], Guest):
        golang.align(cache, parts["coredns"].module, parts["containerd"].module, keep=NOT_ALIGNED)
        return [parts["coredns"].module]
    modules = [parts[name].module for name in KUBERNETES_CLIENTS]
    for module in modules:
        golang.align(cache, module, parts["kubernetes"].module)
    return modules


def _cni_stamp(version: str) -> str:
    return f"github.com/containernetworking/plugins/pkg/utils/buildversion.BuildVersion=v{version}"
