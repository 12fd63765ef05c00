# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check Kubernetes' package repositories and their signing key: `python3 -m maintenance.packages`.

Changes nothing. Fails if a node would get an error or a warning for the key, or if a repository lacks the newest patch.
"""

from __future__ import annotations

import argparse
import re
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / ".build" / "collections"))
# These imports depend on the sys.path entry above.
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_sources  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import RELEASES  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.download_answers import UnusableAnswerError  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Opener  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.repository_key import KeyCopy, KeySource, find_key  # noqa: E402 - see above
from maintenance.checksums import read_url  # noqa: E402 - see above

DEFAULTS = ROOT / "roles" / "kube" / "defaults" / "main.yml"
INDEXES = {"deb": "Packages", "rpm": "repodata/repomd.xml"}


def key_problem(urls: Sequence[str], fingerprint: str, opener: Opener, now: float) -> str:
    """What a fresh machine would report about the key, or ""."""
    try:
        key = find_key(KeySource(KeyCopy("", ""), urls, fingerprint), opener, now)
    except KubeadmError as exc:
        return str(exc)
    return key.warning


def missing_packages(index: str, version: str) -> list[str]:
    """The packages of this version that an apt index does not list, as NAME:ARCH."""
    entries = [dict(re.findall(r"(?m)^(\S+): (.*)$", entry)) for entry in index.split("\n\n")]
    listed = {
        f"{entry.get('Package')}:{entry.get('Architecture')}"
        for entry in entries
        if entry.get("Version", "").startswith(f"{version}-")
    }
    needed = [f"{name}:{arch}" for name in download_sources.PACKAGES for arch in download_sources.ARCHITECTURES]
    return [package for package in needed if package not in listed]


def problems(version: str, fingerprint: str, opener: Opener, now: float, base: str = "") -> Iterator[str]:
    """Check both repositories of a release. The RPM repository's list of packages is not read."""
    for kind, index in INDEXES.items():
        repository = download_sources.repository_of(version, kind, base)
        if problem := key_problem(repository["key_urls"], fingerprint, opener, now):
            yield f"{repository['url']}: {problem}"
        url = repository["url"] + index
        try:
            text = read_url(opener, url).decode(errors="replace")
        except UnusableAnswerError as exc:
            yield f"{url}: {exc}"
            continue
        if kind == "deb" and (missing := missing_packages(text, version)):
            yield f"{url}: version {version} is missing for {', '.join(missing)}"


def main(argv: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python3 -m maintenance.packages", description=__doc__)
    parser.add_argument("--base", default="", help="a mirror, in the format of kube_source_repository")
    base = parser.parse_args(argv).base
    fingerprint = yaml.safe_load(DEFAULTS.read_text(encoding="utf-8"))["kube_source_key_fingerprint"]
    versions = [row.newest_patch for row in RELEASES.values() if not parse_version(row.newest_patch).is_preview]
    opener, now = HttpOpener(), time.time()
    found = [problem for version in versions for problem in problems(version, fingerprint, opener, now, base)]
    print("\n".join([*found, f"The repositories of {len(versions)} releases have {len(found)} problems"]))
    return int(bool(found))


if __name__ == "__main__":
    sys.exit(main())
