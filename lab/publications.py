# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create upstream's artifacts from the bundles of one or more releases: packages, archives, checksums and images.

Nothing is compressed, because that would cost more CPU time than all the rest, here and on every node.
"""

from __future__ import annotations

import gzip
import json
import shutil
import sys
import tarfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from lab import debs, kube_packages, registry, rpms
from lab.cache import cached, content_key, file_sha256, lock
from lab.debian import debootstrap
from lab.errors import LabError
from lab.kube_packages import KubePackages
from lab.podman import RUN
from lab.settings import CHECKOUT, LAB_DIR, Settings
from lab.shell import output, parallel, run, step

# The file names and URLs come from the collection's download table.
sys.path.append(str(CHECKOUT / ".build" / "collections"))
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import checksums, download_sources
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import VARIABLES, Chosen
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of

REPOSITORY = "localhost/quorum-lab-upstream"
SUITE = "trixie"
PACKAGES = (
    "apt-utils", "bash", "ca-certificates", "coreutils", "createrepo-c", "curl", "docker-registry", "gnupg", "gawk",
    "nginx-light", "openssl", "rpm",
)  # fmt: skip
RECIPE = LAB_DIR / "upstream"
CHECKSUMS = "checksums.json"


def image(settings: Settings) -> str:
    """Build or reuse the image of the mock upstream server."""
    key = content_key(SUITE, PACKAGES, RECIPE)
    name = f"{REPOSITORY}:{key}"
    with lock(settings.cache / "locks" / f"podman-upstream-{key}.lock", "mock upstream image"):
        if run(["podman", "image", "exists", name], check=False).returncode:
            root = cached(settings.cache, "nodeimage", "upstream", key, _root) / "root.tar"
            with step(f"importing {name}"):
                output(["podman", "import", root, name])
    return name


def _root(work: Path) -> None:
    place = "/usr/local/lib/upstream"
    hooks = (f'--customize-hook=mkdir -p "$1{place}"', f"--customize-hook=sync-in {RECIPE} {place}")
    debootstrap(SUITE, "minbase", PACKAGES, work / "root.tar", hooks)


def build_mirror(settings: Settings, *kube_versions: str) -> Path:
    """Build or reuse all published files for these releases."""
    versions = sorted(set(kube_versions))
    bundles = [(settings.cache / "bundles" / version).resolve() for version in versions]
    for version, bundle in zip(versions, bundles, strict=True):
        if not bundle.exists():
            raise LabError(
                f"Kubernetes {version} has not been built yet.", f"python3 -m lab artifacts --kube-version {version}"
            )
    builder_image = image(settings)
    recipe = [Path(str(module.__file__)) for module in (download_sources, debs, kube_packages, registry, rpms)]
    key = content_key([bundle.name for bundle in bundles], builder_image, Path(__file__), *recipe)
    build = partial(_make, bundles=bundles, builder_image=builder_image)
    return cached(settings.cache, "publications", "+".join(versions), key, build)


def all_checksums(mirror: Path) -> dict[str, str]:
    """Return the checksums of all release files, by URL."""
    return dict(json.loads((mirror / CHECKSUMS).read_text()))


def own_checksums(mirror: Path) -> dict[str, str]:
    """Return checksums for the lab's builds of files that the collection pins. Other files have a checksum file."""
    return {url: checksum for url, checksum in all_checksums(mirror).items() if url in checksums.CHECKSUMS}


def _make(work: Path, bundles: Sequence[Path], builder_image: str) -> None:
    stub = work / "stub"
    stub.write_text(kube_packages.STUB)
    stub.chmod(0o755)
    releases = [_release(bundle, stub) for bundle in bundles]
    chosen = [_own_versions(bundle) for bundle in bundles]

    def packages() -> None:
        write_packages(work, releases)
        # The specs name files by their paths on this machine.
        volumes = [f"{work}:{work}", *(f"{bundle}:{bundle}:ro" for bundle in bundles)]
        mounts = [word for volume in volumes for word in ("--volume", volume)]
        run([*RUN, "--rm", "--network", "none", *mounts, builder_image, "/usr/local/lib/upstream/build", work])

    def images() -> None:
        for bundle in bundles:
            for archive in sorted(bundle.glob("images/*.tar")):
                registry.add_archive(work / "registry", archive)

    builds: list[Callable[[], None]] = [packages, images, partial(write_files, work, releases, chosen)]
    parallel(lambda build: build(), builds)
    stub.unlink()


def _release(bundle: Path, stub: Path) -> KubePackages:
    manifest = json.loads((bundle / "manifest.json").read_text())
    programs = {row["install"]: bundle / row["path"] for row in manifest["files"]}
    return KubePackages(manifest["kube_version"], manifest["versions"]["cni_plugins"], programs, stub)


def _own_versions(bundle: Path) -> dict[str, str]:
    """A bundle may have other patches than the collection pins."""
    versions = json.loads((bundle / "manifest.json").read_text())["versions"]
    return {name: versions[name] for name in VARIABLES}


def write_packages(work: Path, releases: Sequence[KubePackages]) -> None:
    """Write the Debian packages and the RPM specs of each minor release, with a newer patch that has no binaries."""
    by_series: dict[str, list[KubePackages]] = {}
    for release in releases:
        by_series.setdefault(f"v{'.'.join(release.version.split('.')[:2])}", []).append(release)
    for series, patches in by_series.items():
        newer = replace(patches[0], version=kube_packages.newer_than(patches[0].version), programs={})
        # Releases share kubernetes-cni and cri-tools. The last one wins, so it must not be the one without binaries.
        offered = (newer, *patches)
        folder = work / "www" / "pkgs.k8s.io" / "core:" / "stable:" / series / "deb"
        folder.mkdir(parents=True)
        for package in {(deb.name, deb.version): deb for release in offered for deb in release.debs()}.values():
            package.build(folder)
        specs = {(rpm.name, rpm.version): rpm for release in offered for rpm in release.rpms()}
        rpms.write_specs(work / "specs" / series, list(specs.values()))


def write_files(work: Path, releases: Sequence[KubePackages], chosen: Sequence[Chosen] = ()) -> None:
    """Write archives, binaries and checksums under their upstream URLs. chosen: each release's component versions."""
    roles = (*download_sources.NODES, "etcd")
    files = {
        row["urls"][0]: (row, release.programs)
        for release, versions in zip(releases, chosen or [{}] * len(releases), strict=True)
        for family in ("", *download_sources.STATIC_FAMILIES)
        for row in files_of(release.version, debs.ARCH, roles, family=family, chosen=versions)
    }
    found = {}
    for url, (row, programs) in files.items():
        path = work / "www" / url.partition("://")[2]
        path.parent.mkdir(parents=True, exist_ok=True)
        if row["members"]:
            prefix = "./" if row["component"] == "flannel_cni" else ""
            _pack(path, {prefix + member: programs[install] for member, install in row["members"].items()})
        else:
            shutil.copyfile(programs[row["install"]], path)
        found[url] = file_sha256(path)
        with (work / "www" / row["sums_urls"][0].partition("://")[2]).open("a") as stream:
            # dl.k8s.io publishes a bare checksum. The others publish a list with file names.
            stream.write(found[url] + ("" if row["component"] == "kubernetes" else f"  {path.name}\n"))
    (work / CHECKSUMS).write_text(json.dumps(found))


def _pack(path: Path, members: Mapping[str, Path]) -> None:
    with gzip.open(path, "wb", compresslevel=0) as packed, tarfile.open(fileobj=packed, mode="w") as archive:
        for member, program in members.items():
            archive.add(program, member)
