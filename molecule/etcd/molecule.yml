---
provisioner:
  env:
    SCENARIO_NODES: etcd1 etcd2 etcd3 etcd4
scenario:
  test_sequence: [dependency, destroy, create, prepare, converge, idempotence, side_effect, verify, destroy]
