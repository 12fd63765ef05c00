---
- name: upgrade | containerd | Install the binaries
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    only: "{{ __inputs.binaries }}"
  register: __upgrade_runtime

- name: upgrade | containerd | Configure containerd
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

# Containers keep running during this restart. It is unconditional, because an interrupted run may have installed the binaries.
- name: upgrade | containerd | Restart containerd
  ansible.builtin.systemd_service:
    name: containerd.service
    state: restarted
