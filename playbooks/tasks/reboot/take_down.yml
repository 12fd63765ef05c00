---
# Takes a machine out of service, upgrades its packages if requested, and starts its reboot.
# The safety check counts the API servers in service, and an interrupted run may have drained this one.
- name: reboot | take_down | Undo an interrupted run's drain in HAProxy
  quorum.kubeadm.lb_backend:
    state: ready
    server: "{{ inventory_hostname }}"
    wait_seconds: 0
  loop: "{{ __power_inputs.drain_on if __power_inputs.resumed else [] }}"
  loop_control:
    loop_var: __reboot_balancer
  delegate_to: "{{ __reboot_balancer }}"

- name: reboot | take_down | Check that it is safe to stop the machine
  ansible.builtin.include_tasks: safety_check.yml
  when: __power_inputs.roles != ['worker']

- name: reboot | take_down | Record the start
  quorum.kubeadm.machine_step:
    step: record
    stage: started
    selection: "{{ __power.plan.selection }}"

# This comes before HAProxy, so that the API server stays in service if a PodDisruptionBudget blocks the drain.
- name: reboot | take_down | Cordon and drain
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: "{{ __power_inputs.drain }}"
    policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
    drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
    drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
    unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
    variable_prefix: drain_
  delegate_to: "{{ kube_api_via }}"
  when: __power_inputs.is_node

- name: reboot | take_down | Upgrade the OS packages
  when: lookup('quorum.kubeadm.option', 'reboot_upgrade_packages')
  block:
    # The upgrade may restart HAProxy.
    - name: reboot | take_down | Move the VIP away before the upgrade
      quorum.kubeadm.machine_step: &release_vip
        step: release_vip
        peers: "{{ __reboot_peers.results | map(attribute='machine', default={}) }}"
        vip_url: "{{ __cluster.vip_url }}"
      when: __power_inputs.vip_peers is truthy

    - name: reboot | take_down | Install the updates
      quorum.kubeadm.machine_step:
        step: upgrade_packages

# A drain or an upgrade can take an hour, during which another machine may have failed.
- name: reboot | take_down | Check again that it is safe to stop the machine
  ansible.builtin.include_tasks: safety_check.yml
  when: __power_inputs.checks_again

- name: reboot | take_down | Drain the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: drain
    apply:
      delegate_to: "{{ __reboot_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __power_inputs.drain_on }}"
  loop_control:
    loop_var: __reboot_balancer

- name: reboot | take_down | Transfer etcd leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
  when: __power_inputs.moves_leader

- name: reboot | take_down | Move the VIP away
  quorum.kubeadm.machine_step: *release_vip
  when: __power_inputs.vip_peers is truthy

- name: reboot | take_down | Reboot
  quorum.kubeadm.machine_step:
    step: reboot
    only_if_needed: "{{ lookup('quorum.kubeadm.option', 'reboot_only_if_needed') }}"
  register: __reboot_requested
