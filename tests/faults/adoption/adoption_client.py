# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a node: requests pages from one Service, uploads files to another, and logs each result.

python3 adoption_client.py LOG SHOP_ADDRESS LEDGER_ADDRESS
"""

from __future__ import annotations

import http.client
import json
import sys
import threading
import time

RATE = 2
TIMEOUT_SECONDS = 2
BODY = '--part\r\nContent-Disposition: form-data; name="file"; filename="entry"\r\n\r\n{}\n\r\n--part--\r\n'


def ask(log: str, service: str, address: str, name: str) -> None:
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS)
    try:
        if service == "ledger":
            connection.request(
                "POST", "/upload", BODY.format(name), {"Content-Type": "multipart/form-data; boundary=part"}
            )
        else:
            connection.request("GET", "/")
        ok = connection.getresponse().status in (200, 201)
    except (OSError, http.client.HTTPException):
        ok = False
    finally:
        connection.close()
    with open(log, "a", encoding="utf-8") as stream:
        stream.write(json.dumps({"service": service, "id": name, "ok": ok, "end": time.time()}) + "\n")


def main(log: str, shop: str, ledger: str) -> None:
    """Each request has its own thread, so that one timeout does not delay the next request."""
    while True:
        for service, address in (("shop", shop), ("ledger", ledger)):
            threading.Thread(target=ask, args=(log, service, address, str(time.time_ns()))).start()
        time.sleep(1 / RATE)


if __name__ == "__main__":
    main(*sys.argv[1:])
