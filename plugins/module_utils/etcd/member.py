# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the etcd_member module, and the operation for each state."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common.urls import is_base_url
from ..errors import InputError
from .member_join import join
from .member_remove import remove_member
from .membership_plan import JoinRequest
from .membership_run import MembershipResult, MembershipRunner, MembershipTimeouts
from .orphan_cleanup import remove_orphans

# Documented in plugins/modules/etcd_member.py.
OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "promoted", "absent", "orphans_removed"], "required": True},
    "name": {"type": "str", "default": ""},
    "peer_urls": {"type": "list", "elements": "str", "default": []},
    "member_id": {"type": "str", "default": ""},
    "unit": {"type": "str", "default": ""},
    "initial_file": {"type": "path", "default": "/etc/etcd/initial.env"},
    "data_dir": {"type": "path", "default": "/var/lib/etcd"},
    "joining": {"type": "list", "elements": "str", "default": []},
    "wait_seconds": {"type": "float", "default": 120.0},
    "sample_seconds": {"type": "float", "default": 5.0},
    "orphan_seconds": {"type": "int", "default": 120},
    "confirm_no_tolerance": {"type": "bool", "default": False},
}
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?")
_ID = re.compile(r"[0-9a-fA-F]{1,16}")


@dataclass(frozen=True)
class MemberRequest:
    """The validated options."""

    state: str
    name: str = ""
    peer_urls: tuple[str, ...] = ()
    member_id: str = ""
    joining: tuple[str, ...] = ()
    confirmed: bool = False


def parse_request(params: Mapping[str, Any]) -> MemberRequest:
    """Names and URLs end up in files and requests, so they are validated strictly."""
    request = MemberRequest(
        params["state"],
        params["name"],
        tuple(params["peer_urls"]),
        params["member_id"],
        tuple(params["joining"]),
        params["confirm_no_tolerance"],
    )
    joins = request.state in ("present", "promoted")
    leaves = request.state == "absent"
    _expect(
        not request.name or bool(_NAME.fullmatch(request.name)),
        "name",
        request.name,
        "a name made of letters, digits, . _ -",
    )
    _expect(not joins or bool(request.name), "name", "", "the member's name")
    _expect(not joins or bool(request.peer_urls), "peer_urls", "", "the member's peer URLs")
    for url in request.peer_urls:
        _expect(is_base_url(url), "peer_urls", url, "https://ADDRESS:PORT without a path")
    _expect(
        not request.member_id or bool(_ID.fullmatch(request.member_id)),
        "member_id",
        request.member_id,
        "a hexadecimal ID",
    )
    _expect(
        not leaves or bool(request.name or request.member_id or request.peer_urls),
        "member_id",
        "",
        "the member to remove",
    )
    seconds = [params[key] for key in ("wait_seconds", "sample_seconds", "orphan_seconds")]
    _expect(
        all(value > 0 for value in seconds),
        "wait_seconds, sample_seconds, orphan_seconds",
        str(seconds),
        "values above 0",
    )
    return request


def parse_timeouts(params: Mapping[str, Any]) -> MembershipTimeouts:
    return MembershipTimeouts(params["wait_seconds"], params["sample_seconds"], params["orphan_seconds"])


def run(runner: MembershipRunner, request: MemberRequest, *, check_mode: bool) -> MembershipResult:
    if request.state == "orphans_removed":
        return remove_orphans(runner, request.joining, check_mode=check_mode)
    if request.state == "absent":
        return remove_member(
            runner,
            name=request.name,
            member_id=request.member_id,
            peer_urls=request.peer_urls,
            confirmed=request.confirmed,
            check_mode=check_mode,
        )
    return join(
        runner, JoinRequest(request.name, request.peer_urls, vote=request.state == "promoted"), check_mode=check_mode
    )


def _expect(valid: bool, option: str, found: str, expected: str) -> None:
    if not valid:
        raise InputError(
            f"Invalid value for {option}", where=option, found=repr(found[:80]), next_step=f"Specify {expected}"
        )
