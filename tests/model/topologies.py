"""The two clusters that the searches run on. Cases that apply to both are split between them, to save time."""

from __future__ import annotations

import zlib

from tests.model.actions import Create

VIP_ONLY, PROXIES_ONLY = Create(), Create(local_proxies=True, vip=False)
TOPOLOGIES = {"vip": VIP_ONLY, "proxies": PROXIES_ONLY}


def topology_of(*case: str) -> str:
    """A checksum decides, so that a new case moves no other one."""
    return "proxies" if zlib.crc32(" ".join(case).encode()) >> 16 & 1 else "vip"
