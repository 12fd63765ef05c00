# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send ten HTTP requests per second to an ingress from this machine, and count those that are lost."""

from __future__ import annotations

import http.client
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.prober import ticks

RATE, TIMEOUT = 10, 5.0
WORKERS = int(2 * RATE * TIMEOUT)


@dataclass(frozen=True)
class Outcome:
    at: str
    seconds: float
    error: str


class WebTraffic:
    """One client opens a connection for each request and never retries. A second one keeps its connection.

    A layer 2 address cannot move without breaking open connections. Like a browser, the second client then repeats its
    request once on a new connection, and this is counted.
    """

    def __init__(self, address: str, host: str, path: str) -> None:
        self._address, self._host, self._path = address, host, path
        self.new: list[Outcome] = []
        self.kept: list[Outcome] = []
        self.reconnects = 0
        self._loads: list[float] = []
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._send_new), threading.Thread(target=self._send_kept)]

    def __enter__(self) -> WebTraffic:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_exc: object) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def once(self) -> Outcome:
        connection = http.client.HTTPConnection(self._address, timeout=TIMEOUT)
        try:
            return self._request(connection)
        finally:
            connection.close()

    def problem(self) -> str:
        lost = sorted(f"{one.at} {one.error}" for one in (*self.new, *self.kept) if one.error)
        return f"{self.summary()}: {'; '.join(lost[:5])}" if lost or not self.new else ""

    def summary(self) -> str:
        new, kept = (f"{sum(bool(one.error) for one in sent)} of {len(sent)}" for sent in (self.new, self.kept))
        slowest = max((one.seconds for one in self.new), default=0.0)
        return (
            f"{new} requests lost on new connections (slowest {slowest:.1f} s), and {kept} on a persistent one that "
            f"broke {self.reconnects} times; mean load {sum(self._loads) / max(len(self._loads), 1):.0f}"
        )

    def _request(self, connection: http.client.HTTPConnection) -> Outcome:
        at, began = time.strftime("%H:%M:%S"), time.monotonic()
        try:
            connection.request("GET", self._path, headers={"Host": self._host})
            response = connection.getresponse()
            response.read()
            error = "" if response.status == 200 else f"status {response.status}"
        except (OSError, http.client.HTTPException) as exc:
            connection.close()
            error = repr(exc)
        return Outcome(at, time.monotonic() - began, error)

    def _send_new(self) -> None:
        with ThreadPoolExecutor(max_workers=WORKERS) as pool:
            for _tick in ticks(self._stop, time.monotonic(), RATE, 0):
                self._loads.append(os.getloadavg()[0])
                pool.submit(lambda: self.new.append(self.once()))

    def _send_kept(self) -> None:
        connection = http.client.HTTPConnection(self._address, timeout=TIMEOUT)
        for _tick in ticks(self._stop, time.monotonic(), RATE, 0):
            was_open = connection.sock is not None
            outcome = self._request(connection)
            if outcome.error and was_open and connection.sock is None:
                self.reconnects += 1
                outcome = self._request(connection)
            self.kept.append(outcome)
        connection.close()
