"""The containerd configuration generated from containerd_runtimes."""

from __future__ import annotations

from typing import Any

import pytest
import tomllib
from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.filter import containerd_runtimes as subject


def table(runtimes: dict[str, Any], default: str = "runc") -> dict[str, Any]:
    parsed = tomllib.loads(subject.containerd_runtimes(runtimes, default))
    found: dict[str, Any] = parsed["plugins"]["io.containerd.cri.v1.runtime"]["containerd"]
    return found


def test_runtimes_that_are_like_runc_use_its_control_groups() -> None:
    found = table({"nvidia": {"options": {"BinaryName": "/usr/bin/nvidia-container-runtime"}}}, "nvidia")
    assert found["default_runtime_name"] == "nvidia"
    assert found["runtimes"]["nvidia"] == {
        "runtime_type": "io.containerd.runc.v2",
        "options": {"SystemdCgroup": True, "BinaryName": "/usr/bin/nvidia-container-runtime"},
    }


def test_others_get_what_is_given() -> None:
    kata = {
        "runtime_type": "io.containerd.kata.v2",
        "privileged_without_host_devices": True,
        "pod_annotations": ["io.k*"],
    }
    assert table({"kata": kata, "gvisor": {"runtime_type": "io.containerd.runsc.v1"}}) == {
        "default_runtime_name": "runc",
        "runtimes": {"kata": kata, "gvisor": {"runtime_type": "io.containerd.runsc.v1"}},
    }


def test_without_runtimes_runc_is_the_default() -> None:
    assert table({}) == {"default_runtime_name": "runc"}


@pytest.mark.parametrize(
    ("runtimes", "default", "words"),
    [
        ({"Kata!": {}}, "runc", "not a valid name"),
        ({"runc": {}}, "runc", "runc is always there"),
        ({"kata": {"runtimetype": "x"}}, "runc", "runtimetype"),
        ({"kata": "io.containerd.kata.v2"}, "runc", "containerd has no"),
        ({}, "kata", "not in containerd_runtimes"),
    ],
)
def test_what_containerd_would_ignore_or_refuse(runtimes: dict[str, Any], default: str, words: str) -> None:
    with pytest.raises(AnsibleFilterError, match=words):
        subject.containerd_runtimes(runtimes, default)


def test_nested_options_are_valid_toml() -> None:
    options = {"Nested": {"a": [{"b": True}], "c": 1}}
    found = table({"kata": {"runtime_type": "io.containerd.kata.v2", "options": options}})
    assert found["runtimes"]["kata"]["options"] == options
    with pytest.raises(AnsibleFilterError, match="has no value"):
        table({"kata": {"runtime_path": None}})


def test_other_settings_are_merged_over_the_runtimes() -> None:
    own = {"containerd": {"default_runtime_name": "kata"}}
    config = {"root": "/data", "plugins": {"io.containerd.cri.v1.runtime": own}}
    text = subject.containerd_runtimes({"kata": {"options": {"Env": {"A": "b"}}}}, config=config)
    written = tomllib.loads(text)
    runtime = written["plugins"]["io.containerd.cri.v1.runtime"]["containerd"]
    assert (written["version"], written["root"], runtime["default_runtime_name"]) == (3, "/data", "kata")
    assert runtime["runtimes"]["kata"]["options"] == {"SystemdCgroup": True, "Env": {"A": "b"}}
    assert text.startswith("# Kept by quorum.kubeadm.")


@pytest.mark.parametrize("config", [{"version": 2}, {"root": None}, {"plugins": {"cri": {"a": 1}}}, {"plugins": 1}])
def test_settings_that_containerd_would_misread_are_refused(config: dict[str, object]) -> None:
    with pytest.raises(AnsibleFilterError, match="containerd_config"):
        subject.containerd_runtimes({}, config=config)
