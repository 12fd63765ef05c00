"""A repository that the user has also configured. The real apt decides whether the sources are readable."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.software import apt_sources as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import package_repository as repositories

URL = "https://pkgs.k8s.io/core:/stable:/v1.36/deb/"
GUIDE = f"deb [signed-by=/etc/apt/keyrings/kubernetes-apt-keyring.gpg] {URL} /\n"
OTHER = "deb http://deb.debian.org/debian trixie main\n"
OURS = "/etc/apt/sources.list.d/quorum-kubernetes.sources"
STANZA = f"""# By hand.
Types: deb
URIs: {URL}
Suites: /
Signed-By: /etc/apt/keyrings/kubernetes-apt-keyring.gpg
"""
DEBIAN = "Types: deb\nURIs: http://deb.debian.org/debian\nSuites: trixie\nComponents: main\n"
FOLDED = f"Types: deb\nURIs: https://mirror.example.com/own/\n {URL}\nSuites: /\nTrusted: yes\n"


def without(name: str, text: str) -> str:
    return subject.without_repository(f"/etc/apt/sources.list.d/{name}", text, URL, OURS)


def read_by_apt(folder: Path, name: str, text: str) -> subprocess.CompletedProcess[str]:
    """Return how apt parses this file alongside ours. Needs neither network access nor root."""
    parts, lists = folder / "parts", folder / "lists"
    for directory in (parts, lists / "partial"):
        directory.mkdir(parents=True, exist_ok=True)
    params = {"url": URL, "packages": ["kubeadm"], "version": "1.36.3", "ca_pem": ""}
    ours = repositories.MANAGERS["apt"].files(repositories.parse_repository(params, "key", None))
    (content,) = [entry.content for entry in ours if entry.path == OURS]
    (parts / "quorum-kubernetes.sources").write_bytes(content or b"")
    (parts / name).write_text(text)
    options = {"Dir::Etc::sourcelist": "/dev/null", "Dir::Etc::sourceparts": parts, "Dir::State::Lists": lists}
    words = [word for key, value in options.items() for word in ("-o", f"{key}={value}")]
    command = ["apt-get", *words, "update", "--print-uris"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("name", "text"), [("kubernetes.list", OTHER + GUIDE), ("kubernetes.sources", f"{DEBIAN}\n{STANZA}")]
)
def test_apt_reads_its_sources_again(tmp_path: Path, name: str, text: str) -> None:
    refused = read_by_apt(tmp_path, name, text)
    assert refused.returncode != 0
    assert "Conflicting values set for option Signed-By" in refused.stderr
    accepted = read_by_apt(tmp_path, name, without(name, text))
    assert accepted.returncode == 0, accepted.stderr
    assert accepted.stdout.count("pkgs.k8s.io/core:/stable:/v1.36/deb/InRelease") == 1
    assert "deb.debian.org" in accepted.stdout, "the user's other repositories stay"


def test_one_line_becomes_a_comment_and_nothing_is_lost() -> None:
    made = without("kubernetes.list", OTHER + GUIDE)
    assert made == f"{OTHER}# Off: quorum.kubeadm has this repository in {OURS}.\n# {GUIDE}"
    assert without("kubernetes.list", made) == made


def test_a_paragraph_is_switched_off() -> None:
    made = without("kubernetes.sources", STANZA)
    assert made.splitlines()[1] == "Enabled: no"
    assert made.endswith(STANZA)
    assert without("kubernetes.sources", made) == made
    assert without("kubernetes.sources", "Enabled: yes\n" + STANZA) == made


def test_a_paragraph_with_other_repositories_keeps_them(tmp_path: Path) -> None:
    made = without("mirror.sources", FOLDED)
    assert "URIs: https://mirror.example.com/own/\n" in made
    assert f"# URIs: {URL}\n" in made
    read = read_by_apt(tmp_path, "mirror.sources", made)
    assert read.returncode == 0, read.stderr
    assert "mirror.example.com" in read.stdout


@pytest.mark.parametrize(
    "text", ["", OTHER, f"# {GUIDE}", GUIDE.replace("v1.36", "v1.35"), "deb\n", GUIDE.replace("https", "http")]
)
def test_other_repositories_stay_as_they_are(text: str) -> None:
    assert without("kubernetes.list", text) == text


def test_the_slash_at_the_end_does_not_matter() -> None:
    assert without("kubernetes.list", GUIDE.replace("/deb/ ", "/deb ")).startswith("# Off")


def test_files_that_apt_does_not_read_stay() -> None:
    assert without("kubernetes.list.save", GUIDE) == GUIDE
