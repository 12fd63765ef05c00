# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the dashboard shows when it is backed by a real Prometheus."""

from __future__ import annotations

import re

from tests.monitoring.served import FAILING, dashboard, worlds
from tests.monitoring.world import healthy, up


def words(page: str) -> str:
    return " ".join(re.sub(r"<[^>]*>", " ", page.partition("<main>")[2]).split())


def test_a_healthy_cluster_has_no_alert_and_times_that_are_quickly_read() -> None:
    page = dashboard(worlds()["healthy"])
    text = words(page)
    assert text.startswith("No alert")
    assert not re.search(r'class="(alert )?(warn|fail)"', page)
    assert "API availability c 100.000 %" in text
    assert "kube-api 600MiB" in text
    assert "NaN" not in text
    assert re.search(r"Next certificate expiry \S+ 299d \d+h$", text)


def test_what_is_wrong_comes_first_and_pages_before_tickets() -> None:
    page = dashboard(worlds()["failing"])
    shown = re.findall(r'<section class="alert (\w+)">\s*<b>(\w+)', page.partition("<h2>")[0])
    assert {name for _level, name in shown} >= set(FAILING)
    assert [level for level, _name in shown] == sorted(level for level, _name in shown)
    assert ("fail", "VipTwice") in shown
    assert re.search(r"On \w+: du -xh --max-depth=3 /", words(page))


def test_many_dead_machines_are_one_card() -> None:
    dead = {up("kube-machines", f"x{number:02}"): "0x90" for number in range(40)}
    cards = words(dashboard(healthy() | dead).partition("<h2>")[0])
    assert cards.startswith("MachineDown x00, x01, x02, x03, x04, x05 and others, 40 in total If it is lost:")
    assert cards.count("MachineDown") == 1


def test_a_hostile_label_stays_text() -> None:
    page = dashboard(healthy() | {up("kube-machines", "<script>alert(1)</script>"): "0x90"})
    assert "<script" not in page
    assert "&lt;script&gt;alert(1)" in page


def test_a_monitor_that_has_read_nothing_does_not_say_that_all_is_well() -> None:
    assert words(dashboard(worlds()["starting"])).startswith("No targets have been scraped yet")
