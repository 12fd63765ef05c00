---
# Renews the certificates of one control plane and restarts the components that use them.
#   renew_drained   whether the control plane leaves HAProxy during the renewal
- name: renewal | control_plane | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: renewal | control_plane | Take the control plane node out of service
  ansible.builtin.include_tasks: ../service/leave.yml
  vars:
    # The kube_control_plane role prepares etcd for a restart if its certificates change.
    service_stops: [api_server]
  when: renew_drained

- name: renewal | control_plane | Renew, restart, and check the served certificates
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: renew
    rolespec_validate: false

# This always runs, because an interrupted run may have left the control plane drained.
- name: renewal | control_plane | Return the control plane node to service
  ansible.builtin.include_tasks: ../service/return.yml
  vars:
    service_stops: "{{ ['api_server', 'kubelet'] if renew_drained else ['api_server'] }}"
    # A renewal upgrades nothing, so it expects the running version even if kube_version differs.
    service_version: "{{ __renewal.kubelet_versions[inventory_hostname] | default(kube_version | quorum.kubeadm.as_version) }}"

- name: renewal | control_plane | Copy the kubeconfig to the Ansible host
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    servers: "{{ __cluster.client_servers }}"
    ca_pem: "{{ '' if 'admin.conf' in __kube_control_plane_renewal.plan.renew else __kube_control_plane_renewal.ca_pem }}"
    endpoints: "{{ __cluster.api_urls }}"
  no_log: true
