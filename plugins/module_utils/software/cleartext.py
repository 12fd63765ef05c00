# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warnings about mirrors that are reached without TLS. Pure."""

from __future__ import annotations

from collections.abc import Container, Iterable
from urllib.parse import urlsplit


def http_hosts(urls: Iterable[str]) -> list[str]:
    """The hosts of the http:// URLs, each with its port if the URL has one."""
    hosts = []
    for url in urls:
        try:
            parts = urlsplit(url)
        except ValueError:
            # The code that uses the URL reports it.
            continue
        if parts.scheme == "http":
            hosts.append(parts.netloc.rpartition("@")[2])
    return list(dict.fromkeys(hosts))


def cleartext_logins(urls: Iterable[str], logins: Container[str]) -> list[str]:
    """One warning for each host whose login would be sent without TLS. logins: the hosts that have a login."""
    return [
        f"The login for {host} in kube_source_logins is sent unencrypted, because the mirror uses http://. "
        "Use an https:// URL."
        for host in http_hosts(urls)
        if host in logins
    ]
