---
- name: upgrade | worker | Install the new kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: install_programs
    rolespec_validate: false
  vars:
    kube_bundle_programs: [kubeadm]

- name: upgrade | worker | Run kubeadm upgrade node
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_worker
    tasks_from: upgrade
    rolespec_validate: false

- name: upgrade | worker | Install kubelet and kubectl
  ansible.builtin.import_tasks: kubelet.yml
  vars:
    kube_bundle_programs: [kubelet, kubectl]
