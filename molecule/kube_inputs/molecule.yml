---
# The role has no tasks, so the scenario runs on the controller.
dependency:
  enabled: false
provisioner:
  env:
    SCENARIO_NODES: ""
  inventory:
    # The default of kube_kubeconfig needs a host from an inventory file.
    hosts: {all: {hosts: {localhost: {}}}}
scenario:
  test_sequence: [converge, idempotence, verify]
