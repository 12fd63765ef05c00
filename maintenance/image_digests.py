# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fill in the missing image digests of add-on files: `python3 -m maintenance.image_digests [FILE...]`.

Needs skopeo and access to the registries. Existing digests are verified and never replaced, because a release's tag
must not move.

--check writes nothing. Without FILE, it also covers the images of the releases and the pod networks.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / ".build" / "collections"))
# These imports depend on the sys.path entry above.
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import pod_networks, versions  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog  # noqa: E402 - see above
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.image_copy import Skopeo  # noqa: E402 - see above


def with_digest(text: str, ref: str, digest: str) -> str:
    """Edit the text, to keep its comments and layout. Returns it unchanged if it has no entry `ref: null`."""
    entry = rf"""((?:^|[{{,])[ \t]*(["']?){re.escape(ref)}\2:)(?:[ \t]+(?:null|~))?(?=[ \t]*(?:$|[,}}])|[ \t]+#)"""
    return re.sub(entry, rf'\1 "{digest}"', text, count=1, flags=re.MULTILINE)


def release_images() -> dict[str, str]:
    """The digests of the images of all releases and pod networks, by tag. An image without a pin has ""."""
    tags = [tag for row in versions.RELEASES.values() for tag in versions.images(row.newest_patch, control_plane=True)]
    networks = [image for release in pod_networks.RELEASES.values() for image in (*release.images, *release.optional)]
    return dict.fromkeys(tags, "") | {image.by_tag: image.digest for image in networks}


def verify(pins: Mapping[str, str], skopeo: Skopeo) -> tuple[dict[str, str], list[str]]:
    """Returns the registries' digests by tag, and the problems."""
    digests, problems = {}, []
    for tag, pinned in pins.items():
        try:
            digests[tag] = skopeo.digest(tag)
        except KubeadmError as exc:
            problems.append(f"{tag} is unavailable: {exc.found}")
            continue
        if pinned and pinned != digests[tag]:
            problems.append(f"{tag} has changed: the file has {pinned}, the registry has {digests[tag]}")
    return digests, problems


def update(path: Path, skopeo: Skopeo, *, check: bool = False) -> list[str]:
    """Pin the images of one file. Returns the problems."""
    text = before = path.read_text(encoding="utf-8")
    images = catalog.load(str(path)).images
    digests, problems = verify({image.by_tag: image.digest for image in images}, skopeo)
    for image in images:
        digest = digests.get(image.by_tag)
        if image.digest or not digest:
            continue
        if check:
            print(f"{path.name}: {image.by_tag} is not pinned. The registry has {digest}")
        elif (pinned := with_digest(text, image.written, digest)) != text:
            text = pinned
            print(f"{path.name}: pinned {image.by_tag} to {digest}")
        else:
            problems.append(f"{image.by_tag} cannot be edited. Write it as {image.written}: null")
    if text != before:
        path.write_text(text, encoding="utf-8")
    return problems


def main(argv: Sequence[str] | None = None) -> int:
    """Returns 1 if an image is unavailable or its digest has changed."""
    parser = argparse.ArgumentParser(prog="python3 -m maintenance.image_digests", description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="add-on files (default: all built-in add-ons)")
    parser.add_argument("--skopeo-option", action="append", default=[], help="such as --skopeo-option=--authfile=FILE")
    parser.add_argument("--check", action="store_true", help="only verify")
    options = parser.parse_args(argv)
    skopeo, failed = Skopeo("amd64", options.skopeo_option), False
    for path in options.files or sorted(catalog.FOLDER.glob("*.yml")):
        try:
            problems = update(path.resolve(), skopeo, check=options.check)
        except (KubeadmError, OSError, UnicodeError) as exc:
            problems = [str(exc)]
        for problem in problems:
            print(f"{path.name}: {problem}", file=sys.stderr)
        failed = failed or bool(problems)
    if options.check and not options.files:
        _digests, problems = verify(release_images(), skopeo)
        for problem in problems:
            print(problem, file=sys.stderr)
        failed = failed or bool(problems)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
