---
title: Return to service
description: A drained node is uncordoned only when its DaemonSet pods that were Ready before are Ready again.
options:
  daemon_set_seconds:
    description: How long a node's DaemonSet pods may take to become Ready again. V(0) skips the check.
    type: int
    default: 600
    minimum: 0
    metavar: SECONDS
    skips_check: [0]
