"""release_images pulls missing images, pins all of them, and reports each one that cannot be pulled."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.receipt_checks import PLANNERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_images import pull_images
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.modules.support import run_module

REFS = ["registry.k8s.io/pause:3.10.2", "registry.k8s.io/kube-proxy:v1.36.3"]
CTR = "/usr/bin/ctr"
PIN = "io.cri-containerd.pinned=pinned"


class FakeImageStore:
    """A fake ctr with these images."""

    def __init__(self, **images: str) -> None:
        self.images = {ref.replace("__", "/"): label for ref, label in images.items()}
        self.gone: set[str] = set()

    def __call__(self, argv: list[str]) -> Result:
        words = argv[3:]
        if words[:2] == ["images", "ls"]:
            rows = [f"{ref} type sha256:{'a' * 64} 1 MiB linux/amd64 {label}" for ref, label in self.images.items()]
            return ok("\n".join(["REF TYPE DIGEST SIZE PLATFORMS LABELS", *rows]))
        if words[0] != "images":
            return ok()
        ref = words[-1] if words[1] == "pull" else words[2]
        if words[1] == "pull" and ref in self.gone:
            return Result(1, "", f'ctr: failed to resolve reference "{ref}": connection refused')
        self.images[ref] = words[-1] if words[1] == "label" else "-"
        return ok()


def host_with(tmp_path: Path, containerd: FakeImageStore) -> FakeHost:
    return FakeHost(tmp_path, {CTR: containerd})


def params(**given: Any) -> dict[str, Any]:
    return {"refs": REFS, "ctr": CTR, "hosts_dir": "/etc/containerd/certs.d", "timeout": 60.0, **given}


def test_pulled_and_pinned_and_then_left_alone(tmp_path: Path) -> None:
    containerd = FakeImageStore()
    host = host_with(tmp_path, containerd)
    predicted = pull_images(host, params(), check_mode=True)
    assert containerd.images == {}
    result = pull_images(host, params(), check_mode=False)
    assert result["pulled"] == REFS
    assert (predicted["changed"], predicted["steps"]) == (result["changed"], result["steps"])
    assert containerd.images == dict.fromkeys(REFS, PIN)
    pulls = [argv for argv in host.calls if "pull" in argv]
    assert all(argv[3:7] == ["images", "pull", "--hosts-dir", "/etc/containerd/certs.d"] for argv in pulls)
    host.calls.clear()
    assert pull_images(host, params(), check_mode=False) == {
        "changed": False,
        "pulled": [],
        "steps": [],
        "unavailable": [],
    }
    assert len(host.calls) == 1
    assert PLANNERS["release_images"](host, params()) == []


def test_what_is_there_is_only_pinned(tmp_path: Path) -> None:
    containerd = FakeImageStore()
    containerd.images[REFS[0]] = "-"
    result = pull_images(host_with(tmp_path, containerd), params(), check_mode=False)
    assert result["steps"] == [f"pull {REFS[1]}", f"pin {REFS[0]}"]
    assert set(containerd.images.values()) == {PIN}


def test_fault_10_a_dead_registry_names_every_image(tmp_path: Path) -> None:
    containerd = FakeImageStore()
    containerd.gone = set(REFS)
    with pytest.raises(UnreachableError) as caught:
        pull_images(host_with(tmp_path, containerd), params(), check_mode=False, sleep=lambda _seconds: None)
    for ref in REFS:
        assert ref in caught.value.found
    assert "connection refused" in caught.value.found


@pytest.mark.parametrize(
    ("errors", "attempts", "pulled"),
    [
        (["429 Too Many Requests", "503 Service Unavailable"], 3, True),
        (["connection refused"] * 3, 3, False),
        ([f"{REFS[0]}: not found"], 1, False),
    ],
)
def test_a_pull_is_retried_if_that_can_help(tmp_path: Path, errors: list[str], attempts: int, pulled: bool) -> None:
    containerd, left = FakeImageStore(), list(errors)
    host = host_with(tmp_path, containerd)
    host.programs[f"{CTR} -n k8s.io images pull"] = lambda argv: (
        Result(1, "", left.pop(0)) if left else containerd(argv)
    )
    with nullcontext() if pulled else pytest.raises(UnreachableError, match=errors[-1]):
        pull_images(host, params(refs=REFS[:1]), check_mode=False, sleep=lambda _seconds: None)
    assert sum("pull" in argv for argv in host.calls) == attempts


def test_no_containerd(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match="could not list its images"):
        pull_images(FakeHost(tmp_path), params(), check_mode=False)
    assert len(pull_images(FakeHost(tmp_path), params(), check_mode=True)["steps"]) == 2


@pytest.mark.parametrize("ref", ["--all", "a b", "", "x;y"])
def test_a_reference_that_is_none(tmp_path: Path, ref: str) -> None:
    with pytest.raises(InputError):
        pull_images(host_with(tmp_path, FakeImageStore()), params(refs=[ref]), check_mode=False)


def test_the_module_refuses_with_words() -> None:
    result = run_module("release_images", {"refs": ["--all"], "ctr": "/usr/bin/no-such-ctr"}, check=True)
    assert result["failed"]
    assert "Invalid image references" in result["msg"]


def test_an_optional_image_that_cannot_be_pulled_is_reported_and_changes_nothing(tmp_path: Path) -> None:
    containerd = FakeImageStore()
    containerd.gone = {REFS[0]}
    host, given = host_with(tmp_path, containerd), params(optional=REFS[:1])
    first, second = (pull_images(host, given, check_mode=False, sleep=lambda _seconds: None) for _run in range(2))
    assert (first["pulled"], first["unavailable"], second["changed"]) == (REFS[1:], REFS[:1], False)
    assert containerd.images == {REFS[1]: PIN}
