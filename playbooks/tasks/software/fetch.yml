---
# Puts the release on the host without installing it. With a bundle but no kube_bundle_file, the host already has it.
- name: software | fetch | Download the release, or copy the bundle
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: "{{ 'copy_bundle' if kube_source | default('public') == 'bundle' else 'download_release' }}"
    rolespec_validate: false
  when: kube_source | default('public') != 'bundle' or kube_bundle_file | default('') is truthy
