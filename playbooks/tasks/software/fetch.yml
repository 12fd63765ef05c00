---
# Puts the release on the host without installing it. With a bundle but no kube_bundle_file, the host already has it.
- name: software | fetch | Download the release
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: download_release
    rolespec_validate: false
  when: kube_source | default('public') != 'bundle'

- name: software | fetch | Copy the bundle
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: copy_bundle
    rolespec_validate: false
  when: kube_source | default('public') == 'bundle' and kube_bundle_file | default('') is truthy
