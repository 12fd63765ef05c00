# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""If the PKI is not encrypted, new backup destinations are refused and existing ones get a warning."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import backup_encryption as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.backup_findings import check_destinations
from tests.consistency.repo import ROOT

NAS = {"name": "nas", "type": "directory", "path": "/mnt/nas/backups"}
STORE = {"name": "store", "type": "s3", "bucket": "b", "endpoint": "https://ann:hush@s3.example", "secret_key": "hush"}
RELEASED = (ROOT / "tests/released/records-1/host" / subject.CONFIG_PATH.lstrip("/")).read_text()


def levels(destinations: Any, on_host: str | None = None, *, restores: bool = False, **values: Any) -> list[str]:
    wanted = subject.wanted({"etcd_backup_destinations": destinations, **values})
    nodes = {"cp1": {"backups": subject.configured(on_host)}, "joining": {"backups": None}}
    return [one.level for one in check_destinations(dict.fromkeys(nodes, wanted), nodes, restores=restores)]


@pytest.mark.parametrize("destinations", [[NAS], [STORE], [{"name": "v", "type": "ssh"}], json.dumps([NAS])])
def test_a_new_destination_is_refused(destinations: Any) -> None:
    assert levels(destinations) == ["fatal"]
    assert levels(destinations, etcd_backup_allow_unencrypted_pki="false", etcd_backup_recipient=" ") == ["fatal"]


@pytest.mark.parametrize(
    "values", [{"etcd_backup_recipient": "PEM"}, {subject.ALLOW: "yes"}, {"etcd_backup_pki_paths": []}]
)
def test_encryption_or_an_opt_out_allows_it(values: dict[str, Any]) -> None:
    assert levels([NAS, STORE], **values) == []


def test_the_hosts_own_disk_is_not_off_cluster() -> None:
    assert levels([{**NAS, "mounted": "false"}]) == []


def test_a_destination_of_a_released_version_keeps_running() -> None:
    assert levels([{**NAS, "name": "renamed"}], RELEASED) == ["warning"]
    assert levels([NAS, STORE], RELEASED) == ["warning", "fatal"]
    assert levels([{**NAS, "path": "/mnt/other"}], RELEASED) == ["fatal"]


def test_dropping_the_encryption_is_refused() -> None:
    assert levels([NAS], json.dumps({**json.loads(RELEASED), "recipient": "PEM"})) == ["fatal"]


def test_a_disaster_recovery_is_not_refused() -> None:
    assert levels([NAS], restores=True) == ["warning"]


def test_facts_contain_no_secret() -> None:
    facts = subject.configured(json.dumps({"destinations": [STORE], "pki": ["/pki"]}))
    assert "store" in str(facts)
    assert "hush" not in str(facts)


@pytest.mark.parametrize("destinations", [None, {"name": "nas"}, ["nas"], 7])
def test_invalid_values_are_left_to_the_validation_of_variables(destinations: Any) -> None:
    assert levels(destinations, "[1]") == []
