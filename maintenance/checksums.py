# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Update the checksum table from upstream, over HTTPS: `python3 -m maintenance.checksums`.

Existing entries are verified: if upstream now reports a different checksum for the same file, the command fails and
writes nothing. Files that are no longer used by any release in versions.py are dropped.

--check writes nothing. It also fails if a file is unavailable, and covers the files of add-ons and pod networks.
"""

from __future__ import annotations

import argparse
import hashlib
import http.client
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / ".build" / "collections"))
# These imports depend on the sys.path entry above.
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_sources, pod_networks  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.checksums import CHECKSUMS  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION, RELEASES  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.download_answers import (  # noqa: E402 - see above
    UnusableAnswerError,
    check_answer,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Download, Opener  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.fetch import published_sum  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog  # noqa: E402 - see above

TARGET = ROOT / "plugins" / "module_utils" / "releases" / "checksums.py"
ROLES = ("control_plane", "worker", "etcd")
# More than any manifest, chart or package index.
READ_LIMIT = 64 << 20


def versions() -> list[str]:
    """The newest patch of each supported series, and its older patches that the table already pins."""
    pinned = re.findall(r"/release/v((\d+\.\d+)\.\d+)/", " ".join(CHECKSUMS))
    newest = {release.newest_patch for release in RELEASES.values()}
    return sorted(newest | {version for version, series in pinned if series in RELEASES})


def wanted() -> dict[str, Download]:
    """Every file that a release needs, keyed by upstream URL, without a checksum."""
    found = {}
    # A running cluster keeps an etcd that an earlier release has pinned.
    etcds = sorted(set(re.findall(r"/etcd-v([\d.]+)-linux", " ".join(CHECKSUMS))))
    for version, etcd in [*((version, "") for version in versions()), *((DEFAULT_VERSION, etcd) for etcd in etcds)]:
        for arch in download_sources.ARCHITECTURES:
            for family in ("", *download_sources.STATIC_FAMILIES):
                for row in files_of(version, arch, ROLES, family=family, chosen={"etcd": etcd}):
                    found[row["urls"][0]] = Download(row["path"], tuple(row["urls"]), "", 0, tuple(row["sums_urls"]))
    return found


def ask(files: Mapping[str, Download], opener: Opener) -> tuple[dict[str, str], list[str]]:
    """Return the upstream checksums by URL, and an error message for each one that could not be fetched."""
    sums, failures = {}, []
    for url, item in files.items():
        try:
            sums[url] = published_sum(opener, item)
        except UnusableAnswerError as exc:
            failures.append(f"{url}: {exc}")
    return sums, failures


def changed(old: Mapping[str, str], new: Mapping[str, str]) -> list[str]:
    """Describe each file whose checksum differs between the table and upstream."""
    other = [url for url in new if old.get(url, new[url]) != new[url]]
    return [f"{url}: the table has {old[url]}, upstream has {new[url]}" for url in other]


def render(sums: Mapping[str, str], text: str) -> str:
    """Return the source of the table module with these checksums."""
    head = text[: text.index("CHECKSUMS: ")]
    rows = [f'    "{url}": (\n        "{sums[url]}"\n    ),\n' for url in sorted(sums)]
    return head + "CHECKSUMS: dict[str, str] = {\n" + "".join(rows) + "}\n"


def read_url(opener: Opener, url: str, limit: int = READ_LIMIT) -> bytes:
    """Raises UnusableAnswerError if the server does not return a file."""
    try:
        with opener.open(url, 0) as answer:
            check_answer(Download("", (url,), ""), answer, 0)
            return bytes(answer.read(limit))
    except (OSError, http.client.HTTPException) as exc:
        raise UnusableAnswerError(f"did not respond: {exc}") from exc


def manifests() -> dict[str, str]:
    """The pinned checksums of the manifests and charts of add-ons and pod networks, by URL."""
    addons = [file for name in catalog.known_names() for file in catalog.load(name).files if not file.is_local]
    networks = [file for release in pod_networks.RELEASES.values() for file in release.files.values()]
    return {file.url: file.sha256 for file in addons} | dict(networks)


def problems(opener: Opener, files: Mapping[str, Download], hashed: Mapping[str, str]) -> Iterator[str]:
    """files are large, so they are only opened and compared with upstream's checksum. hashed are downloaded."""
    sums, failures = ask(files, opener)
    yield from failures
    for url in (*files, *hashed):
        try:
            content = read_url(opener, url, READ_LIMIT if url in hashed else 1)
        except UnusableAnswerError as exc:
            yield f"{url}: {exc}"
            continue
        if url in hashed:
            sums[url] = hashlib.sha256(content).hexdigest()
    yield from changed({**CHECKSUMS, **hashed}, sums)


def check(opener: Opener) -> int:
    """Returns 1 if a file is unavailable or differs from its pin."""
    files, hashed = wanted(), manifests()
    found = list(problems(opener, files, hashed))
    unpinned = len(files.keys() - CHECKSUMS.keys())
    print("\n".join([*found, f"{len(files) + len(hashed)} files: {len(found)} problems, {unpinned} not pinned"]))
    return int(bool(found))


def main(opener: Opener | None = None, target: Path = TARGET, argv: Sequence[str] = ()) -> int:
    """Fetch, compare and write the checksums. Returns 1 if an upstream checksum has changed."""
    parser = argparse.ArgumentParser(prog="python3 -m maintenance.checksums", description=__doc__)
    parser.add_argument("--check", action="store_true", help="only verify")
    opener = opener or HttpOpener()
    if parser.parse_args(argv).check:
        return check(opener)
    files = wanted()
    sums, failures = ask(files, opener)
    for line in failures:
        print(f"unavailable: {line}")
    mismatches = changed(CHECKSUMS, sums)
    if mismatches:
        print(
            "\n".join(
                [
                    "NOTHING WAS WRITTEN. These checksums changed upstream, but a published file must never change:",
                    *mismatches,
                ]
            )
        )
        return 1
    kept = {url: sha256 for url, sha256 in CHECKSUMS.items() if url in files}
    target.write_text(render({**kept, **sums}, target.read_text(encoding="utf-8")), encoding="utf-8")
    print(f"{len({**kept, **sums})} of {len(files)} files have a checksum")
    return 0


if __name__ == "__main__":
    sys.exit(main(argv=sys.argv[1:]))
