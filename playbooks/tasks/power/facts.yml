---
# Reads what the plans of reboot, shutdown and startup need beyond the snapshot. The plan reports machines that fail.
#   power_reboot_reasons, power_updates   optional: the `reboot_reasons` and `updates` options of machine_info
- name: power | facts | Read the machine's services and pending updates
  quorum.kubeadm.machine_info:
    roles: "{{ __cluster.host_roles[inventory_hostname] }}"
    reboot_reasons: "{{ power_reboot_reasons | default(omit) }}"
    updates: "{{ power_updates | default(omit) }}"
  register: __machine
  when: __kube_preflight_node.node is defined
  ignore_unreachable: true
  failed_when: false # the plan reports this with everything else
