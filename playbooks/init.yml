---
# Reads the machines that you list with -i, and writes an inventory for them, with the reason for each value. It keeps the
# collection's groups and variables from -e or an inventory file, except for secrets.
# Changes: Nothing on any machine. It writes a new directory, and ansible.cfg in the current directory if no such file is in
# effect. With init_add, it adds lines to hosts.yml instead.
#   --check                      Print the proposal, and write nothing
#   -e init_dir=PATH             The inventory directory to write (cluster)
#   -e init_network=CIDR         The network of the nodes' addresses (one that all machines share)
#   -e init_control_planes=HOST  The machines that become control plane nodes, separated by commas (three, chosen by group, hostname and size)
#   -e init_add=HOST             Add these machines to the inventory in -i, instead of writing a new one
#   -e kube_vip=ADDRESS          An unused address in the machines' subnet, for the API (only local proxies)
# A single machine needs a comma after it, or Ansible takes it for the name of a file.
# `make docs` generates this comment from init.meta.yml.

- name: Init | Find the machines
  hosts: &machines >-
    {{ (['kube_init_added'] if 'kube_init_added' in groups
        else ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor'] | select('in', groups) | list
        if groups['kube_control_plane'] | default([]) is truthy else ['all'])
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all, quiet=true) }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Init | Validate the options
      quorum.kubeadm.step:
        name: playbook_options
        args:
          playbook: init
      register: __options
      run_once: true

    - name: Init | Add the machines of init_add to this run
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: kube_init_added
      loop: "{{ lookup('quorum.kubeadm.option', 'init_add') | quorum.kubeadm.as_list }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory
      run_once: true

- name: Init | Read the machines and write the inventory
  hosts: *machines
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Init | Check that the directory is unused
      quorum.kubeadm.step:
        name: init_request
        args: &options
          directory: "{{ lookup('quorum.kubeadm.option', 'init_dir') }}"
          network: "{{ lookup('quorum.kubeadm.option', 'init_network') }}"
          control_planes: "{{ lookup('quorum.kubeadm.option', 'init_control_planes') }}"
          add: "{{ lookup('quorum.kubeadm.option', 'init_add') }}"
      register: __init_request
      run_once: true

    - name: Init | Split user@host into its parts
      ansible.builtin.add_host:
        name: "{{ __member.name }}"
        ansible_host: "{{ __member.ansible_host }}"
        ansible_user: "{{ __member.ansible_user }}"
        ansible_port: "{{ __member.ansible_port | default(omit) }}"
      loop: "{{ __init_request.logins }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }}"
      changed_when: false # changes only the in-memory inventory
      run_once: true

    - name: Init | Check the host key, the login and sudo
      quorum.kubeadm.step:
        name: init_login
      register: __init_login

    - name: Init | Read the machine's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false
      vars:
        ansible_become: "{{ __init_login.become }}"
        ansible_become_exe: "{{ __init_login.become_exe }}"
        ansible_python_interpreter: "{{ __init_login.python }}"
        # Without it, Ansible would leave its directory on the machine.
        ansible_pipelining: true
        kube_preflight_arp_address: "{{ __init_request.vip }}"
        kube_preflight_vrrp_listen_seconds: "{{ 1.0 if __init_request.vip else 0.0 }}"
        kube_preflight_settle_seconds: 0.0
        __kube_preflight_more_ports: "{{ __init_request.ports }}"
      when: __init_login.is_ready
      ignore_errors: true # noqa: ignore-errors - the plan names the machines that could not be read

    - name: Init | List the networks to choose from
      quorum.kubeadm.step:
        name: init_networks
      register: __init_networks
      when: lookup('quorum.kubeadm.option', 'init_network') is falsy and 'kube_init_added' not in groups
      run_once: true

    - name: Init | Test in which of them the machines reach each other
      ansible.builtin.include_tasks: tasks/cluster/probe_ports.yml
      vars:
        ansible_become: "{{ __init_login.become }}"
        ansible_become_exe: "{{ __init_login.become_exe }}"
        ansible_python_interpreter: "{{ __init_login.python }}"
        ansible_pipelining: true
        ports_probes: "{{ __init_networks.probes }}"
        ports_trust_answers: false
      when: inventory_hostname in __init_networks.probes | default({})

    - name: Init | Propose the inventory and write it
      quorum.kubeadm.step:
        name: init_plan
        args: *options
      changed_when: false # the recap would say that a machine has changed
      run_once: true
