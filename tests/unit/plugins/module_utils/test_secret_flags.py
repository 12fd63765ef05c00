# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that keep secrets out of reports and adopted inventories."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_flags import mentions_secret, shown_value


@pytest.mark.parametrize("name", ["--oidc-client-secret", "AWS_CREDENTIALS", "KEY", "DB_PASS", "db_pwd", "HSM_PIN"])
def test_a_telling_name_hides_the_value(name: str) -> None:
    assert "hunter2" not in shown_value(name, "hunter2")


@pytest.mark.parametrize("value", ["me:hunter2@proxy:3128", "http://me:hunter2@proxy:3128"])
def test_the_login_of_a_proxy_is_hidden(value: str) -> None:
    assert "hunter2" not in shown_value("HTTPS_PROXY", value)


@pytest.mark.parametrize("name", ["--token-auth-file", "client-cert-auth", "HTTPS_PROXY", "MONKEY"])
def test_other_values_are_shown(name: str) -> None:
    assert shown_value(name, "plain") == "plain"


@pytest.mark.parametrize("text", ["BEGIN EC PRIVATE KEY", "Authorization = 1", "https://me:1@host", "Password=1"])
def test_a_text_that_mentions_a_secret_is_recognized(text: str) -> None:
    assert mentions_secret(text)


def test_the_configuration_of_a_credential_provider_is_public() -> None:
    assert not mentions_secret("kind: CredentialProviderConfig")
