---
provisioner:
  env:
    SCENARIO_NODES: lb1 lb2 w1 w2
scenario:
  test_sequence: [dependency, destroy, create, prepare, converge, idempotence, side_effect, verify, destroy]
