---
- name: Converge
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    kube_version: 1.35.4
    # The role does not validate, so that a playbook can report all invalid values together.
    kube_api_port: many
  tasks:
    - name: Inputs | Load the defaults
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs

    - name: Inputs | Save the values for the tests
      ansible.builtin.copy:
        content: "{{ __values | to_json }}"
        dest: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/values.json"
        mode: "0600"
      vars:
        __values:
          cluster_name: "{{ kube_cluster_name }}"
          api_port: "{{ kube_api_port }}"
          bundle_dir: "{{ kube_bundle_dir }}"
          vip: "{{ kube_vip }}"
