---
- name: restart | control_plane | Restart the static pods whose manifests change
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: restart
    rolespec_validate: false

- name: restart | control_plane | Record the static pods
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: static pods
      summary: "{{ __kube_control_plane_pods.steps | default([]) | join('; ') }}"
      results: ["{{ __kube_control_plane_pods }}"]

- name: restart | control_plane | Regenerate the kubelet configuration with kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: upgrade
    rolespec_validate: false
