"""With become, a snapshot reaches the controller in parts."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.action.snapshot_fetch import copy_parts
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.modules import snapshot_fetch


@pytest.mark.parametrize(("size", "offsets"), [(0, [0]), (200, [0, 100]), (256, [0, 100, 200])])
def test_the_parts_make_up_the_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, size: int, offsets: list[int]
) -> None:
    monkeypatch.setattr(snapshot_fetch, "PART_BYTES", 100)
    source, dest, asked = tmp_path / "source", tmp_path / "dest", []
    source.write_bytes(bytes(range(size)))
    dest.write_bytes(b"left by an interrupted run" * 20)

    def read(offset: int) -> dict[str, Any]:
        asked.append(offset)
        return snapshot_fetch.read_part(str(source), offset)

    assert copy_parts(read, str(dest)) == {"size": size}
    assert (dest.read_bytes(), asked) == (source.read_bytes(), offsets)


def test_a_failure_shows_no_content(tmp_path: Path) -> None:
    failed = {"failed": True, "msg": "No JSON", "module_stdout": '{"part": "c2VjcmV0'}
    assert copy_parts(lambda _offset: failed, str(tmp_path / "dest")) == {"failed": True, "msg": "No JSON"}


def test_a_missing_snapshot(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="cannot be read"):
        snapshot_fetch.read_part(str(tmp_path / "none"), 0)
