"""MkDocs hook that keeps the address of a removed page working, with a page that forwards to its successor."""

from __future__ import annotations

from pathlib import Path
from typing import Any

# Each removed page, and the page or section that has its subject now.
MOVED = {
    "adopt-walkthrough": "adopt.md",
    "checks": "runs.md#check-mode",
    "comparison": "index.md#comparison-with-other-tools",
    "faq": "index.md",
    "faults": "runs.md#resume-a-run",
    "node-replacement": "nodes.md",
    "offline": "sources.md#air-gapped-bundle",
    "other-clusters": "install.md#migrate",
    "pools": "drains.md#pools",
    "quickstart": "install.md",
    "red-hat": "requirements.md#rhel-rocky-and-alma",
    "serving-certificates": "certificates.md#kubelet-serving-certificates",
    "status": "diagnosis.md#show-the-status",
    "zones": "topologies.md#zones",
}
PAGE = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>This page has moved</title>
<meta name="robots" content="noindex">
<meta http-equiv="refresh" content="0; url={url}">
<a href="{url}">This page has moved.</a>
</html>
"""


def relative_url(target: str) -> str:
    """The URL of `NAME.md#anchor`, as seen from the directory of another page."""
    name, separator, anchor = target.partition("#")
    folder = "" if name == "index.md" else f"{name.removesuffix('.md')}/"
    return f"../{folder}{separator}{anchor}"


def on_post_build(config: Any, **_event: Any) -> None:
    """MkDocs calls this after it has written the site."""
    for name, target in MOVED.items():
        folder = Path(config["site_dir"], name)
        folder.mkdir(exist_ok=True)
        (folder / "index.html").write_text(PAGE.format(url=relative_url(target)))
