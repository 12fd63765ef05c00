---
title: Drain options
description: Control how pods are evicted from a node.
options:
  drain_policy:
    description: >-
      What to do when a PodDisruptionBudget blocks an eviction: V(fail), V(wait) or V(force).
    type: str
    default: fail
    choices: [fail, wait, force]
    metavar: POLICY
    skips_check: [force]
  drain_seconds:
    description: Timeout for draining one node.
    type: int
    default: 300
    minimum: 0
    metavar: SECONDS
  drain_wait_seconds:
    description: Drain timeout with O(drain_policy=wait), and for Rook and Longhorn pods.
    type: int
    default: 3600
    minimum: 0
    metavar: SECONDS
  drain_unmanaged:
    description: >-
      What to do with pods that no controller would recreate: V(fail) or V(delete).
    type: str
    default: fail
    choices: [fail, delete]
    metavar: delete
    skips_check: [delete]
