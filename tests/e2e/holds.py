# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that an OS update would leave Kubernetes' packages alone, on nodes that use apt and the mock upstream."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from lab.background import repeating
from lab.errors import LabError
from lab.shell import parallel
from tests.e2e.support import Site

PACKAGES = ("kubeadm", "kubectl", "kubelet")
# The last command ignores the holds, to show that newer versions are on offer.
SCRIPT = f"""
dpkg-query --show {" ".join(PACKAGES)}
echo ---
apt-get --simulate upgrade
apt-get --simulate dist-upgrade
echo ---
apt-get --simulate --ignore-hold -o Dir::Etc::PreferencesParts=/dev/null upgrade
"""
# After the record's snapshot step, every node is staged. A control plane has the new kubeadm when its API server's
# manifest is moved or replaced. No package is installed before the next drain or restart of static pods has finished.
STAGED, KUBEADM_INSTALLED = "snapshot", "kubeadm installed"
API_SERVER_IMAGE = "grep -hs image: /etc/kubernetes/manifests/kube-apiserver.yaml || true"


@dataclass(frozen=True)
class Holds:
    """A node's installed versions, the packages that an OS update would install, and those with a newer version."""

    installed: dict[str, str]
    updated: set[str]
    on_offer: set[str]

    def problems(self, version: str = "") -> list[str]:
        """The problems with the holds. With `version`, all packages must be installed in that version."""
        found = [f"an OS update would install {name}" for name in sorted(self.updated)]
        found += [f"no newer {name} is on offer" for name in PACKAGES if name not in self.on_offer]
        if version:
            found += [f"{name} is at {have}, not {version}" for name, have in self.installed.items() if have != version]
        return found


def parse_holds(text: str) -> Holds:
    """Parse the output of SCRIPT."""

    def installs(simulation: str) -> set[str]:
        return {line.split()[1] for line in simulation.splitlines() if line.startswith("Inst ")} & set(PACKAGES)

    listing, held, free = text.split("\n---\n")
    rows = (line.partition("\t") for line in listing.splitlines())
    return Holds({name: version.partition("-")[0] for name, _, version in rows}, installs(held), installs(free))


def read_holds(site: Site, names: Sequence[str] = ()) -> dict[str, Holds]:
    """Read these nodes, or all control planes and workers."""
    nodes = list(names) or [name for name in site.cluster.names if site.settings.node(name).role in {"cp", "w"}]
    found = parallel(lambda name: parse_holds(site.on(name, "sh", "-ec", SCRIPT)), nodes)
    return dict(zip(nodes, found, strict=True))


def hold_problems(site: Site, names: Sequence[str] = (), version: str = "") -> list[str]:
    """Return what is wrong with the holds of these nodes, or of all control planes and workers."""
    return [f"{name}: {text}" for name, holds in read_holds(site, names).items() for text in holds.problems(version)]


@contextmanager
def holds_during_upgrade(site: Site, control_planes: Sequence[str]) -> Iterator[dict[str, dict[str, Holds]]]:
    """Read the holds where a stopped or killed upgrade leaves a node half done. Yields them by step and node."""
    records = site.inventory / ".upgrades"
    earlier = set(records.glob("*.events"))
    seen: dict[str, dict[str, Holds]] = {STAGED: {}, KUBEADM_INSTALLED: {}}
    old_images = {name: site.on(name, "sh", "-c", API_SERVER_IMAGE) for name in control_planes}
    errors: list[LabError] = []

    def follow() -> None:
        try:
            if seen[STAGED]:
                for name in old_images.keys() - seen[KUBEADM_INSTALLED].keys():
                    if site.on(name, "sh", "-c", API_SERVER_IMAGE) != old_images[name]:
                        seen[KUBEADM_INSTALLED] |= read_holds(site, [name])
            elif any(STAGED in _steps(path) for path in set(records.glob("*.events")) - earlier):
                seen[STAGED] |= read_holds(site)
        except LabError as exc:
            errors.append(exc)

    with repeating(follow, 1.0):
        yield seen
    if errors:
        raise errors[0]


def _steps(path: Path) -> list[str]:
    # The last line is empty, or is still being written.
    events = map(json.loads, path.read_text(encoding="utf-8").split("\n")[:-1])
    return [event["step"] for event in events if event["event"] == "step"]
