---
title: Add-on gates
description: An add-on can delay or refuse a run that would disrupt it.
options:
  addon_gate_seconds:
    description: How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup.
    type: int
    default: 3600
    minimum: 0
    metavar: SECONDS
  addon_gates_skip:
    description: Ignore the gates of these add-ons, separated by commas.
    type: list
    elements: str
    metavar: rook-ceph
    skips_check: true
