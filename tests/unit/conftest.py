"""Fixtures for all unit tests."""

from __future__ import annotations

import functools
import os
from collections.abc import Iterator

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost

IS_KEY_PAIR = functools.cache(KubeadmHost().is_key_pair)


class MemoizingHost(KubeadmHost):
    def is_key_pair(self, cert: str, key: str) -> bool:
        return IS_KEY_PAIR(cert, key)


@pytest.fixture
def no_syncs(monkeypatch: pytest.MonkeyPatch) -> None:
    """For tests that replace hundreds of files, and would spend most of their time waiting for the disk."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)


@pytest.fixture(scope="session", autouse=True)
def _check_each_key_pair_once() -> Iterator[None]:
    """A simulated CA rotation rereads every certificate after each step, and OpenSSL is slow to load a key."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(files, "KubeadmHost", MemoizingHost)
        yield
