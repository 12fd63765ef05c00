---
# The molecule.yml of each role that needs a whole cluster is a link to this file.
provisioner:
  playbooks:
    converge: ${MOLECULE_PROJECT_DIRECTORY}/molecule/cluster/converge.yml
  env:
    # Two control planes, because the second one joins instead of initializing.
    SCENARIO_NODES: lb1 cp1 cp2 w1
    SCENARIO_LAB_OPTIONS: --monitors
  inventory:
    group_vars:
      kube_control_plane:
        kube_certificates_renewal_timer: true
        kube_certificates_renewal_allow_downtime: true
    host_vars:
      w1:
        kube_node_taints: [{key: dedicated, value: gpu, effect: PreferNoSchedule}]
verifier:
  # This scenario finds all test files in its directory. A role's scenario has none there, and runs only the role's file.
  directory: .
  additional_files_or_dirs:
    - ../cluster/tests/test_${MOLECULE_SCENARIO_NAME}.py
