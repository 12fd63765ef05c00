---
title: Restore options
description: These apply whenever etcd is restored from older data.
options:
  restore_min_revision:
    description: Resume above this etcd revision, even if the clock suggests a lower one.
    type: str
    metavar: N
  restore_ignore_keys:
    description: Restore even though these encryption keys are lost.
    type: list
    elements: str
    metavar: KEY,KEY
    skips_check: true
