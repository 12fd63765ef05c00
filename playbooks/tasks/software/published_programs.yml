---
- name: software | published_programs | Install Kubernetes
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: packages
    rolespec_validate: false

- name: software | published_programs | Install the other binaries
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    rolespec_validate: false
