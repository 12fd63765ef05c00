---
# Lists the playbooks by task, or shows one playbook's options and an example. It needs no inventory.
# Changes: Nothing.
#   -e playbook=NAME  The playbook to explain
# `make docs` generates this comment from help.meta.yml.

- name: Help
  hosts: "{{ ['localhost'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Help | Validate the options
      quorum.kubeadm.step:
        name: playbook_options
        args:
          playbook: help

    - name: Help | Show the help
      quorum.kubeadm.step:
        name: playbook_help
        args:
          playbook: "{{ lookup('quorum.kubeadm.option', 'playbook') }}"
