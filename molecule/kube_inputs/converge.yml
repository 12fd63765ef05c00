---
- name: Converge
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    kube_vip: 192.0.2.100
  tasks:
    - name: Inputs | Validate a minimal inventory
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_inputs

- name: Accept local proxies without a VIP
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    kube_local_proxy: true
  roles: [quorum.kubeadm.kube_inputs]

- name: Refuse a missing endpoint
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Inputs | Expect a refusal
      block:
        - name: Inputs | Validate an empty inventory
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_inputs
      rescue:
        - name: Inputs | Save the message for the tests
          ansible.builtin.copy:
            content: "{{ ansible_failed_result.msg }}"
            dest: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/missing.txt"
            mode: "0600"

- name: Refuse
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    kube_api_port: many
    kube_source: floppy
  tasks:
    - name: Inputs | Expect a refusal
      block:
        - name: Inputs | Validate invalid values
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_inputs
      rescue:
        - name: Inputs | Continue after the refusal
          ansible.builtin.debug:
            msg: The role has refused the values.
      always:
        - name: Inputs | Save the errors for the tests
          ansible.builtin.copy:
            content: "{{ ansible_failed_result.argument_errors | default([]) | to_json }}"
            dest: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/errors.json"
            mode: "0600"
