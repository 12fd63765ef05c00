# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stand-in release that is linked from the compiled packages of the default version."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from lab import artifacts, golang
from lab.components import components, kubernetes
from lab.errors import LabError
from lab.releases import DEFAULT, RELEASES, RELINKED, RELINKED_FROM, release


def test_it_is_the_patch_before_the_default_and_not_a_listed_release() -> None:
    series, _dot, patch = DEFAULT.rpartition(".")
    assert (DEFAULT, f"{series}.{int(patch) - 1}") == (RELINKED_FROM, RELINKED), "update both in lab/releases.py"
    assert RELINKED not in RELEASES
    with pytest.raises(LabError, match=rf"{RELINKED} \(the code of {RELINKED_FROM}, relinked"):
        release("1.2.3")


def test_only_kubernetes_is_built_again() -> None:
    original, relinked = (components(release(version)) for version in (RELINKED_FROM, RELINKED))
    assert [name for name in original if original[name].key != relinked[name].key] == ["kubernetes"]


def test_only_the_linker_flags_differ(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[dict[str, Any]] = []

    def build(_cache: Path, module: Path, target: Path, **options: Any) -> None:
        calls.append({"module": module, **options})
        for name in ("kubelet", "agnhost") if options["packages"] == ["tool"] else ("kubelet",):
            (target / name).touch()

    monkeypatch.setattr(golang, "build", build)
    monkeypatch.setattr(golang, "tools", lambda _cache, _module: ["k8s/cmd/kubelet", "k8s/images/agnhost"])
    built = kubernetes(RELINKED).build(tmp_path)
    first, second = calls
    assert (second["module"], second["cgo"], second["flags"][:-1]) == (first["module"], False, first["flags"][:-1])
    assert second["packages"] == ["k8s/cmd/kubelet"]
    assert f"gitVersion=v{RELINKED} " in second["flags"][-1]
    assert f"gitCommit=relinked-from-v{RELINKED_FROM} " in second["flags"][-1]
    assert (built / "agnhost").samefile(kubernetes(RELINKED_FROM).build(tmp_path) / "agnhost")


def test_it_is_never_downloaded(tmp_path: Path) -> None:
    assert artifacts.from_upstream(tmp_path, release(RELINKED), lambda: pytest.fail("asked")) is None
