---
# Stops unless the cluster can do without each of this machine's roles.
- name: reboot | safety_check | Check that it is safe to stop the control plane
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false
  when: inventory_hostname in __cluster.control_planes

- name: reboot | safety_check | Check that it is safe to stop the etcd member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
    allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    moves_leader: true
    wait_seconds: 60
  when: __power_inputs.etcd_gate

- name: reboot | safety_check | Read the state of the other load balancers
  quorum.kubeadm.machine_info:
    roles: [load_balancer]
  loop: "{{ __power_inputs.vip_peers }}"
  loop_control:
    loop_var: __reboot_peer
  register: __reboot_peers
  delegate_to: "{{ __reboot_peer }}"
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the safety check below counts a host without a result as down

- name: reboot | safety_check | Check that another load balancer can take the VIP
  quorum.kubeadm.machine_step:
    step: check_peers
    peers: "{{ __reboot_peers.results | map(attribute='machine', default={}) }}"
  when: __power_inputs.vip_peers is truthy
