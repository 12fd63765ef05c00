# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open URLs at an offset, through the given proxy or the environment's. A login is sent only to its own host."""

from __future__ import annotations

import base64
import http.client
import os
import ssl
import sys
import urllib.request
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlsplit

from ..common.http_client import client_context
from ..common.proxies import Proxy
from ..common.user_text import pem
from ..errors import InputError
from .download_answers import HttpAnswer

AGENT = "quorum.kubeadm"
# Timeout for each read. There is no limit for the whole download.
SILENCE_SECONDS = 20.0


class _UrllibAnswer:
    """urllib's response as an HttpAnswer."""

    def __init__(self, response: Any) -> None:
        self._response = response
        self.status: int = response.status
        self.headers: Mapping[str, str] = dict(response.headers.items())

    def read(self, amount: int) -> bytes:
        """Read at most this many bytes. A broken connection looks like the end; the size shows that data is missing."""
        try:
            return bytes(self._response.read(amount))
        except http.client.IncompleteRead as exc:
            return bytes(exc.partial)


class _Redirects(urllib.request.HTTPRedirectHandler):
    """Drops the credentials when a redirect leads to another host, or from https to http."""

    def redirect_request(self, req: Any, *given: Any) -> Any:
        request = super().redirect_request(req, *given)
        if request is not None:
            old, new = urlsplit(req.full_url), urlsplit(request.full_url)
            if new.netloc != old.netloc or new.scheme not in (old.scheme, "https"):
                request.remove_header("Authorization")
        return request


class _ProxyHandler(urllib.request.ProxyHandler):
    """Uses one proxy for all hosts except the excluded ones. urllib does not support CIDRs in no_proxy."""

    def __init__(self, proxy: Proxy) -> None:
        self._proxy = proxy
        super().__init__(dict.fromkeys(("http", "https"), proxy.url) if proxy.url else {})

    def proxy_open(self, req: Any, proxy: str, type: str) -> Any:  # noqa: A002 - urllib's name
        return None if self._proxy.is_direct(req.host) else super().proxy_open(req, proxy, type)


def skip_system_proxies() -> None:
    """On macOS, urllib asks the system for proxies unless a proxy variable is set. That crashes a forked worker."""
    if sys.platform.startswith("darwin") and not urllib.request.getproxies_environment():
        os.environ["no_proxy"] = "unused.invalid"


def parse_logins(raw: Mapping[str, Any]) -> dict[str, tuple[str, str]]:
    """Parse logins from a task's arguments: user and password by host."""
    logins = {}
    for host, login in raw.items():
        try:
            logins[str(host)] = (str(login["username"]), base64.b64decode(login["secret_b64"], validate=True).decode())
        except (KeyError, TypeError, ValueError) as exc:
            raise InputError(
                "A login is not valid",
                where=str(host),
                found=type(exc).__name__,
                next_step="Set `username` and `secret_b64` (the base64-encoded password)",
            ) from exc
    return logins


class HttpOpener:
    """Opens http and https URLs.

    ca_pem: CAs to trust in addition to the system's.
    logins: user and password by host, including the port if the URL has one.
    proxy: overrides the proxy environment variables.
    """

    def __init__(
        self, ca_pem: str = "", logins: Mapping[str, tuple[str, str]] | None = None, proxy: Proxy | None = None
    ) -> None:
        try:
            context = client_context(pem(ca_pem, "kube_source_ca"), system=True)
        except (ssl.SSLError, ValueError) as exc:
            raise InputError(
                "The file server's CA is not valid", found=str(exc), next_step="Provide a certificate in PEM format"
            ) from exc
        self._logins = dict(logins or {})
        skip_system_proxies()
        handlers = [urllib.request.HTTPSHandler(context=context), _Redirects()]
        self._opener = urllib.request.build_opener(*handlers, *([_ProxyHandler(proxy)] if proxy else []))

    @contextmanager
    def open(self, url: str, offset: int) -> Iterator[HttpAnswer]:
        """Request the file starting at this offset. Raises OSError if there is no response."""
        request = urllib.request.Request(url, headers={"User-Agent": AGENT})  # noqa: S310 - callers take http(s) only
        if offset:
            request.add_header("Range", f"bytes={offset}-")
        login = self._logins.get(urlsplit(url).netloc)
        if login:
            text = base64.b64encode(":".join(login).encode()).decode()
            request.add_header("Authorization", f"Basic {text}")
        try:
            with self._opener.open(request, timeout=SILENCE_SECONDS) as response:
                yield _UrllibAnswer(response)
        except HTTPError as exc:
            # Return error responses too. The caller checks the status and decides whether to retry.
            with exc:
                yield _UrllibAnswer(exc)
