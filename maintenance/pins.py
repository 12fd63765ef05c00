# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the pinned versions for which upstream has a newer release: `python3 -m maintenance.pins`.

Reads the tags of each upstream repository with git, and changes nothing.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / ".build" / "collections"))
# These imports depend on the sys.path entry above.
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import aligned  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import pod_networks, versions  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog  # noqa: E402 - see above

GITHUB = "https://github.com"
GIT_SECONDS = 120
TAG = re.compile(r"(?P<prefix>.*?)(?P<version>\d+\.\d+\.\d+)(?P<suffix>-flannel\d+)?(?P<preview>-.+)?")
GITHUB_FILE = re.compile(
    r"https://(?:raw\.githubusercontent|github)\.com/([^/]+/[^/]+)/(?:releases/download/)?([^/]+)/"
)
# The repositories of the add-ons whose version is not in the URL of one of their files. Their tags are vVERSION.
ADDONS = {
    "cert-manager": "cert-manager/cert-manager",
    "chaos-mesh": "chaos-mesh/chaos-mesh",
    "falco": "falcosecurity/falco",
    "fluent-bit": "fluent/fluent-bit",
    "kyverno": "kyverno/kyverno",
    "nvidia-device-plugin": "NVIDIA/k8s-device-plugin",
    "opencost": "opencost/opencost",
    "prometheus-adapter": "kubernetes-sigs/prometheus-adapter",
}
WITHOUT_V = ("falcosecurity/falco",)
# Images that are released separately from the add-on that uses them.
IMAGES = {
    "docker.io/velero/velero-plugin-for-aws": "vmware-tanzu/velero-plugin-for-aws",
    "quay.io/ceph/ceph": "ceph/ceph",
}
POD_NETWORKS = {"calico": "projectcalico/calico", "cilium": "cilium/cilium"}
# The other components of versions.py follow from the Kubernetes release.
COMPONENTS = {
    "newest_patch": "kubernetes/kubernetes",
    "etcd": "etcd-io/etcd",
    "containerd": "containerd/containerd",
    "runc": "opencontainers/runc",
    "cni_plugins": "containernetworking/plugins",
    "flannel": "flannel-io/flannel",
    "flannel_cni": "flannel-io/cni-plugin",
}


@dataclass(frozen=True)
class Pin:
    name: str
    repository: str
    tag: str


def _addon_pins(name: str) -> Iterator[Pin]:
    addon = catalog.load(name)
    if repository := ADDONS.get(name):
        yield Pin(name, repository, addon.version if repository in WITHOUT_V else f"v{addon.version}")
    yield from (Pin(name, match[1], match[2]) for file in addon.files if (match := GITHUB_FILE.match(file.url)))
    yield from (Pin(name, IMAGES[image.name], image.tag) for image in addon.images if image.name in IMAGES)


def pins() -> list[Pin]:
    found = [pin for name in catalog.known_names() for pin in _addon_pins(name)]
    found += [Pin(name, POD_NETWORKS[name], f"v{release.version}") for name, release in pod_networks.RELEASES.items()]
    for component, repository in COMPONENTS.items():
        name = "kubernetes" if component == "newest_patch" else component
        found += [Pin(name, repository, f"v{getattr(release, component)}") for release in versions.RELEASES.values()]
    found += [Pin("containerd", COMPONENTS["containerd"], f"v{step}") for step in versions.CONTAINERD_STEPS.values()]
    return list(dict.fromkeys(found))


def _order(tag: str) -> tuple[int, ...]:
    """A pre-release sorts before its release."""
    match = TAG.fullmatch(tag)
    if not match:
        return ()
    return (*map(int, re.findall(r"\d+", match["version"] + (match["suffix"] or ""))), not match["preview"])


def newer_releases(pinned: str, tags: Iterable[str]) -> list[str]:
    """The releases after this tag, oldest first. A repository may also have tags of other charts or modules."""
    prefix = match["prefix"] if (match := TAG.fullmatch(pinned)) else ""
    releases = [
        tag.string for tag in map(TAG.fullmatch, tags) if tag and tag["prefix"] == prefix and not tag["preview"]
    ]
    return sorted((tag for tag in releases if _order(tag) > _order(pinned)), key=_order)


def updates(pin: Pin, tags: Iterable[str], others: Iterable[Pin]) -> tuple[str, str]:
    """The newest patch release, and the newest later release. Only the newest pin of a component gets the latter."""
    newer = newer_releases(pin.tag, tags)
    patches = [tag for tag in newer if _order(tag)[:2] == _order(pin.tag)[:2]]
    same_component = (other for other in others if (other.name, other.repository) == (pin.name, pin.repository))
    is_newest = all(_order(other.tag) <= _order(pin.tag) for other in same_component)
    later = newer[len(patches) :] if is_newest else []
    return (patches[-1] if patches else "", later[-1] if later else "")


@cache
def read_tags(url: str) -> list[str]:
    """Raises OSError if git cannot read the repository."""
    command = ["git", "ls-remote", "--tags", "--refs", "--", url]
    environment = {**os.environ, "GIT_TERMINAL_PROMPT": "0"}
    try:
        done = subprocess.run(
            command, env=environment, capture_output=True, text=True, timeout=GIT_SECONDS, check=False
        )
    except subprocess.TimeoutExpired:
        raise OSError(f"no response within {GIT_SECONDS} s") from None
    if done.returncode:
        raise OSError(done.stderr.strip().partition("\n")[0])
    return [line.partition("refs/tags/")[2] for line in done.stdout.splitlines()]


def main(argv: Sequence[str] | None = None) -> int:
    """Returns 1 if a pin could not be checked. Newer releases are not an error."""
    parser = argparse.ArgumentParser(prog="python3 -m maintenance.pins", description=__doc__)
    parser.add_argument("--base", default=GITHUB, help=f"a mirror that has BASE/OWNER/REPOSITORY (default: {GITHUB})")
    base = parser.parse_args(argv).base.rstrip("/")
    all_pins, rows, problems = pins(), [], []
    for pin in all_pins:
        try:
            tags = read_tags(f"{base}/{pin.repository}")
        except OSError as exc:
            problems.append(f"{pin.name}: cannot read {pin.repository}: {exc}")
            continue
        if pin.tag not in tags:
            problems.append(f"{pin.name}: {pin.repository} has no tag {pin.tag}")
        elif any(newer := updates(pin, tags, all_pins)):
            rows.append([pin.name, pin.repository, pin.tag, *(tag or "-" for tag in newer)])
    if rows:
        print("\n".join(aligned([["PIN", "REPOSITORY", "PINNED", "NEWEST PATCH", "NEWEST RELEASE"], *rows])))
    print(f"{len(rows)} of {len(all_pins)} pins have a newer release, and {len(problems)} could not be checked")
    for problem in problems:
        print(problem, file=sys.stderr)
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())
