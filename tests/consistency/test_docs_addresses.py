"""Published page addresses keep working, and so do the links that the code prints."""

from __future__ import annotations

import re
from pathlib import Path

from docs.reference import redirects
from tests.consistency.repo import ROOT, where
from tests.consistency.test_docs import DOCS, anchors

RELEASED = """
    addon-catalog addon-format addon-recipes addons adopt adopt-walkthrough alerts applications backups bundle-format
    ca-rotation certificates checks comparison configuration control-plane design disaster-recovery dns drains drift
    drills encryption endpoint faq faults index install kubelet maintenance measurements modules monitoring nodes
    other-clusters own-ca playbooks pod-network pools red-hat releases requirements security sources teams topologies
    troubleshooting upgrade variables variables-roles zones
"""
LINK = re.compile(r"docs/([\w-]+\.md(?:#[\w-]+)?)")


def resolves(link: str) -> bool:
    name, _hash, anchor = link.partition("#")
    return (DOCS / name).exists() and (not anchor or anchor in anchors(DOCS / name))


def test_every_released_page_exists_or_redirects() -> None:
    pages = {path.stem for path in DOCS.glob("*.md")}
    assert not set(RELEASED.split()) - pages - set(redirects.MOVED)
    assert not pages & set(redirects.MOVED), "a redirect would overwrite this page"
    assert [target for target in redirects.MOVED.values() if not resolves(target)] == []


def test_the_site_gets_a_page_for_each_redirect(tmp_path: Path) -> None:
    assert "  - docs/reference/redirects.py\n" in (ROOT / "mkdocs.yml").read_text()
    redirects.on_post_build({"site_dir": str(tmp_path)})
    assert {path.parent.name for path in tmp_path.glob("*/index.html")} == set(redirects.MOVED)
    assert 'content="0; url=../topologies/#zones"' in (tmp_path / "zones" / "index.html").read_text()
    assert 'content="0; url=../"' in (tmp_path / "faq" / "index.html").read_text()


def test_links_in_the_code_resolve() -> None:
    broken = [
        f"{where(path)}: {link}"
        for folder in ("plugins", "playbooks", "roles", "inventories")
        for path in (ROOT / folder).rglob("*")
        if path.suffix in (".py", ".yml", ".j2")
        for link in LINK.findall(path.read_text())
        if not resolves(link)
    ]
    assert broken == []
