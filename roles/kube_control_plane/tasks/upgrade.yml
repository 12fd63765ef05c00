---
- name: upgrade | Run kubeadm upgrade node
  quorum.kubeadm.kubeadm:
    action: upgrade_node
    config: "{{ __kube_control_plane_upgrade_documents }}"
    timeout: "{{ kube_control_plane_timeout }}"
  register: __kube_control_plane_upgrade
  when: not kube_control_plane_first | bool

- name: upgrade | Leave the objects that kubeadm keeps in the cluster to the first control plane node
  ansible.builtin.meta: end_role
  when: not kube_control_plane_first | bool

- name: upgrade | Store the new configuration
  quorum.kubeadm.kubeadm:
    action: upload_all
    config: "{{ __kube_control_plane_init_documents }}"

- name: upgrade | Run kubeadm upgrade apply
  quorum.kubeadm.kubeadm:
    action: upgrade_apply
    config: "{{ __kube_control_plane_upgrade_documents }}"
    timeout: "{{ kube_control_plane_timeout }}"
  register: __kube_control_plane_upgrade
