---
- name: software | bundle_programs | Install the binaries
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    rolespec_validate: false
