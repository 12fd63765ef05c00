---
provisioner:
  env:
    SCENARIO_NODES: etcd1 etcd2 etcd3
scenario:
  test_sequence: [dependency, destroy, create, prepare, converge, idempotence, side_effect, verify, destroy]
