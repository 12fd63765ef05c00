---
# A role that is imported applies to its whole play. The inspection and the checks compare the nodes with these settings.
- name: roll | settings | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false
