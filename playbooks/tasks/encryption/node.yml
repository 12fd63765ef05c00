---
# Takes one control plane out of service, installs the keys in kube_control_plane_keys, and returns it to service.
#   __encryption_step   optional: a step of enable_encryption to take instead
- name: encryption | node | Check that it is safe to stop the API server
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false

- name: encryption | node | Drain the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: drain
    apply:
      delegate_to: "{{ __rotate_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __cluster.load_balancers }}"
  loop_control:
    loop_var: __rotate_balancer

- name: encryption | node | Restart the API server with the new keys
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: encryption_key
    rolespec_validate: false
  when: __encryption_step is not defined

- name: encryption | node | Restart the API server to enable encryption
  ansible.builtin.include_tasks: restart.yml
  when: __encryption_step is defined

- name: encryption | node | Re-enable the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: restore
    apply:
      delegate_to: "{{ __rotate_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __cluster.load_balancers }}"
  loop_control:
    loop_var: __rotate_balancer
