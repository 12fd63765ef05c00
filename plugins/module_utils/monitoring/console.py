# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The dashboard as a page that Prometheus itself fills in and serves: HTML and SVG, without a script. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape

from .alerts import ALERTS, NONE, PAGE
from .panels import COUNT, PANELS, PERCENT, SECONDS, STATE, Panel

FIRING = f'ALERTS{{alertstate="firing",severity!="{NONE}"}}'
MOST_HOSTS = 6
STYLE = """
:root { color-scheme: light dark; --ground: #f4f5f7; --card: #fff; --text: #1b1f24; --soft: #5c6570;
  --ok: #1a7f4b; --warn: #a15c00; --fail: #c62828; }
@media (prefers-color-scheme: dark) { :root { --ground: #14171b; --card: #1f2429; --text: #e8eaed; --soft: #a0a8b1;
  --ok: #57c78c; --warn: #f0ad4e; --fail: #ff7b72; } }
* { box-sizing: border-box; }
body { margin: 0; padding: 1rem; background: var(--ground); color: var(--text); font: 1rem/1.4 system-ui, sans-serif; }
h1 { margin: 0 0 .75rem; font-size: 1.25rem; }
h2 { margin: 0 0 .5rem; font-size: .875rem; font-weight: 600; color: var(--soft); }
.cards { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(17rem, 100%), 1fr)); gap: .75rem; }
.cards + .cards { margin-top: .75rem; }
section { padding: .75rem 1rem; border-radius: .5rem; background: var(--card); }
.alert { border-left: .375rem solid currentColor; overflow-wrap: anywhere; }
.alert.ok { grid-column: 1 / -1; border-color: var(--ok); }
small { display: block; margin-top: .25rem; color: var(--soft); }
p { display: flex; gap: .5rem; align-items: center; margin: .25rem 0; overflow-wrap: anywhere; }
p span { margin-left: auto; font-variant-numeric: tabular-nums; }
svg { flex: none; fill: currentColor; }
.bar { display: block; width: 100%; height: .25rem; background: var(--ground); }
.ok svg { color: var(--ok); } .warn, .warn svg { color: var(--warn); } .fail, .fail svg { color: var(--fail); }
"""
# Well and not well differ by their shape, too.
WELL = '<svg width="12" height="12" viewBox="0 0 12 12" aria-hidden="true"><circle cx="6" cy="6" r="5"/></svg>'
UNWELL = '<svg width="12" height="12" viewBox="0 0 12 12" aria-hidden="true"><path d="M6 0 12 12H0z"/></svg>'
BAR = (
    '<svg class="bar" viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">'
    '<rect width="{{ printf "%.1f" .Value }}" height="1"/></svg>'
)
VALUES = {
    STATE: "{{ if lt .Value 1.0 }}down{{ end }}",
    COUNT: '{{ printf "%.0f" .Value }}',
    PERCENT: '{{ printf "%.1f" .Value }} %',
    # The two largest units are enough: 364d 23h.
    SECONDS: r"{{ humanizeDuration .Value | reReplaceAll `^(\S+ \S+) .*` `$1` }}",
}


def _level(panel: Panel, ok: str, warn: str, fail: str) -> str:
    """One of the texts, by the value. Go compares floating-point numbers only with others that have a point."""
    test = "lt" if panel.low else "ge"
    return (
        f"{{{{ if {test} .Value {float(panel.fail)} }}}}{fail}{{{{ else if {test} .Value {float(panel.warn)} }}}}{warn}"
        f"{{{{ else }}}}{ok}{{{{ end }}}}"
    )


def _section(panel: Panel) -> str:
    name = f"{{{{ .Labels.{panel.label} }}}}"
    shape, level = _level(panel, WELL, UNWELL, UNWELL), _level(panel, "ok", "warn", "fail")
    gauge = f'<div class="{level}">{BAR}</div>' if panel.kind == PERCENT else ""
    empty = f'<p class="ok">{WELL} {panel.none}</p>' if panel.none else "<p>no data</p>"
    return (
        f"<section><h2>{panel.title}</h2>\n"
        f'{{{{ range query `{panel.expression}` | sortByLabel "{panel.label}" }}}}'
        f'<p class="{level}">{shape} {name} <span>{VALUES[panel.kind]}</span></p>{gauge}\n'
        f"{{{{ else }}}}{empty}{{{{ end }}}}</section>\n"
    )


def _next_steps() -> str:
    """What to do about the alert. Prometheus keeps only its labels."""
    steps = {alert.name: escape(alert.next_step, quote=False) for alert in ALERTS if alert.severity != NONE}
    parts = [f'if eq .Labels.alertname "{name}" }}}}{step}' for name, step in steps.items()]
    return f"{{{{ {'{{ else '.join(parts)}{{{{ end }}}}".replace("$labels", ".Labels")


def _hosts() -> str:
    """The first hosts of the alerts in $all, and how many there are."""
    return (
        f"{{{{ range $number, $one := $all }}}}{{{{ if lt $number {MOST_HOSTS} }}}}{{{{ if $number }}}},{{{{ end }}}}"
        " {{ or .Labels.instance .Labels.cluster }}{{ with .Labels.name }} {{ . }}{{ end }}{{ end }}{{ end }}"
        f"{{{{ if gt (len $all) {MOST_HOSTS} }}}} and others, {{{{ len $all }}}} in all{{{{ end }}}}"
    )


def _alerts() -> str:
    """What is wrong: first what wakes a person. One card for each kind, because a zone has many machines."""
    kinds = f"count by (alertname, severity) ({FIRING})"
    of_kind = 'count by (alertname, cluster, instance, name, mountpoint) (ALERTS{alertstate="firing",alertname=%q})'
    return (
        f'{{{{ range query `{kinds}` | sortByLabel "alertname" | sortByLabel "severity" }}}}'
        f'{{{{ $all := printf `{of_kind}` .Labels.alertname | query | sortByLabel "instance" }}}}'
        f'<section class="alert {{{{ if eq .Labels.severity "{PAGE}" }}}}fail{{{{ else }}}}warn{{{{ end }}}}">'
        f"<b>{{{{ .Labels.alertname }}}}</b>{_hosts()}"
        # An alert can end between the two queries.
        f"<small>{{{{ if $all }}}}{{{{ with first $all }}}}{_next_steps()}{{{{ end }}}}{{{{ end }}}}</small>"
        "</section>\n"
        f'{{{{ else }}}}{{{{ if query "up" }}}}<section class="alert ok">{WELL} No alert</section>'
        '{{ else }}<section class="alert warn">Nothing has been read yet</section>{{ end }}{{ end }}\n'
    )


def console_page(panels: Sequence[Panel] = PANELS) -> str:
    """The template. What is wrong comes first, then the panels."""
    return (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>Kubernetes, from outside</title>\n'
        '<meta name="viewport" content="width=device-width, initial-scale=1"><meta http-equiv="refresh" content="15">\n'
        f"<style>{STYLE}</style></head><body>\n<h1>Kubernetes, from outside</h1>\n<main>\n"
        f'<div class="cards">\n{_alerts()}</div>\n<div class="cards">\n{"".join(map(_section, panels))}</div>\n'
        "</main></body></html>\n"
    )
