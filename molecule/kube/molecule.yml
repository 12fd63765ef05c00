---
# The role has no tasks, so the scenario runs on the controller.
dependency:
  enabled: false
provisioner:
  env:
    SCENARIO_NODES: ""
scenario:
  test_sequence: [converge, idempotence, verify]
