# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The privileged half of the eviction guard's service, which keeps the other half supplied with a token."""

from __future__ import annotations

import math
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from typing import Protocol

from ..errors import KubeadmError
from ..kube import guard_account
from ..kube.client import KubeApi
from .eviction_guard_worker import GuardAccess, GuardReport, describe

# An API server may shorten a token's lifetime to one hour.
RENEW_SECONDS, RETRY_SECONDS = 1800.0, 15.0
# How long the guard may be without a working token, or its renewal overdue, before that is reported.
TOKEN_PATIENCE, RENEWAL_PATIENCE = 60.0, 600.0


@dataclass(frozen=True)
class GuardStatus:
    """What the journal, `verify` and the metrics show."""

    text: str
    extended: int = 0
    is_failing: bool = False


class Administrator(Protocol):
    def access(self) -> GuardAccess:
        """The cluster's addresses and CA, without a token."""

    def api(self) -> AbstractContextManager[KubeApi]:
        """A client for the local API server."""


class Supervisor:
    """A rejected token is replaced and the account repaired, so no operation needs to know about either."""

    def __init__(self, administrator: Administrator, check: Callable[[GuardAccess], GuardReport]) -> None:
        self._administrator = administrator
        self._check = check
        self._token, self._renewal_error = "", ""
        self._works, self._is_repaired = False, False
        self._next_attempt = 0.0
        # The first of the renewals that have failed in a row.
        self._failing_since = math.inf
        # When the token last worked, or could not be expected to.
        self._last_good: float | None = None

    def run_once(self, now: float) -> GuardStatus:
        """now: a monotonic time."""
        try:
            access = self._administrator.access()
        except KubeadmError as exc:
            return GuardStatus(describe(exc), is_failing=True)
        if not self._works or now >= self._next_attempt:
            self._renew(now)
        report = self._check(replace(access, token=self._token))
        self._works = bool(self._token) and not report.needs_token
        if self._works or report.is_outage or self._last_good is None:
            self._last_good = now
        is_overdue = now - self._failing_since >= RENEWAL_PATIENCE
        is_failing = report.is_failing or is_overdue or now - self._last_good >= TOKEN_PATIENCE
        return GuardStatus(f"{report.text} {self._renewal_error}".rstrip(), report.extended, is_failing)

    def _renew(self, now: float) -> None:
        """The token is requested even if the repair fails, because an admission webhook may be down in an outage."""
        self._is_repaired = self._is_repaired and self._works
        errors = [] if self._is_repaired else self._attempt(guard_account.create_account)
        self._is_repaired = not errors
        errors += self._attempt(self._request_token)
        self._renewal_error = f"Its credential cannot be renewed. {describe(errors[0])}" if errors else ""
        self._next_attempt = now + (RETRY_SECONDS if errors else RENEW_SECONDS)
        self._failing_since = min(self._failing_since, now) if errors else math.inf

    def _request_token(self, api: KubeApi) -> None:
        self._token = guard_account.request_token(api)

    def _attempt(self, action: Callable[[KubeApi], None]) -> list[KubeadmError]:
        try:
            with self._administrator.api() as api:
                action(api)
        except KubeadmError as exc:
            return [exc]
        return []
