# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add a Kubernetes release to all tables: `python3 -m maintenance.release 1.37.3`, or 1.38.0-rc.0 as a preview.

Go downloads the sources of the release and of the previous minor version. Component versions, minimum versions and
removed features are read from those sources; checksums come from upstream. Finally, the command prints what it could
not determine and the remaining manual steps. It is idempotent.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from maintenance import feature_table, lab_modules, removals, version_table
from maintenance.removals import ROOT, Sources

# These imports work because `removals` has added the collection to sys.path.
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import Version, parse_version  # isort: skip

VERSIONS = "plugins/module_utils/releases/versions.py"
FEATURES = "plugins/module_utils/upgrade/removed_features_table.py"
CONSTANTS = "cmd/kubeadm/app/constants/constants.go"
# Holds the tag that the release's tests pull. test/images/agnhost/VERSION is the next tag, possibly unpublished.
AGNHOST = "test/utils/image/manifest.go"
AGNHOST_TAG = re.compile(r'configs\[Agnhost\] *= *Config\{[^,]+, *"agnhost", *"([^"]+)"')
# Component -> kubeadm's constant for it.
COMPONENTS = {
    "etcd": "DefaultEtcdVersion",
    "etcd_min": "MinExternalEtcdVersion",
    "coredns": "CoreDNSVersion",
    "pause": "PauseVersion",
}
ETCD = "go.etcd.io/etcd/server/v3"
STAGING = ("apiserver", "cloud-provider", "component-base", "controller-manager", "kube-aggregator", "kubelet")
SKIPPED = "Checksums were skipped. To fetch them later, run python3 -m maintenance.checksums"
Download = Callable[[Sequence[str]], None]


@dataclass
class Report:
    """The summary that is printed at the end."""

    changes: list[str] = field(default_factory=list)
    unread: list[str] = field(default_factory=list)
    steps: list[str] = field(default_factory=list)

    def print(self) -> None:
        for title, lines in (
            ("Changed:", self.changes or ["nothing, the tables are up to date"]),
            ("Not read:", self.unread),
            ("Left to do:", self.steps),
        ):
            if lines:
                print("\n".join([title, *(f"- {line}" for line in lines)]))


def go_download(modules: Sequence[str]) -> None:
    """Download Go modules. GOTOOLCHAIN=auto lets Go fetch the newer toolchain that a pre-release may need."""
    environment = {**os.environ, "GOTOOLCHAIN": "auto", "GOFLAGS": ""}
    done = subprocess.run(["go", "mod", "download", *modules], env=environment, stderr=subprocess.PIPE, text=True)  # noqa: PLW1510 - the next lines check it
    if done.returncode:
        hint = "To list the available versions, run: go list -m -versions k8s.io/kubernetes"
        raise SystemExit(f"Go cannot download {' '.join(modules)}:\n{done.stderr.strip()}\n{hint}")


def go_tidy(folder: Path) -> None:
    """Complete go.mod and go.sum. This downloads all build dependencies."""
    environment = {**os.environ, "GOTOOLCHAIN": "auto", "GOFLAGS": "", "GOWORK": "off"}
    if subprocess.run(["go", "mod", "tidy"], cwd=folder, env=environment, check=False).returncode:
        raise SystemExit(f"go mod tidy failed in {folder}. Fix go.mod there, then run the same command again")


def update_checksums() -> int:
    """Run maintenance.checksums in a separate process, so that it imports the updated tables."""
    return subprocess.run([sys.executable, "-m", "maintenance.checksums"], cwd=ROOT, check=False).returncode


def kubernetes(version: Version, modules: Path, download: Download) -> Sources:
    """Return the sources of a version, downloading them if they are not in Go's module cache."""
    sources = Sources.find(str(version), modules)
    names = [f"{name}@v{version}" if name == removals.MAIN else f"{name}@v0.{str(version)[2:]}" for name in
             (removals.MAIN, *STAGING)]  # fmt: skip
    missing = [f"k8s.io/{name}" for name in names if not (modules / "k8s.io" / name).is_dir()]
    if missing:
        download(missing)
    return sources


def etcd_flags(version: str, modules: Path, download: Download) -> frozenset[str]:
    """The etcd server's flags. The proxy's flags are defined in other files."""
    top = modules / f"{ETCD}@v{version}"
    if not top.is_dir():
        download([f"{ETCD}@v{version}"])
    return removals.flags_in(
        (top / folder / "config.go").read_text(encoding="utf-8") for folder in ("embed", "etcdmain")
    )


def components(sources: Sources, report: Report) -> dict[str, str]:
    """Read the component versions from the release's sources."""
    text = (sources.main / CONSTANTS).read_text(encoding="utf-8")
    found = {name: re.search(rf'\b{constant} += "([^"]+)"', text) for name, constant in COMPONENTS.items()}
    report.unread += [f"{name}: {CONSTANTS} has no {COMPONENTS[name]}" for name, match in found.items() if not match]
    versions = {name: str(parse_version(match[1], COMPONENTS[name])) for name, match in found.items() if match}
    manifest = sources.main / AGNHOST
    agnhost = AGNHOST_TAG.search(manifest.read_text(encoding="utf-8")) if manifest.is_file() else None
    if agnhost:
        versions["agnhost"] = agnhost[1]
    else:
        report.unread.append(f"agnhost: no tag found in {AGNHOST}")
    return versions


def update_versions(path: Path, version: Version, found: dict[str, str], report: Report) -> None:
    """Update the release's row. If the table already has a newer etcd or patch version, keep it."""
    text = path.read_text(encoding="utf-8")
    known = version_table.read(text).get(version.series, {})
    for name, value in {"etcd": found.get("etcd", ""), "newest_patch": str(version)}.items():
        newest = max((one for one in (known.get(name), value) if one), key=parse_version, default="")
        if newest:
            found[name] = newest
    missing = {*COMPONENTS, "agnhost"} - found.keys() - known.keys()
    if missing:
        raise SystemExit(
            f"Kubernetes {version} is not in the table, and its sources have no version for "
            f"{', '.join(sorted(missing))}"
        )
    changed = {name: value for name, value in found.items() if known.get(name) != value}
    path.write_text(version_table.updated(text, version.series, changed if known else found), encoding="utf-8")
    report.changes += [f"{version.series}: {name} {known.get(name, 'is new:')} -> {value}".replace(": ->", ":")
                       for name, value in changed.items()]  # fmt: skip


def update_features(root: Path, version: Version, modules: Path, download: Download, report: Report) -> None:
    """Record what was removed since the latest patch of the previous minor version."""
    releases = version_table.read((root / VERSIONS).read_text(encoding="utf-8"))
    before = releases.get(f"{version.major}.{version.minor - 1}")
    if before is None:
        report.unread.append(f"features removed in {version.series}: the previous minor version is not in {VERSIONS}")
        return
    path = root / FEATURES
    old_text = text = path.read_text(encoding="utf-8")
    old = removals.read(kubernetes(parse_version(before["newest_patch"]), modules, download))
    new = removals.read(kubernetes(version, modules, download))
    text = feature_table.updated(text, version.series, removals.compare(old, new), new.registered)
    etcd, etcd_before = (parse_version(row["etcd"]) for row in (releases[version.series], before))
    if etcd.series != etcd_before.series:
        gone = etcd_flags(str(etcd_before), modules, download) - etcd_flags(str(etcd), modules, download)
        text = feature_table.add_etcd_flags(text, etcd.series, gone)
        report.steps.append(
            f"etcd goes from {etcd_before.series} to {etcd.series}: read its upgrade guide, and set the oldest patch "
            "that can be upgraded in ETCD_UPGRADE_FROM (plugins/module_utils/releases/version_skew.py)"
        )
    if text != old_text:
        path.write_text(text, encoding="utf-8")
        report.changes.append(f"{FEATURES}: features removed in {version.series} since {before['newest_patch']}")


def main(
    argv: list[str] | None = None,
    download: Download = go_download,
    fetch_checksums: Callable[[], int] = update_checksums,
    root: Path = ROOT,
    tidy: lab_modules.Tidy = go_tidy,
) -> int:
    """Update the tables and print the remaining steps. Returns 1 if an upstream checksum has changed."""
    parser = argparse.ArgumentParser(
        prog="python3 -m maintenance.release", description="Update all tables for a release."
    )
    parser.add_argument("version", help="for example 1.37.3 or 1.38.0-rc.0")
    parser.add_argument("--etcd", help="an etcd version newer than kubeadm's default")
    parser.add_argument("--modules", type=Path, default=removals.module_cache(), help="Go's module cache")
    parser.add_argument("--no-checksums", action="store_true", help="do not fetch checksums from upstream")
    parser.add_argument("--lab", action="store_true", help="also add the release to the lab")
    options = parser.parse_args(argv)
    version, report = parse_version(options.version), Report()
    found = components(kubernetes(version, options.modules, download), report)
    if options.etcd:
        found["etcd"] = str(parse_version(options.etcd))
    update_versions(root / VERSIONS, version, found, report)
    update_features(root, version, options.modules, download, report)
    if options.lab:
        versions = version_table.read((root / VERSIONS).read_text(encoding="utf-8"))[version.series]
        report.changes += lab_modules.add(root, Sources.find(str(version), options.modules), versions, tidy)
    report.unread.append(f"containerd, runc, CNI plugins, flannel: not pinned by Kubernetes ({VERSIONS}, _COMMON)")
    report.unread.append("image digests: registry.k8s.io publishes no list, so nodes pull the images by tag")
    status = 0
    if options.no_checksums:
        report.unread.append(SKIPPED)
    else:
        status = fetch_checksums()
    report.steps += [
        f"make docs, to add {version.series} to the version table in docs/requirements.md",
        'continue with "A new Kubernetes version" in maintenance/README.md' if not version.is_preview
        else "a preview never becomes the default: run the command again when the release is final",
    ]  # fmt: skip
    report.print()
    return status


if __name__ == "__main__":
    sys.exit(main())
