# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of enable_encryption refuses an inventory or a stage that is not safe."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.enable_plan import ServerEncryption
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption import enabling as subject
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("kube_control_plane_encryption_at_rest", "false"),
        ("kube_control_plane_api_server_args", {"encryption-provider-config": "/etc/kms.yaml"}),
        ("etcd_backup_pki_paths", ["/etc/kubernetes/pki", "/etc/kubernetes/enc"]),
    ],
)
def test_an_inventory_that_would_lose_the_key_is_refused(name: str, value: Any) -> None:
    with pytest.raises(InputError) as caught:
        subject.check_inventory(["cp1", "cp2"], StageContext({"cp1": {}, "cp2": {name: value}}))
    assert caught.value.where == name


@pytest.mark.parametrize("paths", [[], ["/etc/kubernetes/"], "/etc/kubernetes/pki,/etc/kubernetes/encryption"])
def test_backups_that_have_the_key_or_no_archive_are_accepted(paths: Any) -> None:
    subject.check_inventory(["cp1"], StageContext({"cp1": {"etcd_backup_pki_paths": paths}}))


@pytest.mark.parametrize(
    ("stage", "mode", "words"),
    [
        ("promote", "plaintext", "cannot decrypt"),
        ("promote", "unsettled", "not running with its current configuration"),
        ("rewrite", "decrypting", "writes plaintext"),
        ("finish", "encrypting", "/registry/secrets/a/b"),
    ],
)
def test_a_stage_that_is_not_safe_is_refused(stage: str, mode: str, words: str) -> None:
    servers = [ServerEncryption("cp1", "encrypting"), ServerEncryption("cp2", mode)]
    stored = {"counts": {"secretbox:key1": 5, "identity": 1}, "names": {"identity": ["/registry/secrets/a/b"]}}
    with pytest.raises(RefusedError) as caught:
        subject.check_stage(stage, servers, stored)
    assert words in caught.value.found
