"""The pod startup benchmark, with the real client against a stand-in API server on the loopback interface."""

from __future__ import annotations

import json
import queue
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from bench import pod_startup
from bench.pod_startup import ALONE, TOGETHER, PodStarter, Timeline, follow
from bench.recorded import parse
from bench.report import render
from bench.store import Results
from docs.reference import figures
from lab.errors import LabError
from tests.e2e.observer import connect

DELAY = 0.05


def event(name: str, node: str = "", **state: Any) -> str:
    statuses = [{"state": state, "image": "server:1", "containerID": f"containerd://{name}"}] if state else []
    pod = {"metadata": {"name": name}, "spec": {"nodeName": node}, "status": {"containerStatuses": statuses}}
    return json.dumps({"type": "MODIFIED", "object": pod})


class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, body: object, status: int = 200) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self) -> None:
        if "watch=true" not in self.path.lower():
            self.reply({"items": [{} for _name in self.server.pods]})
            return
        events = self.server.events = queue.Queue()
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while line := events.get():
            self.wfile.write(f"{len(line) + 1:x}\r\n{line}\n\r\n".encode())
        self.close_connection = True

    def do_POST(self) -> None:
        pod = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        name, node = pod["metadata"]["name"], pod["spec"]["nodeSelector"]["kubernetes.io/hostname"]
        self.server.events.put(event(name))
        self.server.events.put(event(name, node, waiting={"reason": "ContainerCreating"}))
        created = time.time_ns()
        self.server.pods[name] = {"CreatedAt": created, "StartedAt": created + int(DELAY * 1e9)}
        threading.Timer(2 * DELAY, self.server.events.put, [event(name, node, running={})]).start()
        self.reply(pod, 201)

    def do_DELETE(self) -> None:
        del self.server.pods[self.path.rpartition("/")[2]]
        self.server.events.put("")
        self.reply({})

    def log_message(self, *_args: Any) -> None:
        """Keep the test's output quiet."""


@pytest.fixture
def starter() -> Iterator[PodStarter]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Api) as server:
        server.pods = {}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        kubeconfig = {
            "clusters": [{"name": "a", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
            "contexts": [{"name": "a", "context": {"cluster": "a"}}],
            "current-context": "a",
        }
        with connect(json.dumps(kubeconfig)) as api:
            yield PodStarter(api, "test", "server:1", lambda _node, cat: json.dumps(server.pods[cat.split("/")[-2]]))
        server.shutdown()


def test_the_stages_of_each_pod_add_up_and_reach_the_measurements_page(
    starter: PodStarter, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pod_startup, "idle_share", lambda _seconds: 0.5)
    results = Results("pod-startup", "python3 -m bench pod-startup", tmp_path)
    pod_startup.measure(starter, ["cp1", "w1"], 1, results)
    runs = results.data["runs"]
    assert [(run["kind"], run["node"]) for run in runs] == [
        (kind, node) for kind in (ALONE, TOGETHER) for node in ("cp1", "w1")
    ]
    for run in runs:
        assert run["container"] == DELAY
        assert run["status"] >= DELAY
        assert sum(run[stage] for stage in pod_startup.STAGES) == pytest.approx(run["seconds"], abs=0.005)

    runs[-1]["seconds"] = 6.25
    text = render({"pod-startup": results.data})
    assert f"| {TOGETHER}, 99th percentile | 6.25 s | ≤ 5 s | **no** |" in text
    published = figures.topics()["Pod startup"]["figures"][:4]
    shown = [figures.value(figure, parse(text)["pod-startup"]) for figure in published]
    assert shown[2] == "6.2 s"
    assert all("container start 0.1 s" in stages for stages in shown[1::2])


@pytest.mark.parametrize(
    ("line", "message"),
    [
        (event("a", "w1", waiting={"reason": "ErrImageNeverPull"}), "w1 does not have the image server:1"),
        (event("a", "w1", waiting={"reason": "ContainerCreating"}), "The pod on w1 did not start"),
        (event("other", "w1", running={}), "The pod on w1 did not start"),
        (json.dumps({"type": "ERROR", "object": {"message": "too old"}}), "The watch failed: too old"),
    ],
)
def test_a_pod_that_does_not_start_gives_no_figure(line: str, message: str) -> None:
    with pytest.raises(LabError, match=message):
        follow([line], {"a": Timeline("w1")})
