"""`image_digests --check`, with a double for the registries."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import pod_networks, versions
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from maintenance import image_digests as subject

OTHER = "sha256:" + "a" * 64


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({}, ""),
        ({f"registry.k8s.io/kube-apiserver:v{versions.DEFAULT_VERSION}": ""}, "is unavailable: manifest unknown"),
        ({pod_networks.RELEASES["cilium"].images[0].by_tag: OTHER}, "has changed"),
        ({catalog.load("metrics-server").images[0].by_tag: OTHER}, "has changed"),
    ],
)
def test_check_reports_missing_and_moved_tags_and_writes_nothing(
    changes: dict[str, str],
    words: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    copies = [
        Path(shutil.copy(catalog.FOLDER / f"{name}.yml", tmp_path)) for name in ("metrics-server", "cert-manager")
    ]
    before = [path.read_text() for path in copies]
    pins = subject.release_images() | {
        one.by_tag: one.digest for path in copies for one in catalog.load(str(path)).images
    }
    registries = {tag: digest or OTHER for tag, digest in pins.items()} | changes

    def digest(_skopeo: object, tag: str) -> str:
        if not registries[tag]:
            raise CommandError("An image cannot be copied", found="manifest unknown", next_step="Correct its name")
        return registries[tag]

    monkeypatch.setattr(catalog, "FOLDER", tmp_path)
    monkeypatch.setattr(subject.Skopeo, "digest", digest)
    assert subject.main(["--check"]) == len(changes)
    errors = capsys.readouterr().err
    assert words in errors
    assert len(errors.splitlines()) == len(changes)
    assert [path.read_text() for path in copies] == before
