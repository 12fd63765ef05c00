# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Append the result of each failed task to the file in FAILURES_FILE. tests/failed_runs.py reads it."""

from __future__ import annotations

import json
import os
from typing import Any

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "failures"

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        if not ignore_errors:
            # A refused plan keeps its findings there, so that they are not printed again.
            failure = {"findings": result.result.get("invocation", {}).get("findings"), **result.result}
            with open(os.environ["FAILURES_FILE"], "a", encoding="utf-8") as stream:
                stream.write(json.dumps([result.host.name, failure], default=str) + "\n")
