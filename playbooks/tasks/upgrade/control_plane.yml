---
- name: upgrade | control_plane | Install the new kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: install_programs
    rolespec_validate: false
  vars:
    kube_bundle_programs: [kubeadm]

- name: upgrade | control_plane | Start the static pods with the new version
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: restart
    rolespec_validate: false

- name: upgrade | control_plane | Run kubeadm upgrade
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: upgrade
    rolespec_validate: false

# Backups need the tools that match etcd's minor version.
- name: upgrade | control_plane | Install kubelet, kubectl and etcd's tools
  ansible.builtin.import_tasks: kubelet.yml
  vars:
    kube_bundle_programs: [etcdctl, etcdutl, kubelet, kubectl]
