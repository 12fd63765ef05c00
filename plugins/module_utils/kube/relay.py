# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relay API requests through a host, for a controller that cannot reach the API. The host's credentials stay there."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import urlsplit

from ..common.next_steps import read_step
from ..errors import KubeadmError
from .https import HttpsTransport, Request, Response, SendError, tls_context
from .kubeconfig import load

# The relaying host uses the server in its own kubeconfig instead.
NO_ENDPOINT = "https://kubeconfig.invalid"


def send_request(params: Mapping[str, Any]) -> dict[str, Any]:
    """The host's half. params: the options of the kube_request module."""
    config = load(params["kubeconfig"])
    token = {"Authorization": f"Bearer {config.token}"} if config.token else {}
    body = None if params["body"] is None else base64.b64decode(params["body"])
    endpoint = params["endpoint"] or config.server.rstrip("/")
    # The caller has already added the path of an endpoint that it knows.
    prefix = "" if params["endpoint"] else urlsplit(endpoint).path
    request = Request(params["method"], prefix + params["target"], body, {**params["headers"], **token})
    try:
        answer = HttpsTransport(tls_context(config), config.tls_server_name).send(endpoint, request)
    except SendError as exc:
        return {"send_error": {"reason": exc.reason, "certificate": exc.certificate}}
    return {
        "status": answer.status,
        "reason": answer.reason,
        "headers": dict(answer.headers),
        "content": base64.b64encode(answer.body).decode(),
    }


class RelayTransport:
    """Sends each request with the kube_request module. run: takes its arguments and returns its result."""

    def __init__(self, run: Callable[[dict[str, Any]], Mapping[str, Any]], kubeconfig: str) -> None:
        self._run = run
        self._kubeconfig = kubeconfig

    def send(self, endpoint: str, request: Request) -> Response:
        result = self._run(
            {
                "kubeconfig": self._kubeconfig,
                "endpoint": "" if endpoint == NO_ENDPOINT else endpoint,
                "method": request.method,
                "target": request.target,
                "headers": dict(request.headers),
                "body": None if request.body is None else base64.b64encode(request.body).decode(),
            }
        )
        if result.get("failed"):
            error = dict(result.get("error") or {"what": result.get("msg") or "The request could not be relayed"})
            where, found = error.get("where", ""), error.get("found", "")
            raise KubeadmError(str(error["what"]), where=where, found=found, next_step=read_step(error, "next"))
        if "send_error" in result:
            raise SendError(result["send_error"]["reason"], result["send_error"]["certificate"])
        return Response(result["status"], result["reason"], base64.b64decode(result["content"]), result["headers"])
