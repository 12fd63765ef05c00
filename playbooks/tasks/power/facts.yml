---
# Reads the state of every machine for the plan of reboot, shutdown or startup. The plan reports machines that fail.
#   power_reboot_reasons, power_updates   optional: the `reboot_reasons` and `updates` options of machine_info
- name: power | facts | Read the host's facts
  quorum.kubeadm.node_info:
    etcd: "{{ inventory_hostname in __cluster.etcd_hosts }}"
    upgrade: true
  register: __kube_preflight_node
  ignore_unreachable: true
  failed_when: false # the plan reports this with everything else

- name: power | facts | Read the machine's services and pending updates
  quorum.kubeadm.machine_info:
    roles: "{{ __cluster.host_roles[inventory_hostname] }}"
    reboot_reasons: "{{ power_reboot_reasons | default(omit) }}"
    updates: "{{ power_updates | default(omit) }}"
  register: __machine
  when: __kube_preflight_node.node is defined
  ignore_unreachable: true
  failed_when: false # the plan reports this with everything else

- name: power | facts | Check that this collection manages the hosts
  ansible.builtin.import_tasks: ../cluster/check_origin.yml
  vars:
    origin_operation: power
