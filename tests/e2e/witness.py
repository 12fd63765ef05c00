# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check availability and durability with the official client, independently of the collection's prober."""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from lab.background import in_background
from tests.e2e.observer import API_ERRORS, Observer
from tests.e2e.quick_start_site import PROXY, QuickStartSite

NAMESPACE = "default"
INTERVAL_SECONDS = 0.5
REQUEST_SECONDS = 2.0


@dataclass
class Witness:
    """`acknowledged` has the keys that the API server confirmed, and `lost` those that were missing at the end."""

    acknowledged: list[str] = field(default_factory=list)
    lost: list[str] = field(default_factory=list)
    # When observation started, when each request succeeded, and when observation stopped.
    times: list[float] = field(default_factory=list)

    def probe(self, api: Observer, name: str, key: str) -> None:
        """Add a key to the ConfigMap, then read the ConfigMap."""
        with suppress(*API_ERRORS):
            api.core.patch_namespaced_config_map(name, NAMESPACE, {"data": {key: ""}}, _request_timeout=REQUEST_SECONDS)
            self.acknowledged.append(key)
            self.times.append(time.monotonic())
        with suppress(*API_ERRORS):
            api.core.read_namespaced_config_map(name, NAMESPACE, _request_timeout=REQUEST_SECONDS)
            self.times.append(time.monotonic())


@contextmanager
def witnessed(site: QuickStartSite, name: str) -> Iterator[Witness]:
    """Write to a new ConfigMap through the worker's proxy until the block exits, then look for lost writes."""
    witness = Witness()
    with site.api() as api:
        api.core.create_namespaced_config_map(NAMESPACE, {"metadata": {"name": name}})
    with site.api(server=PROXY, retries=0) as api:

        def probe_until_stopped(stop: threading.Event) -> None:
            with site.behind_proxy():
                for number in itertools.count():
                    witness.probe(api, name, str(number))
                    if stop.wait(INTERVAL_SECONDS):
                        return

        witness.times.append(time.monotonic())
        with in_background(probe_until_stopped):
            yield witness
        witness.times.append(time.monotonic())
    with site.api() as api:
        stored = api.core.read_namespaced_config_map(name, NAMESPACE).data or {}
    witness.lost = [key for key in witness.acknowledged if key not in stored]
