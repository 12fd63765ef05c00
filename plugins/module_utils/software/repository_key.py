# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the key file for Kubernetes' package repository from the copies of its signing key.

Upstream extends the key every two years by replacing its self-signature, and publishes the new copy only in the
repositories of maintained releases. apt may need both copies. gpgv (Debian 12, Ubuntu) uses the first one in the file
and rejects it once it has expired. sqv (Debian 13) requires a self-signature that is older than the index's signature.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from ..common.next_steps import OR, THEN_RERUN, NextStep, SetVariable, Wait
from ..common.times import in_utc
from ..errors import InputError, KubeadmError, UnreachableError
from ..releases.download_sources import REPOSITORY, repository_of
from ..releases.versions import newest_version
from .downloads import Opener
from .openpgp import OpenPgpKey, armor, normal_fingerprint, read_keys, select_keys

KEY_LIMIT = 1 << 20
OK, NOT_FOUND = 200, 404
# If the key expires sooner, newer releases are queried for a renewed copy.
RENEW_BEFORE_SECONDS = 30 * 86400.0
GIVEN = "kube_source_key"
RENEWED_KEY = repository_of(newest_version(), "deb")["key_urls"][0]
# No node does this automatically: a signature that fails may be an attack, and some checksums come from the server.
USE_BINARIES = NextStep(
    "To install Kubernetes from its release binaries instead, which are verified with SHA-256 checksums, ",
    SetVariable("kube_source_packages", False).saying("set `kube_source_packages: false` in the inventory"),
    ", ",
    THEN_RERUN,
)


@dataclass(frozen=True)
class KeyCopy:
    """The text of a key file, and where it was found."""

    text: str
    where: str


@dataclass(frozen=True)
class KeySource:
    """Where to look for the key.

    stored: the host's key file, which may be empty.
    urls: download locations, starting with this repository's.
    given: the user's key.
    keeps_old_copies: whether the package manager needs older copies as well as the one that expires last.
    """

    stored: KeyCopy
    urls: Sequence[str]
    fingerprint: str
    given: str = ""
    keeps_old_copies: bool = True

    @property
    def comment(self) -> str:
        """Records in the key file that this repository's own copy was looked up, so that later runs need not."""
        return f"For {self.urls[0]}" if self.keeps_old_copies and self.urls else ""

    @property
    def lacks_own_copy(self) -> bool:
        return bool(self.comment) and f"Comment: {self.comment}" not in self.stored.text.splitlines()


@dataclass(frozen=True)
class KeyFile:
    """The key file to write. error: why no package can be installed with it. warning: it has expired, or soon will."""

    text: str
    error: KubeadmError | None = None
    warning: str = ""


@dataclass
class KeyDownloads:
    """The download results. has_own: the repository returned its copy of the key, or reported that it has none."""

    copies: list[KeyCopy] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    has_own: bool = False


def needs_download(source: KeySource, now: float) -> bool:
    """Whether the host's key file may lack a copy that is needed now or soon."""
    return source.lacks_own_copy or not (source.given or _lasts(_trusted(source, []), now))


def find_key(source: KeySource, opener: Opener | None, now: float) -> KeyFile:
    """Merge the trusted copies, latest expiry first. Without an opener, nothing is downloaded."""
    try:
        return _find_key(source, opener, now)
    except InputError as exc:
        exc.next_step = _or_binaries(exc.next_step)
        raise


def _or_binaries(step: str) -> NextStep:
    return NextStep(step, OR, ". ", USE_BINARIES)


def _find_key(source: KeySource, opener: Opener | None, now: float) -> KeyFile:
    if source.given:
        select_keys(source.given, GIVEN, source.fingerprint)
    found = _download(source, opener, now) if opener and needs_download(source, now) else KeyDownloads()
    keys = _trusted(source, found.copies)
    if not keys:
        # Reports what is wrong with the repository's own copy.
        for copy in found.copies:
            select_keys(copy.text, copy.where, source.fingerprint)
        raise _unreachable(source, found)
    comment = source.comment if found.has_own or not source.lacks_own_copy else ""
    text = "".join(armor(key, comment) for key in keys)
    expected = normal_fingerprint(source.fingerprint)
    return _checked(text, next(key for key in keys if expected in ("", key.fingerprint)), source, found, now)


def _checked(text: str, key: OpenPgpKey, source: KeySource, found: KeyDownloads, now: float) -> KeyFile:
    if _lasts([key], now):
        return KeyFile(text)
    when = f"{in_utc(key.expires):%Y-%m-%d at %H:%M} UTC"
    step = _renewal_step(source)
    if key.expires > now:
        return KeyFile(text, warning=f"The package repository's key expires on {when}. {step}.")
    warning = f"The package repository's key expired on {when}, so Kubernetes cannot be installed or upgraded. {step}."
    if not source.given and not found.copies:
        return KeyFile(text, _unreachable(source, found), warning)
    error = InputError(
        "The package repository's key has expired",
        where=GIVEN if source.given else ", ".join(copy.where for copy in found.copies),
        found=f"{key.fingerprint} expired on {when}",
        next_step=step,
    )
    return KeyFile(text, error, warning)


def _renewal_step(source: KeySource) -> str:
    renewed = f"Once upstream has renewed its key, it is at {RENEWED_KEY} or in the repository of a newer release"
    if source.given:
        return _or_binaries(NextStep(SetVariable(GIVEN), f" to the renewed key. {renewed}"))
    if source.urls and urlsplit(source.urls[0]).netloc == urlsplit(REPOSITORY).netloc:
        return NextStep(
            "No renewed key was found upstream. ",
            USE_BINARIES,
            OR,
            ". To keep the packages, ",
            Wait("the Kubernetes project has published a key"),
            ", ",
            THEN_RERUN,
        )
    append = "Append the renewed key to the key file on your mirror"
    return _or_binaries(NextStep(append, OR, ", or ", SetVariable(GIVEN), f" to it. {renewed}"))


def _trusted(source: KeySource, downloaded: Sequence[KeyCopy]) -> list[OpenPgpKey]:
    """The distinct copies of the expected keys, latest expiry first. Other keys are dropped."""
    given, stored = _read(source.given), _read(source.stored.text)
    remote = [_read(copy.text) for copy in downloaded]
    if given or not source.fingerprint:
        expected = {key.fingerprint for key in given or next(filter(None, remote), stored)}
    else:
        expected = {normal_fingerprint(source.fingerprint)}
    keys = [key for keys in (given, stored, *remote) for key in keys if key.fingerprint in expected]
    distinct: dict[object, OpenPgpKey] = {}
    for key in sorted(keys, key=lambda key: (-key.valid_until, -len(key.packets), key.packets)):
        distinct.setdefault(key.packets if source.keeps_old_copies else key.fingerprint, key)
    return list(distinct.values())


def _read(text: str) -> list[OpenPgpKey]:
    try:
        return read_keys(text, "")
    except KubeadmError:
        return []


def _lasts(keys: Sequence[OpenPgpKey], now: float) -> bool:
    return any(key.valid_until > now + RENEW_BEFORE_SECONDS for key in keys)


def _download(source: KeySource, opener: Opener, now: float) -> KeyDownloads:
    """Download the repository's own copy, then those of newer releases until one is valid for long enough."""
    found, unreachable = KeyDownloads(), set()
    for url in source.urls:
        server = urlsplit(url).netloc
        if server in unreachable:
            continue
        try:
            with opener.open(url, 0) as answer:
                status, text = answer.status, answer.read(KEY_LIMIT)
        except OSError as exc:
            unreachable.add(server)
            found.problems.append(f"{url} did not respond: {getattr(exc, 'reason', None) or exc}")
        else:
            is_key = status == OK and b"BEGIN PGP PUBLIC KEY" in text
            if is_key:
                found.copies.append(KeyCopy(text.decode("ascii", "replace"), url))
            else:
                found.problems.append(f"{url} returned {status} without a key: {text[:60]!r}")
            found.has_own |= url == source.urls[0] and (is_key or status == NOT_FOUND)
        if source.given or _lasts(_trusted(source, found.copies), now):
            break
    return found


def _unreachable(source: KeySource, found: KeyDownloads) -> UnreachableError:
    step = NextStep("Correct kube_source_repository", OR, ", or ", SetVariable(GIVEN), " to the key's text")
    return UnreachableError(
        "The package repository's key cannot be downloaded. No service was changed",
        where=os.path.dirname(source.urls[0]) if source.urls else "",
        found=" | ".join(found.problems),
        next_step=_or_binaries(step),
    )
