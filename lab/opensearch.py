# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OpenSearch from conda-forge, as a log store on the lab's host. It has no TLS and no authentication."""

from __future__ import annotations

import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import conda
from lab.errors import LabError
from lab.shell import wait_for

PACKAGE = "opensearch=3.5.0=hd8ed1ab_0"
PORT = 9200
SECONDS = 300.0
# OpenSearch refuses to run as root.
USER, GROUP = "nobody", 65534
JVM_OPTIONS = """\
-Xms512m
-Xmx512m
-XX:+UseSerialGC
-XX:TieredStopAtLevel=1
-Djava.io.tmpdir=${OPENSEARCH_TMPDIR}
-javaagent:agent/opensearch-agent.jar
"""


@dataclass(frozen=True)
class OpenSearch:
    """One server, which outlives the process that starts it. address: the lab's gateway, or a loopback address."""

    cache: Path
    address: str

    @property
    def _link(self) -> Path:
        """Points to a temporary directory, because USER may be unable to enter the cache."""
        return self.cache / "opensearch"

    @property
    def _state(self) -> Path:
        return self._link.resolve() / self.address

    def install(self) -> Path:
        """Install or reuse the server and its JDK, and return their prefix."""
        if not (self._link / "prefix").is_dir():
            folder = Path(tempfile.mkdtemp(prefix="lab-opensearch-"))
            folder.chmod(0o755)
            conda.install([PACKAGE], folder / "prefix")
            (folder / "prefix/libexec/opensearch/plugins").mkdir(exist_ok=True)
            self._link.parent.mkdir(parents=True, exist_ok=True)
            self._link.unlink(missing_ok=True)
            self._link.symlink_to(folder)
        return self._link.resolve() / "prefix"

    def _configure(self, prefix: Path, user: str | None) -> None:
        config = self._state / "config"
        shutil.copytree(prefix / "libexec/opensearch/config", config, dirs_exist_ok=True)
        settings = {
            "discovery.type": "single-node",
            "http.host": self.address,
            "http.port": PORT,
            "transport.host": "127.0.0.1",
            "path.data": str(self._state / "data"),
            "path.logs": str(self._state / "logs"),
            "cluster.routing.allocation.disk.threshold_enabled": False,
        }
        (config / "opensearch.yml").write_text(json.dumps(settings), encoding="utf-8")
        (config / "jvm.options").write_text(JVM_OPTIONS, encoding="utf-8")
        (self._state / "tmp").mkdir(exist_ok=True)
        if user:
            for path in (self._state, self._state / "tmp", config, *config.iterdir()):
                shutil.chown(path, user)

    def _pid(self) -> int | None:
        """The server's process, unless it has exited. Its ID may have been reused."""
        try:
            pid = int((self._state / "pid").read_text(encoding="ascii"))
            return pid if bytes(self._state / "pid") in Path(f"/proc/{pid}/cmdline").read_bytes() else None
        except (OSError, ValueError):
            return None

    def start(self) -> None:
        """Start the server if it is not running, and wait until it can search."""
        prefix = self.install()
        if not self._pid():
            user = USER if os.geteuid() == 0 else None
            self._configure(prefix, user)
            environment = {
                "PATH": os.defpath,
                "OPENSEARCH_JAVA_HOME": str(prefix / "lib/jvm"),
                "OPENSEARCH_PATH_CONF": str(self._state / "config"),
                "OPENSEARCH_TMPDIR": str(self._state / "tmp"),
            }
            with (self._state / "output.log").open("wb") as log:
                subprocess.Popen(
                    [prefix / "bin/opensearch", "--pidfile", self._state / "pid"],
                    cwd=self._state,
                    env=environment,
                    user=user,
                    group=GROUP if user else None,
                    extra_groups=[] if user else None,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                )
        wait_for(f"OpenSearch (see {self._state / 'output.log'})", self._healthy, SECONDS, 1.0)

    def stop(self) -> None:
        """Stop the server. It keeps its data."""
        if pid := self._pid():
            os.kill(pid, signal.SIGTERM)
            wait_for("The end of OpenSearch", lambda: not Path(f"/proc/{pid}/cwd").exists(), SECONDS, 0.5)

    def remove(self) -> None:
        """Stop the server, and delete its data."""
        self.stop()
        shutil.rmtree(self._state, ignore_errors=True)

    def _healthy(self) -> bool:
        try:
            return not self.request("/_cluster/health?wait_for_status=yellow&timeout=1s")["timed_out"]
        except LabError:
            return False

    def request(self, path: str, body: Mapping[str, Any] | None = None) -> dict[str, Any]:
        connection = http.client.HTTPConnection(self.address, PORT, timeout=60)
        try:
            connection.request("GET", path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as exc:
            raise LabError(f"OpenSearch does not answer {path}: {exc}") from exc
        finally:
            connection.close()
        if response.status != http.client.OK:
            raise LabError(f"OpenSearch answers {path} with {response.status}: {text[:300]}")
        return dict(json.loads(text))

    def search(self, fields: Mapping[str, str], limit: int = 10000) -> list[dict[str, Any]]:
        """The documents of all indexes in which these fields have exactly these values."""
        terms = [{"term": {f"{name}.keyword": value}} for name, value in fields.items()]
        answer = self.request("/_search", {"size": limit, "query": {"bool": {"filter": terms}}})
        return [hit["_source"] for hit in answer["hits"]["hits"]]
