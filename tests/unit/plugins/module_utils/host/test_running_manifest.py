# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running container is compared with its manifest, without false alarms."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import with_guard, with_uid
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.running_manifest import (
    differing_flags,
    running_differences,
)
from tests.unit.plugins.module_utils import etcd_manifests

API, IMAGE = "kube-apiserver", "registry.k8s.io/kube-apiserver:v1.37.3"


def manifest(command: list[str], image: str = IMAGE, **more: list[str]) -> str:
    sidecar = {"name": "kms", "image": "kms:v1.0.0", "command": ["kms", "--listen=/run/kms"]}
    own = {"name": API, "image": image, "command": command, "env": [{"name": "A", "value": "--b"}], **more}
    return yaml.safe_dump({"metadata": {"name": API}, "spec": {"containers": [sidecar, own]}})


@pytest.mark.parametrize("component", [API, "kube-controller-manager", "kube-scheduler"])
def test_every_flag_and_the_image_of_a_real_manifest_count(component: str) -> None:
    text = (Path(__file__).parents[3] / "kubeadm_files" / component).read_text()
    [container] = yaml.safe_load(text)["spec"]["containers"]
    image, argv = container["image"], container["command"]
    assert running_differences(component, text, image, argv) == []
    assert running_differences(component, text, "old:v1.0.0", argv) == [
        f"it runs the image old:v1.0.0 instead of {image}"
    ]
    for flag in argv[1:]:
        changed = [f"{word}x" if word == flag else word for word in argv]
        assert differing_flags(component, text, changed) == [flag.partition("=")[0]]


def test_missing_extra_and_changed_flags_are_named_without_their_values() -> None:
    text = manifest([API, "--new=1", "--token=hunter2", "--same=1"], args=["--v", "4"])
    found = running_differences(API, text, IMAGE, [API, "--old=1", "--token=hunter3", "--same=1", "--v", "2"])
    assert found == ["its flags differ from the manifest: --new, --old, --token, --v"]


@pytest.mark.parametrize(
    ("written", "running"),
    [
        ("--bind-address=$(POD_IP)", "--bind-address=192.0.2.1"),
        ("--a=$$(KEPT)", "--a=$(KEPT)"),
        ("--a=$(UNDEFINED)", "--a=$(UNDEFINED)"),
        ("--a=" + "long words " * 20 + "end", None),
        ("--a=first\n--second\n", None),
        ('--a={"b": "it\'s"} # no comment', None),
        ("--oidc-username-prefix=oidc:", None),
        ("--a=grüße", None),
        ("--a=", None),
    ],
)
def test_expanded_quoted_and_folded_values_match(written: str, running: str | None) -> None:
    text = manifest([API, written, "--z=1"])
    assert differing_flags(API, text, [API, running or written, "--z=1"]) == []
    assert differing_flags(API, text, [API, running or written, "--z=2"]) == ["--z"]


def test_a_manifest_that_was_edited_by_hand_is_read() -> None:
    text = (
        f"spec:\n  containers:  # one\n    - name: {API}\n      command: [{API}, '--a=1,2']\n      args:\n"
        f"        # - --b=0\n        - --b=1  # why\n        - |-\n          --c=x\n      image: '{IMAGE}'\n"
    )
    assert running_differences(API, text, IMAGE, [API, "--a=1,2", "--b=1", "--c=x"]) == []
    assert differing_flags(API, text, [API, "--a=1", "--b=0"]) == ["--a", "--b", "--c"]


@pytest.mark.parametrize(
    ("wanted", "running", "differs"),
    [
        (IMAGE, "mirror.example:5000/kube-apiserver:v1.37.3", False),
        (IMAGE, "", False),
        (IMAGE, "sha256:1234", False),
        (f"{IMAGE}@sha256:12", IMAGE, False),
        (f"{IMAGE}@sha256:12", f"{IMAGE}@sha256:34", True),
        (IMAGE, IMAGE.replace("37.3", "37.2"), True),
        ("etcd:3.6.5-1", "etcd:3.6.5-0", True),
    ],
)
def test_images(wanted: str, running: str, differs: bool) -> None:
    assert bool(running_differences(API, manifest([API], wanted), running, [API])) == differs


def test_the_data_guard_is_no_difference() -> None:
    guarded = with_uid(with_guard(etcd_manifests.manifest(etcd_manifests.JOINED)), etcd_manifests.UID)
    argv = etcd_manifests.command(etcd_manifests.JOINED)
    assert differing_flags("etcd", guarded, argv) == []
    assert differing_flags("etcd", guarded, [*argv, "--quota-backend-bytes=1"]) == ["--quota-backend-bytes"]
