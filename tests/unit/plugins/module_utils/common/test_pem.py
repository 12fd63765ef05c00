"""Splitting, joining and comparing PEM texts."""

from __future__ import annotations

import hashlib

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError


def block(label: str, body: str) -> str:
    return f"-----BEGIN {label}-----\n{body}\n-----END {label}-----\n"


FIRST, SECOND = block("CERTIFICATE", "Zmlyc3Qh"), block("CERTIFICATE", "c2Vjb25k")
PUBLIC, KEY = block("PUBLIC KEY", "cHVibGlj"), block("PRIVATE KEY", "c2VjcmV0")


def test_blocks_are_selected_by_their_label() -> None:
    text = f"# a comment\n{KEY}{FIRST}\n{PUBLIC}{SECOND.rstrip()}"
    assert pem.all_blocks(text) == [KEY, FIRST, PUBLIC, SECOND]
    assert pem.blocks(text) == [FIRST, PUBLIC, SECOND]
    assert pem.certificates(text + block("CERTIFICATE REQUEST", "AAAA")) == [FIRST, SECOND]


def test_a_key_beside_a_certificate_is_never_passed_on() -> None:
    assert pem.only_certificates(KEY + FIRST + KEY + FIRST) == FIRST + FIRST
    # The text is truncated in the middle of a certificate, and a key and another certificate follow.
    assert pem.only_certificates(FIRST[:32] + "\n" + KEY + FIRST) == FIRST
    assert pem.only_certificates(KEY) == pem.only_certificates(None) == ""


@pytest.mark.parametrize("label", ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY"])
def test_a_private_key_of_any_type_is_found(label: str) -> None:
    assert pem.private_key(FIRST + PUBLIC + block(label, "AAAA") + KEY) == block(label, "AAAA")
    assert pem.private_key(FIRST + PUBLIC) == ""


def test_line_lengths_do_not_make_another_certificate() -> None:
    wrapped = block("CERTIFICATE", "Zmly\r\nc3Qh")
    assert pem.fingerprints(FIRST + KEY + wrapped) == [hashlib.sha256(b"first!").hexdigest()] * 2
    assert pem.joined([wrapped + KEY, None, SECOND + FIRST]) == FIRST + SECOND


@pytest.mark.parametrize("text", [block("CERTIFICATE", "A"), block("CERTIFICATE", "AA!A"), "no block"])
def test_a_damaged_block_is_refused(text: str) -> None:
    with pytest.raises(InputError, match="A PEM block is damaged"):
        pem.der(text)
