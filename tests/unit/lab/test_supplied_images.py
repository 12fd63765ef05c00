"""Images and files that the user supplies in ADDON_FILES."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest

from lab import addon_files, addons, artifacts, extended
from lab import settings as lab_settings
from lab.errors import LabError
from lab.images import Image, Layer, write_archive
from tests.unit.lab.test_extended import plain_bundle

NODE = "quay.io/calico/node:v3.32.1"


@pytest.fixture(name="folder")
def folder_fixture(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "files" / "images").mkdir(parents=True)
    monkeypatch.setenv(addon_files.VARIABLE, str(tmp_path / "files"))
    return tmp_path / "files"


def supply(folder: Path, name: str, *refs: str) -> list[dict[str, str]]:
    images = [Image(ref, {}, command=(ref,)) for ref in refs]
    return write_archive(images, Layer(folder, ""), folder / "images" / f"{name}.tar")


def test_a_replaced_archive_leaves_the_cached_one_intact(folder: Path, tmp_path: Path) -> None:
    source = folder / "images" / "calico.tar"
    refs, content = supply(folder, "calico", NODE), source.read_bytes()
    first = extended.given_archive(tmp_path, "calico", source)
    supply(folder, "calico", NODE, "quay.io/calico/cni:v3.32.1")
    assert extended.given_archive(tmp_path, "calico", source) != first
    assert json.loads((first / extended.REFERENCES).read_text()) == refs
    assert (first / extended.ARCHIVE).read_bytes() == content


def test_an_unusable_archive_is_refused(folder: Path, tmp_path: Path) -> None:
    source = folder / "images" / "calico.tar"
    supply(folder, "calico")
    with pytest.raises(LabError, match="has no tagged image"):
        extended.given_archive(tmp_path, "calico", source)
    source.write_text("text")
    with pytest.raises(LabError, match="is not an uncompressed image archive"):
        extended.given_archive(tmp_path, "calico", source)


def test_an_archive_makes_an_addon_selectable(folder: Path) -> None:
    with pytest.raises(LabError, match="cannot run the add-ons"):
        addons.selected("kyverno")
    supply(folder, "kyverno", NODE)
    assert addons.selected("kyverno") == ["kyverno"]


def test_the_bundle_has_the_supplied_images(folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    plain = plain_bundle(tmp_path / "plain")
    monkeypatch.setattr(artifacts, "build_all", lambda *_args, **_options: [plain])
    monkeypatch.setattr(addon_files, "local_copy", lambda _cache, _file: plain / "bin" / "kubelet")
    settings = replace(lab_settings.load({}), cache=tmp_path / "cache")

    def prepare() -> Path:
        return addons.prepare(settings, ["kyverno"], ["1.36.3"], tmp_path, network="calico")

    network = supply(folder, "calico", NODE)
    with pytest.raises(LabError, match="cannot build the images of kyverno"):
        prepare()
    addon = supply(folder, "kyverno", "registry.example/kyverno:1")
    variables = json.loads(prepare().read_text())["all"]["vars"]
    assert variables["kube_cni"] == "calico"
    bundle = (
        settings.cache / "bundles" / Path(variables["kube_bundle_dir"]).name.replace("{{ kube_version }}", "1.36.3")
    )
    assert [row["refs"] for row in json.loads((bundle / "manifest.json").read_text())["images"][1:]] == [network, addon]
