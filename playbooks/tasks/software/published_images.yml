---
- name: software | published_images | Pull the images
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: pull_images
    rolespec_validate: false
