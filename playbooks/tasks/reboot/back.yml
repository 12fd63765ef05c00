---
# Waits until a machine is healthy and returns it to service.
- name: reboot | back | Start keepalived on a machine that does not reboot
  quorum.kubeadm.machine_step:
    step: start_keepalived
  when: __power_inputs.vip_peers is truthy and not __reboot_requested.changed | default(false)

- name: reboot | back | Wait until the machine is back and healthy
  quorum.kubeadm.machine_wait:
    state: healthy
    rebooting: "{{ __reboot_requested.changed | default(false) }}"
    roles: "{{ __power_inputs.roles }}"
    node: "{{ inventory_hostname }}"
    version: "{{ __power_inputs.version }}"
    stable_seconds: "{{ lookup('quorum.kubeadm.option', 'reboot_stable_seconds') }}"
    timeout: "{{ lookup('quorum.kubeadm.option', 'reboot_timeout') }}"

- name: reboot | back | Wait until the etcd member is healthy
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
    hashes: false
  register: __reboot_etcd
  until: inventory_hostname in __reboot_etcd.etcd.members | default([]) | selectattr('healthy') | map(attribute='name')
  retries: "{{ 60 * kube_timeout_factor | int }}"
  delay: 2
  when: inventory_hostname in __cluster.etcd_hosts

- name: reboot | back | Re-enable the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: restore
    apply:
      delegate_to: "{{ __reboot_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __power_inputs.balancers }}"
  loop_control:
    loop_var: __reboot_balancer

- name: reboot | back | Uncordon the node
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: uncordoned
  delegate_to: "{{ kube_api_via }}"
  when: __power_inputs.is_node

- name: reboot | back | Record that the machine is finished
  quorum.kubeadm.machine_step:
    step: "{{ 'record' if __power_inputs.selected else 'forget' }}"
    stage: done
    selection: "{{ __power.plan.selection }}"
