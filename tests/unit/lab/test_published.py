# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundles that are downloaded from upstream, which is mocked by loopback servers."""

from __future__ import annotations

import json
import re
import socket
import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from lab import artifacts, published, settings
from lab.cache import file_sha256
from lab.errors import LabError
from lab.releases import release
from tests.unit.file_server import FileServer
from tests.unit.plugins.action import test_bundle_make as publishers

VERSION = publishers.VERSION
server = publishers.server


def take(cache: Path, mirror: FileServer, tmp_path: Path, **more: Any) -> Path:
    doubles, _told = publishers.maker(mirror, tmp_path, **more)
    return published.bundle(cache, VERSION, base=mirror.url(""), opener=doubles.opener, skopeo=doubles.skopeo)


def test_bundle_of_the_publishers_files(server: FileServer, tmp_path: Path) -> None:
    cache = tmp_path / "cache"
    assert not published.exists(cache, VERSION)
    made = take(cache, server, tmp_path)
    assert published.exists(cache, VERSION)
    assert (cache / "bundles" / VERSION).resolve() == made
    manifest = json.loads((made / "manifest.json").read_text())
    rows = [*manifest["files"], *manifest["images"]]
    assert {"/usr/bin/kubelet", "/usr/bin/etcd", "/opt/cni/bin/flannel"} <= {row.get("install") for row in rows}
    assert all(file_sha256(made / row["path"]) == row["sha256"] for row in rows)
    asked = len(server.requests)
    assert take(cache, server, tmp_path) == made
    assert len(server.requests) == asked, "it was there already"


def test_a_file_with_another_checksum_is_not_taken(server: FileServer, tmp_path: Path) -> None:
    (row,) = [row for row in files_of(VERSION, "amd64", ("worker",)) if row["component"] == "runc"]
    server.files["/" + row["urls"][0].split("://")[1]] += b"!"
    with pytest.raises(LabError, match="runc"):
        take(tmp_path / "cache", server, tmp_path)
    assert not (tmp_path / "cache" / "bundles" / VERSION).exists()


def test_whether_upstream_responds(server: FileServer) -> None:
    assert published.answer([server.url("/"), server.url("/v2/")], 5), "an HTTP error counts as a response"
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}/"
        began = time.monotonic()
        assert not published.answer([server.url("/"), url], 0.5)
        assert time.monotonic() - began < 3
    assert not published.answer([server.url("/"), url], 5), "the port is closed now"


def test_without_upstream_the_reason_is_given(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    def refuse(_cache: Path, _version: str) -> Path:
        raise LabError("The disk is full.")

    one = release(VERSION)
    assert artifacts.from_upstream(tmp_path, one, lambda: False, refuse) is None
    assert "cannot be reached" in capsys.readouterr().err
    assert artifacts.from_upstream(tmp_path, one, lambda: True, refuse) is None
    assert "The disk is full" in capsys.readouterr().err
    assert artifacts.from_upstream(tmp_path, one, lambda: True, lambda cache, _version: cache) == tmp_path


def test_a_source_build_starts_with_an_estimate(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(artifacts, "bundle_of", lambda cache, _release: cache)
    artifacts.build_all(settings.load({"XDG_CACHE_HOME": str(tmp_path)}), [VERSION])
    assert re.search(r"Compiling .*kubernetes for .* takes \d+ to \d+ minutes", capsys.readouterr().err)


def test_minutes_of_a_build() -> None:
    every = ["kubernetes", "etcd", "runc", "containerd", "pause", "cni-plugins", "cni-flannel", "flannel", "coredns"]
    assert artifacts.estimate(every, 2).startswith("9 to 21 minutes")
    assert artifacts.estimate(["pause"], 8).startswith("1 to 2 minutes")


def test_what_is_built_already_is_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lab.components.Component.is_built", lambda _part, _cache: True)
    assert artifacts.from_upstream(tmp_path, release(VERSION), lambda: pytest.fail("asked")) is None
