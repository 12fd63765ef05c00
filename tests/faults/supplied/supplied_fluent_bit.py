# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fluent Bit with the manual's settings for OpenSearch: pod logs, journals, the audit log and an outage."""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from collections.abc import Mapping
from functools import partial
from typing import Any

import yaml

from lab.opensearch import OpenSearch
from lab.settings import CHECKOUT
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import api_object
from tests.faults.support.steps import Passed

ADDON = "fluent-bit"
NAMESPACE = "log-writers"
MANUAL = CHECKOUT / "docs" / "logs.md"
OUTAGE_SECONDS = 60
LINES, WRITING_SECONDS = 2000, 50
# More than Fluent Bit's default buffers for a pod's metadata and for a line, which have 32 kB.
PADDING = "x" * (100 << 10)
NUMBER = re.compile(r"logs_generator\.go:\d+\] (\d+) ")


def manual_settings(address: str) -> dict[str, Any]:
    """The manual's example, for a store without TLS at this address."""
    block = re.findall(r"```yaml\n(.*?)```", MANUAL.read_text(encoding="utf-8"), re.DOTALL)[0]
    (entry,) = yaml.safe_load(block)["kube_addons"]
    settings = entry["settings"]
    outputs = re.sub(r"(?m)^( +tls +)On$", r"\1Off", settings["outputs"].replace("logs.example.com", address))
    return {**settings, "outputs": outputs, "secrets": dict.fromkeys(settings["secrets"], "not-a-real-password")}


class FluentBitSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site = cluster, cluster.site
        self.store = OpenSearch(self.site.settings.cache, self.site.settings.gateway)

    def nodes(self) -> list[str]:
        return self.cluster.field(ADDON, "pods", ".items[*].spec.nodeName").split()

    def write(self, purpose: str, lines: int, seconds: int, **metadata: Any) -> str:
        """Start a pod that writes numbered lines and exits. Returns its name, which no earlier run has used."""
        name = f"{purpose}-{int(time.time())}"
        args = ["logs-generator", f"--log-lines-total={lines}", f"--run-duration={seconds}s"]
        spec = {"restartPolicy": "Never", "containers": [{"name": "writer", "image": self.cluster.image, "args": args}]}
        pod = api_object("v1", "Pod", name, NAMESPACE, spec=spec)
        pod["metadata"] |= metadata
        self.site.apply(api_object("v1", "Namespace", NAMESPACE), pod)
        return name

    def arrived(self, fields: Mapping[str, str]) -> dict[str, Any]:
        """Wait for a record with these fields."""
        search = partial(self.store.search, fields, 1)
        self.cluster.wait(f"A record with {fields}", search)
        return search()[0]

    def numbers(self, pod: str) -> Counter[int]:
        """How often the store has each line of this pod."""
        records = self.store.search({"kubernetes.pod_name": pod})
        return Counter(int(match[1]) for record in records if (match := NUMBER.search(record["log"])))

    def install(self) -> str:
        self.store.start()
        return self.cluster.install([ADDON], {ADDON: manual_settings(self.store.address)})

    def metadata(self) -> str:
        self.store.start()
        # As fields, these two labels would conflict.
        labels = {"app": "writer", "app.kubernetes.io/name": "shop"}
        pod = self.write("large", 1, 1, labels=labels, annotations={"padding": PADDING})
        record = self.arrived({"kubernetes.pod_name": pod})
        # The API server adds the node's zone to the labels.
        stored = json.loads(self.cluster.field(NAMESPACE, f"pod/{pod}", ".metadata.labels"))
        expected = {
            "namespace_name": NAMESPACE,
            "container_name": "writer",
            "pod_id": self.cluster.field(NAMESPACE, f"pod/{pod}", ".metadata.uid"),
            "host": self.cluster.field(NAMESPACE, f"pod/{pod}", ".spec.nodeName"),
            "labels": {name.replace(".", "_"): value for name, value in stored.items()},
        }
        if {name: record["kubernetes"].get(name) for name in expected} != expected:
            return f"the metadata: {record['kubernetes']}"
        written = self.site.kubectl("-n", NAMESPACE, "logs", pod)
        return "" if record["log"] == written else f"{written!r} arrived as {record['log']!r}"

    def journals(self) -> str:
        self.store.start()
        text, nodes = f"journal-{int(time.time())}", self.nodes()
        for node in nodes:
            self.site.on(node, "systemd-cat", "echo", text)
        for node in nodes:
            self.arrived({"_HOSTNAME": node, "MESSAGE": text})
        for unit in ("kubelet.service", "containerd.service"):
            self.arrived({"_SYSTEMD_UNIT": unit})
        return Passed(f"{len(nodes)} nodes") if nodes else "Fluent Bit has no pods"

    def audit_log(self) -> str:
        self.store.start()
        pod = self.write("audited", 1, 1, annotations={"padding": PADDING})
        wanted = {"verb": "create", "objectRef.name": pod, "user.username": "kubernetes-admin", "node": self.site.admin}
        record = self.arrived(wanted)
        if record["@timestamp"][:23] != record["stageTimestamp"][:23]:
            return f"an event of {record['stageTimestamp']} has the time {record['@timestamp']}"
        if json.loads(record["log"])["requestObject"]["metadata"]["annotations"]["padding"] != PADDING:
            return "the request's body is incomplete"
        return Passed(f"an event of {len(record['log']) >> 10} KiB")

    def outage(self) -> str:
        self.store.start()
        pod = self.write("numbered", LINES, WRITING_SECONDS)
        self.arrived({"kubernetes.pod_name": pod})
        node, before = self.cluster.field(NAMESPACE, f"pod/{pod}", ".spec.nodeName"), len(self.numbers(pod))
        self.store.stop()
        stopped = time.monotonic()
        self.site.kubectl("-n", ADDON, "delete", "pods", f"--field-selector=spec.nodeName={node}")
        time.sleep(max(0.0, stopped + OUTAGE_SECONDS - time.monotonic()))
        self.store.start()
        started = time.monotonic()
        if before > LINES // 2:
            return f"the point was not reached: {before} lines had arrived before the outage"
        self.cluster.wait(f"Each of {LINES} lines", lambda: set(self.numbers(pod)) == set(range(LINES)))
        delay = time.monotonic() - started
        if repeated := self.numbers(pod).total() - LINES:
            return f"{repeated} lines arrived twice"
        return Passed(f"down for {started - stopped:.0f} s; all {LINES} lines were stored once, {delay:.0f} s later")

    def buffered(self) -> set[tuple[str, str]]:
        """The chunks that have not been delivered, with their nodes."""
        find = ("find", "/var/lib/fluent-bit/buffer", "-ignore_readdir_race", "-type", "f")
        return {(node, path) for node in self.nodes() for path in self.site.on(node, *find).split()}

    def nothing_rejected(self) -> str:
        """A chunk stays in the buffer permanently if the store rejects one of its records."""
        self.store.start()
        chunks = self.buffered()
        self.cluster.wait("The delivery of all buffered chunks", lambda: not chunks & self.buffered())
        return Passed(f"{self.store.request('/_count')['count']} records")

    def removed(self) -> str:
        self.site.kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found", "--wait=false")
        self.store.remove()
        return self.cluster.uninstall(ADDON)


def steps(cluster: SuppliedCluster) -> Steps:
    logs = FluentBitSteps(cluster)
    return [
        ("`site` installs Fluent Bit with the manual's settings for OpenSearch, and `verify` passes", logs.install),
        ("a pod's line arrives in OpenSearch with its namespace, node and labels", logs.metadata),
        ("the journal of every node arrives", logs.journals),
        ("an audit event arrives with its user, its time and the request's body", logs.audit_log),
        ("no line is lost while OpenSearch is down for a minute and Fluent Bit restarts", logs.outage),
        ("the buffers drain, so OpenSearch has accepted every record", logs.nothing_rejected),
        ("`remove_addon` removes Fluent Bit", logs.removed),
    ]
