---
title: Pools and task files
description: Control the order of a rolling run, and run custom tasks around each machine.
options:
  roll_pools:
    description: Inventory groups to process in this order, separated by commas. Other nodes go last.
    type: list
    elements: str
    metavar: ingress,general
  roll_only:
    description: Change only the machines in these inventory groups, separated by commas.
    type: list
    elements: str
    default_text: all
    metavar: ingress
    selects: groups
  roll_batches:
    description: "Batch size of each inventory group, as a mapping. For example, C({ingress: 1, general: 25%})."
    type: raw
    format: batch_by_pool
    metavar: MAPPING
  roll_before_tasks:
    description: Task files to run on each machine before it is taken out of service, separated by commas.
    type: list
    elements: str
    metavar: FILE
  roll_drained_tasks:
    description: Task files to run on each machine while it is out of service, separated by commas.
    type: list
    elements: str
    metavar: FILE
  roll_after_tasks:
    description: Task files to run on each machine after it has returned to service, separated by commas.
    type: list
    elements: str
    metavar: FILE
