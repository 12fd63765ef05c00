---
provisioner:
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
