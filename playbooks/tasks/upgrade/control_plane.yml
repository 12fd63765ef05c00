---
- name: upgrade | control_plane | Install the new kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: install_programs
    rolespec_validate: false
  vars:
    kube_bundle_programs: [kubeadm]

- name: upgrade | control_plane | Record that the node is out of service
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: out of HAProxy, kubeadm

- name: upgrade | control_plane | Start the static pods with the new version
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: restart
    rolespec_validate: false

- name: upgrade | control_plane | Record the static pods
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: static pods
      summary: >-
        {{ __kube_control_plane_pods.steps | default([]) | join('; ') }} {{ __kube_control_plane_pods.seconds | default({}) }}
      results: ["{{ __kube_control_plane_pods }}"]

- name: upgrade | control_plane | Run kubeadm upgrade
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: upgrade
    rolespec_validate: false

# Backups need the tools that match etcd's minor version.
- name: upgrade | control_plane | Install etcdctl and etcdutl
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: [control_plane]
    only: [etcdctl, etcdutl]

- name: upgrade | control_plane | Install kubelet and kubectl
  ansible.builtin.include_tasks: kubelet.yml
