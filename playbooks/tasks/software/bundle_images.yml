---
- name: software | bundle_images | Import the images
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: images
    rolespec_validate: false
