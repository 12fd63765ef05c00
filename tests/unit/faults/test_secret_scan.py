# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which parts of a private key are searched for."""

from __future__ import annotations

import base64

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from tests.faults.security.secret_scan import key_lines, kubeconfig_lines

Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey


@pytest.fixture(params=["rsa", "ec"])
def key(request: pytest.FixtureRequest) -> Key:
    made: Key = (
        rsa.generate_private_key(65537, 2048) if request.param == "rsa" else ec.generate_private_key(ec.SECP256R1())
    )
    return made


def pem(key: Key) -> str:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    ).decode()


def secret_part(key: Key) -> bytes:
    numbers = key.private_numbers()
    value = numbers.p if isinstance(numbers, rsa.RSAPrivateNumbers) else numbers.private_value
    return value.to_bytes((value.bit_length() + 7) // 8)


def test_a_key_is_known_by_a_line_that_only_its_owner_has(key: Key) -> None:
    (line,) = key_lines(f"Some text before.\n{pem(key)}")
    assert line in pem(key)
    decoded = base64.b64decode(line)
    parts = [secret_part(key)[start : start + 8] for start in range(len(secret_part(key)) - 8)]
    assert any(part in decoded for part in parts), "it has bytes of what is secret"


def test_a_key_in_a_kubeconfig_is_known_as_it_is_there_and_as_a_file(key: Key) -> None:
    value = base64.b64encode(pem(key).encode()).decode()
    found = kubeconfig_lines(f"users:\n- user:\n    client-key-data: {value}\n")
    assert key_lines(pem(key)) < found
    (there,) = found - key_lines(pem(key))
    assert len(there) == 60
    assert there in value
    assert base64.b64decode(there).decode().replace("\n", "") in pem(key).replace("\n", "")
    assert "BEGIN" not in base64.b64decode(there).decode(), "that is in every one"
