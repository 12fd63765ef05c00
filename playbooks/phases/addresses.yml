---
# Internal: detects kube_node_ip for the hosts that have no IP address in the inventory, and derives the layout again with it.
# Changes nothing. If the inventory has every address, this play has no hosts.
#   start_playbook      the playbook that is starting
#   addresses_leaving   hosts that need no address if they are dead, separated by commas
#   addresses_later     true if the playbook imports this file itself, once the machines are up

# All hosts take part, because --limit may select only ones that have an address.
- name: Start | Detect the machines' addresses
  hosts: >-
    {{ [] if __imported | default(false) or addresses_later | default(false) or 'kube_address_detection' not in groups
       else ['kube_control_plane', 'kube_lb', 'kube_node', 'etcd', 'kube_monitor'] | select('in', groups) | list }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  vars:
    __address_search:
      hosts: "{{ __cluster.hosts_without_address }}"
      cluster: "{{ __cluster.layout }}"
      vip: "{{ kube_vip }}"
      networks: "{{ kube_pod_cidr or kube_service_cidr }}"
      playbook: "{{ start_playbook }}"
      leaving: "{{ addresses_leaving | default('', true) }}"
  tasks:
    - name: Start | Read the machine's addresses
      quorum.kubeadm.address_info:
      register: __address_facts
      when: inventory_hostname in __cluster.hosts_without_address
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the cluster may have a record of the address
      failed_when: false # the last step reports this

    - name: Start | Find out whether the cluster's records are needed
      quorum.kubeadm.step:
        name: address_plan
        args: "{{ __address_search }}"
      register: __addresses
      run_once: true

    - name: Start | Read the addresses that the cluster has recorded
      quorum.kubeadm.address_info:
        records: true
      delegate_to: "{{ __member }}"
      loop: "{{ __addresses.recorders }}"
      loop_control:
        loop_var: __member
      register: __address_records
      run_once: true
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - one host may be enough
      failed_when: false # the last step reports what is missing

    - name: Start | Find the hosts outside --limit that have no record
      quorum.kubeadm.step:
        name: address_plan
        args: "{{ __address_search | combine({'delegated': __address_records.results}) }}"
      register: __addresses
      run_once: true

    - name: Start | Read the addresses of those hosts
      quorum.kubeadm.address_info:
      delegate_to: "{{ __member }}"
      loop: "{{ __addresses.unread }}"
      loop_control:
        loop_var: __member
      register: __address_others
      run_once: true
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the playbook may not need this address
      failed_when: false # the last step reports this

    - name: Start | Choose the addresses
      quorum.kubeadm.step:
        name: address_plan
        args: "{{ __address_search | combine({'delegated': __address_records.results + __address_others.results, 'final': true}) }}"
      register: __addresses
      run_once: true

    - name: Start | Set kube_node_ip for this run
      ansible.builtin.add_host:
        name: "{{ __member.name }}"
        kube_node_ip: "{{ __member.kube_node_ip }}"
      loop: "{{ __addresses.host_variables }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }} {{ __member.kube_node_ip }}"
      changed_when: false # changes only the in-memory inventory
      run_once: true

    - name: Start | Derive the layout with these addresses
      ansible.builtin.import_tasks: ../tasks/cluster/layout.yml
