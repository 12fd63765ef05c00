---
# Renews the certificates of one control plane and restarts the components that use them.
#   renew_drained   whether the control plane leaves HAProxy during the renewal
- name: renewal | control_plane | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: renewal | control_plane | Check that it is safe to stop the control plane
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false
  when: renew_drained

- name: renewal | control_plane | Drain the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: drain
    apply:
      delegate_to: "{{ __renewal_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __cluster.load_balancers if renew_drained else [] }}"
  loop_control:
    loop_var: __renewal_balancer

- name: renewal | control_plane | Renew, restart, and check the served certificates
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: renew
    rolespec_validate: false

- name: renewal | control_plane | Wait until the node is stable
  ansible.builtin.include_role:
    name: quorum.kubeadm.kubelet
    tasks_from: settle
    rolespec_validate: false
  vars:
    # A renewal upgrades nothing, so it expects the running version even if kube_version differs.
    kubelet_settle_version: "{{ __renewal.kubelet_versions[inventory_hostname] | default(kube_version) }}"
  when: renew_drained

# This always runs, because an interrupted run may have left the control plane drained.
- name: renewal | control_plane | Re-enable the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: restore
    apply:
      delegate_to: "{{ __renewal_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __cluster.load_balancers }}"
  loop_control:
    loop_var: __renewal_balancer

- name: renewal | control_plane | Copy the kubeconfig to the controller
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    ca_pem: "{{ '' if 'admin.conf' in __kube_control_plane_renewal.plan.renew else __kube_control_plane_renewal.ca_pem }}"
    endpoints: "{{ __cluster.api_urls }}"
  no_log: true
