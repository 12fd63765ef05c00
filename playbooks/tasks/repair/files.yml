---
- name: repair | files | Load the control plane settings
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    public: true
    rolespec_validate: false

- name: repair | files | Read the files of the healthy machine
  ansible.builtin.slurp:
    src: "{{ __path }}"
  loop: "{{ __inputs.files if __inputs.source else [] }}"
  loop_control:
    loop_var: __path
  register: __repair_copies
  delegate_to: "{{ __inputs.source or inventory_hostname }}"
  no_log: true
  failed_when: false # no_log would hide the error, so the next task reports a file that could not be read

- name: repair | files | Write the files, and restart what reads them
  quorum.kubeadm.machine_step:
    step: "{{ 'copy_files' if __inputs.source else 'restore_files' }}"
    files: "{{ __inputs.files }}"
    secrets_b64: "{{ __repair_copies.results | map(attribute='content', default='') }}"
    config: >-
      {{ lookup('ansible.builtin.vars', '__kube_control_plane_init_documents') if inventory_hostname in __cluster.control_planes else [] }}
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
