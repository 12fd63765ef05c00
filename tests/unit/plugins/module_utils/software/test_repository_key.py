"""A repository key whose renewal is published only with newer releases. Uses a file server on loopback."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    Rerun,
    SetVariable,
    alternatives_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import repository_key as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.openpgp import read_keys
from tests.unit.file_server import FileServer, serving
from tests.unit.plugins.module_utils.software.test_openpgp import RENEWED as OTHER
from tests.unit.plugins.module_utils.software.test_openpgp import armored

# Two copies of one GnuPG key: as created on 2024-01-01 for 3 years, and as renewed in June 2026 for 20 years.
FINGERPRINT = "CBCF8F9C5FA3BBB2BA0447186DDB7B116DBEFD56"
OLD = """-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEZZIAgBYJKwYBBAHaRw8BAQdAgFVqsawAddfwaS65T3QflCaSJKjCyQ3F+YUj
AA7cVom0A0xhYoiWBBMWCAA+FiEEy8+PnF+ju7K6BEcYbdt7EW2+/VYFAmWSAIAC
GwMFCQWjmoAFCwkIBwIGFQoJCAsCBBYCAwECHgECF4AACgkQbdt7EW2+/Vbh4gD/
fKEQdVew3deE66LSWPZkllWvPxJ406+S7Nm/BpCy5FcA/3Y+FXg1+ChLbwzaLW11
EChoGNyXMBrzsgK9gSSArWQC
=zcbn
-----END PGP PUBLIC KEY BLOCK-----
"""
NEW = """-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEZZIAgBYJKwYBBAHaRw8BAQdAgFVqsawAddfwaS65T3QflCaSJKjCyQ3F+YUj
AA7cVom0A0xhYoiWBBMWCAA+AhsDBQsJCAcCBhUKCQgLAgQWAgMBAh4BAheAFiEE
y8+PnF+ju7K6BEcYbdt7EW2+/VYFAmocy4AFCSoi0QAACgkQbdt7EW2+/VbC6QD/
dMXnutE+R/6ydxuYb4hMEZO3v/RLjOkgwQbjZPV5vG0BAOHY9IrLtNyS9FcXqO4p
Bcf5GT4FVHMClGAo6Oc22RcM
=jQUK
-----END PGP PUBLIC KEY BLOCK-----
"""
OLD_ENDS = 1704067200 + 3 * 365 * 86400
DAY = 86400
SERIES = ("/v1.34", "/v1.35", "/v1.36", "/v1.37")


@pytest.fixture
def server() -> Iterator[FileServer]:
    """1.34 is end-of-life and still serves the old copy. 1.37 does not exist yet."""
    with serving() as found:
        found.files = {"/v1.34": OLD.encode(), "/v1.35": NEW.encode(), "/v1.36": NEW.encode()}
        yield found


def source_of(server: FileServer, stored: str = "", **changes: Any) -> subject.KeySource:
    source = subject.KeySource(subject.KeyCopy(stored, "keyring"), [server.url(path) for path in SERIES], FINGERPRINT)
    return replace(source, **changes)


def find(server: FileServer, now: float, stored: str = "", **changes: Any) -> subject.KeyFile:
    return subject.find_key(source_of(server, stored, **changes), HttpOpener(), now)


def copies(found: subject.KeyFile) -> list[str]:
    known = {read_keys(text, "")[0].packets: text for text in (OLD, NEW, OTHER)}
    return [known[key.packets] for key in read_keys(found.text, "")]


def asked(server: FileServer) -> Sequence[str]:
    return [path for path, _range, _login in server.requests]


@pytest.mark.parametrize("fingerprint", [FINGERPRINT, ""])
@pytest.mark.parametrize("now", [OLD_ENDS + DAY, OLD_ENDS - 9 * DAY])
def test_apt_gets_the_renewed_copy_first_and_the_repositorys_own_too(
    server: FileServer, now: float, fingerprint: str
) -> None:
    """gpgv uses the first copy. sqv needs the copy that predates the index."""
    found = find(server, now, fingerprint=fingerprint)
    assert (copies(found), found.error, found.warning) == ([NEW, OLD], None, "")
    assert asked(server) == ["/v1.34", "/v1.35"]


def test_dnf_gets_only_the_renewed_copy(server: FileServer) -> None:
    assert find(server, OLD_ENDS + DAY, OLD, keeps_old_copies=False).text == NEW
    assert not subject.needs_download(source_of(server, NEW, keeps_old_copies=False), OLD_ENDS)


def test_one_request_while_the_repositorys_own_copy_is_good(server: FileServer) -> None:
    assert copies(find(server, OLD_ENDS - 90 * DAY)) == [OLD]
    assert asked(server) == ["/v1.34"]


def test_the_hosts_copy_is_renewed_in_time(server: FileServer) -> None:
    stored = find(server, OLD_ENDS - 90 * DAY).text
    server.requests.clear()
    assert find(server, OLD_ENDS - 90 * DAY, stored).text == stored
    assert not asked(server)
    assert copies(find(server, OLD_ENDS - DAY, stored)) == [NEW, OLD]


@pytest.mark.parametrize(("stored", "given"), [(NEW, ""), ("", NEW)])
def test_the_repositorys_own_copy_is_added_once_to_a_renewed_one(server: FileServer, stored: str, given: str) -> None:
    """Earlier versions stored only the renewed copy, and users supply only that one."""
    found = find(server, OLD_ENDS + DAY, stored, given=given)
    assert copies(found) == [NEW, OLD]
    assert find(server, OLD_ENDS + DAY, found.text, given=given) == found
    assert asked(server) == ["/v1.34"]


def test_an_upgrade_adds_the_copy_of_the_new_repository(server: FileServer) -> None:
    stored = find(server, OLD_ENDS, urls=[server.url("/v1.35")]).text
    assert copies(find(server, OLD_ENDS, stored)) == [NEW, OLD]


@pytest.mark.parametrize(("status", "again"), [(404, False), (503, True)])
def test_the_own_copy_is_looked_up_again_only_after_a_failure(server: FileServer, status: int, again: bool) -> None:
    server.statuses["/v1.34"] = [status]
    found = find(server, OLD_ENDS, given=NEW)
    assert (copies(found), found.error) == ([NEW], None)
    assert subject.needs_download(source_of(server, found.text, given=NEW), OLD_ENDS) is again


def test_a_copy_that_still_works_stays_while_nothing_newer_can_be_had(server: FileServer) -> None:
    stored = find(server, OLD_ENDS - 90 * DAY).text
    server.files = {}
    found = find(server, OLD_ENDS - DAY, stored)
    assert (found.text, found.error) == (stored, None)
    assert "expires on 2026-12-31" in found.warning
    assert isinstance(find(server, OLD_ENDS + DAY, stored).error, UnreachableError)
    server.files = {path: OLD.encode() + b"\n" for path in SERIES}
    assert find(server, OLD_ENDS - DAY, stored).text == stored, "the same key in other words is no change"


def test_fault_10_a_mirror_that_carries_the_old_file(server: FileServer) -> None:
    server.files = dict.fromkeys(SERIES, OLD.encode())
    error = find(server, OLD_ENDS + DAY).error
    assert isinstance(error, InputError)
    assert "key has expired" in error.what
    assert all(path in error.where for path in SERIES)
    assert "on your mirror" in error.next_step
    assert "https://pkgs.k8s.io/core:/stable:/v" in error.next_step


def test_without_a_renewal_upstream_the_advice_is_the_release_binaries(server: FileServer) -> None:
    class StandIn:
        def open(self, url: str, offset: int) -> Any:
            return HttpOpener().open(server.url("/v1.34"), offset)

    error = subject.find_key(source_of(server, urls=[subject.RENEWED_KEY]), StandIn(), OLD_ENDS + DAY).error
    assert error
    assert alternatives_of(error.next_step)[0] == (SetVariable("kube_source_packages", False), Rerun())
    assert "mirror" not in error.next_step
    assert subject.RENEWED_KEY not in error.next_step


@pytest.mark.parametrize("fingerprint", [FINGERPRINT, ""])
def test_another_key_of_a_newer_release_is_not_taken(server: FileServer, fingerprint: str) -> None:
    server.files |= dict.fromkeys(SERIES[1:], OTHER.encode())
    found = find(server, OLD_ENDS + DAY, fingerprint=fingerprint)
    assert copies(found) == [OLD]
    assert "key has expired" in str(found.error)


@pytest.mark.parametrize("text", [NEW + OTHER, armored(b"".join(key.packets for key in read_keys(OTHER + NEW, "")))])
def test_another_key_next_to_the_expected_one_is_not_trusted(server: FileServer, text: str) -> None:
    server.files["/v1.34"] = text.encode()
    assert copies(find(server, OLD_ENDS)) == [NEW]


def test_only_another_key_is_refused(server: FileServer) -> None:
    server.files = {"/v1.34": OTHER.encode()}
    with pytest.raises(InputError, match="does not have the expected fingerprint"):
        find(server, OLD_ENDS)


def test_a_server_that_is_away_is_asked_once() -> None:
    with serving() as gone:
        pass
    with pytest.raises(UnreachableError) as caught:
        find(gone, OLD_ENDS)
    assert caught.value.found.count("did not respond") == 1
