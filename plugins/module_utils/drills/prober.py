# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends several kinds of requests to the API ten times a second, and records the results."""

from __future__ import annotations

import json
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from ..common import polling
from ..common.next_steps import NextStep, Shell
from ..errors import UnreachableError
from . import patient, probe_files
from .catalog import INGRESS
from .channel import ApiAccess, Channel, ProbeRequest, ProbeResponse, WebTarget
from .ingress_workload import replica_of
from .ledger import AcknowledgedWrite, Ledger, last_number
from .workload import WORKLOAD, has_served
from .writer import CONFIG_MAPS, CONFLICT, ObjectKind, StreamWriter, outcome

NEW, KEPT = "new", "kept"
KINDS = ("readyz", "read", "write")
NAMESPACE = "lab-probe"
# Longer timeouts for the requests before and after the measurement.
PATIENCE = 60.0
PATIENT_TIMEOUT = 5.0
# Enough for all simultaneous requests: three kinds in each tick, each for a few timeouts at most.
WORKERS = 128
Probe = Callable[[], dict[str, object]]


@dataclass(frozen=True)
class ProbePlan:
    """The settings of a run."""

    access: ApiAccess
    out: Path
    # 0: until it is stopped.
    seconds: float = 30.0
    rate: float = 10.0
    timeout: float = 1.0
    namespace: str = NAMESPACE
    kinds: tuple[str, ...] = KINDS
    restored: bool = False  # etcd will be restored from a snapshot during the run
    objects: ObjectKind = CONFIG_MAPS
    workload: str = ""  # the API path for requests of the kind `workload`
    ingress: WebTarget | None = None  # the target for requests of the kind `ingress`
    patient_servers: int = 0  # how many API servers get a patient reader and a patient writer


@dataclass(frozen=True)
class KeptClient:
    """A client with one persistent connection."""

    kind: str
    connection: str
    rate: float
    probe: Probe


def ticks(stop: threading.Event, started: float, rate: float, seconds: float) -> Iterator[int]:
    """Yield the number of each tick at its time. Missed ticks are skipped."""
    tick = 0
    while not stop.is_set() and (not seconds or tick < seconds * rate):
        delay = started + tick / rate - time.monotonic()
        if delay > 0 and stop.wait(delay):
            return
        yield tick
        tick = max(tick + 1, int((time.monotonic() - started) * rate))


class Prober:
    """Sends a readiness probe, a read and a write in each tick, each on a new and a persistent connection."""

    def __init__(self, plan: ProbePlan) -> None:
        self._plan = plan
        self.stop = threading.Event()
        run = uuid.uuid4().hex
        self._writers = {stream: StreamWriter(stream, plan.namespace, run, plan.objects) for stream in (NEW, KEPT)}

    def add_ingress(self, target: WebTarget) -> None:
        """Also probe an application behind an ingress. Call this before `run`."""
        self._plan = replace(self._plan, kinds=(*self._plan.kinds, INGRESS), ingress=target)

    def run(self) -> None:
        """Create the objects, probe until the time is up or `stop` is set, then read the objects once more."""
        out = self._plan.out
        probe_files.prepare_directory(out)
        self._prepare()
        patients = list(self._patient_clients())
        recorder = probe_files.ProbeRecorder(out / probe_files.PROBES)
        ledger = Ledger(out / probe_files.LEDGER)
        meta = {"server": self._plan.access.server, "rate": self._plan.rate, "timeout": self._plan.timeout}
        meta |= {"started": time.monotonic(), "wall": time.time()}
        probe_files.save(out / probe_files.META, meta)
        self._probe_all(float(str(meta["started"])), recorder, ledger, patients)
        probe_files.save(out / probe_files.META, {**meta, "ended": time.monotonic()})
        recorder.close()
        ledger.close()
        probe_files.save(out / probe_files.FINAL, self._final_state())

    def _patient_clients(self) -> Iterator[KeptClient]:
        """They use the namespace, so their writes stay out of the ledger."""
        plan = self._plan
        path = f"/api/v1/namespaces/{plan.namespace}"
        new_channel = partial(Channel, plan.access.server, plan.access.user, patient.TIMEOUT, kept=True)
        for kind, rate, send in (("read", plan.rate, _get), ("write", patient.WRITES_PER_SECOND, _annotate)):
            channels = patient.one_on_each_server(new_channel, plan.patient_servers, plan.access.server)
            for number, channel in enumerate(channels, 1):
                yield KeptClient(kind, f"{patient.PATIENT}-{number}", rate, partial(send, channel, path))

    def _probe_all(
        self, started: float, recorder: probe_files.ProbeRecorder, ledger: Ledger, patients: list[KeptClient]
    ) -> None:
        when = partial(ticks, self.stop, started, seconds=self._plan.seconds)

        def once(kind: str, connection: str, tick: int, probe: Probe) -> None:
            wall = time.time()
            recorder.add({"kind": kind, "connection": connection, "tick": tick, "wall": wall, **probe()})

        def keep(client: KeptClient) -> None:
            # A persistent connection carries only one request at a time, so ticks during a request are skipped.
            for tick in when(client.rate):
                once(client.kind, client.connection, tick, client.probe)

        kinds = self._plan.kinds
        clients = [KeptClient(kind, KEPT, self._plan.rate, self._make_probe(kind, KEPT, ledger)) for kind in kinds]
        kept = [threading.Thread(target=keep, args=(client,)) for client in (*clients, *patients)]
        for thread in kept:
            thread.start()
        new = {kind: self._make_probe(kind, NEW, ledger) for kind in kinds}
        with ThreadPoolExecutor(max_workers=WORKERS) as pool:
            for tick in when(self._plan.rate):
                for kind, probe in new.items():
                    pool.submit(once, kind, NEW, tick, probe)
        for thread in kept:
            thread.join()

    def _make_probe(self, kind: str, stream: str, ledger: Ledger) -> Probe:
        if kind == INGRESS and self._plan.ingress:
            return partial(_ask_ingress, self._plan.ingress.channel(kept=stream == KEPT), self._plan.ingress.path)
        access = self._plan.access
        credentials = access.anonymous if kind == "readyz" else access.user
        channel = Channel(access.server, credentials, self._plan.timeout, kept=stream == KEPT)
        writer = self._writers[stream]
        if kind == "readyz":
            return lambda: response_facts(channel.send(ProbeRequest("GET", "/readyz")), writes=False)
        if kind == "read":
            return partial(_read, writer, channel)
        if kind == WORKLOAD:
            return partial(_ask_workload, channel, self._plan.workload)
        return partial(_write, writer, channel, ledger, self._plan.restored)

    def _setup_channel(self) -> Channel:
        return Channel(self._plan.access.server, self._plan.access.user, PATIENT_TIMEOUT, kept=False)

    def _prepare(self) -> None:
        channel = self._setup_channel()
        body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self._plan.namespace}}
        namespace = ProbeRequest("POST", "/api/v1/namespaces", json.dumps(body).encode())
        self._retry(lambda: channel.send(namespace).status in {201, CONFLICT})
        for writer in self._writers.values():
            self._retry(partial(_start_object, writer, channel))

    def _retry(self, action: Callable[[], bool]) -> None:
        deadline = time.monotonic() + PATIENCE
        while not action():
            if self.stop.wait(0.5) or time.monotonic() > deadline:
                raise UnreachableError(
                    f"The API did not accept the prober's objects within {PATIENCE:.0f} s",
                    where=self._plan.access.server,
                    next_step=NextStep("Check the API server: ", Shell("curl -k https://ADDRESS:6443/readyz?verbose")),
                )

    def delete_objects(self) -> None:
        """Delete the objects of this run."""
        channel = self._setup_channel()
        for writer in self._writers.values():
            channel.send(writer.delete())

    def _final_state(self) -> dict[str, str]:
        channel = self._setup_channel()
        final: dict[str, str] = {}
        for _attempt in polling.attempts(PATIENCE, 0.5):
            for stream, writer in self._writers.items():
                base = writer.parse(channel.send(writer.read()))
                if base is not None:
                    final[stream] = base.written
            if len(final) == len(self._writers):
                break
        return final


def _start_object(writer: StreamWriter, channel: Channel) -> bool:
    response = channel.send(writer.create())
    if response.status == CONFLICT:
        version = writer.version(channel.send(writer.read()))
        response = channel.send(writer.replace(version)) if version else response
    return writer.update(response) is not None


def _read(writer: StreamWriter, channel: Channel) -> dict[str, object]:
    response = channel.send(writer.read())
    base = writer.parse(response)
    found = {} if base is None else {"last": last_number(base.written), "version": base.version}
    return {**response_facts(response, writes=False), **found}


def _get(channel: Channel, path: str) -> dict[str, object]:
    return response_facts(channel.send(ProbeRequest("GET", path)), writes=False)


def _annotate(channel: Channel, path: str) -> dict[str, object]:
    """The value is new each time, because the API server does not store a change without an effect."""
    body = json.dumps({"metadata": {"annotations": {"probed": uuid.uuid4().hex}}}).encode()
    return response_facts(channel.send(ProbeRequest("PATCH", path, body, "application/merge-patch+json")), writes=False)


def _ask_workload(channel: Channel, path: str) -> dict[str, object]:
    response = channel.send(ProbeRequest("GET", path))
    facts = response_facts(response, writes=False)
    return facts if has_served(response) else {**facts, "outcome": "failed"}


def _ask_ingress(channel: Channel, path: str) -> dict[str, object]:
    response = channel.send(ProbeRequest("GET", path))
    return {**response_facts(response, writes=False), "outcome": "ok" if replica_of(response) else "failed"}


def _write(writer: StreamWriter, channel: Channel, ledger: Ledger, back: bool) -> dict[str, object]:
    attempt = writer.next_write()
    response = channel.send(attempt.request)
    base = writer.update(response)
    if base is not None:
        ledger.add(AcknowledgedWrite(writer.stream, attempt.seq, base.version, response.start, response.end))
    elif response.status == CONFLICT:
        # An earlier write without a response has changed the object, so read it again.
        writer.update(channel.send(writer.read()), back=back)
    return {**response_facts(response, writes=True), "seq": attempt.seq}


def response_facts(response: ProbeResponse, writes: bool) -> dict[str, object]:
    """The values of a response that are recorded."""
    result = outcome(response) if writes or response.ok else "failed"
    return {
        "outcome": result,
        "start": response.start,
        "end": response.end,
        "status": response.status,
        "error": response.error,
    }
