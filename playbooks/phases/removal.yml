---
# Internal: the part of remove_node and replace_node that removes machines, as planned by tasks/removal/plan.yml. A machine is
# reset only after its etcd member has been removed.
#   removal_nodes  the machines to remove
#   removal_turn   first, middle or last. The plays have hosts only if the plan has chosen this turn

- name: Start | Leave the machines out of the layout
  ansible.builtin.import_playbook: layout.yml

# Behind a jump host, a control plane calls the API, and so far it may have been the one that is leaving.
- name: Start | Call the API from a control plane node that stays
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_through'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Start | Find the route to the API
      ansible.builtin.include_tasks: ../tasks/cluster/api_route.yml
      vars:
        api_route_hosts: "{{ __cluster.host_roles | list }}"
      when: kube_api_reached_from | default('localhost') in __removal.schedule.names

# This comes first, so that a proxy that knows only the leaving control plane never loses the API.
- name: Proxies | Send new connections to the control plane nodes that stay
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_proxies'] | default([]) }}"
  gather_facts: false
  # A failure stops the run, but a node that has just gone down does not. any_errors_fatal cannot tell them apart.
  max_fail_percentage: 0
  ignore_unreachable: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Proxies | Update the backends
      ansible.builtin.import_tasks: ../tasks/removal/update_proxy.yml

- name: Drain | Take running nodes out of service
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_drain'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Drain | Take the node out of service
      ansible.builtin.include_tasks: ../tasks/service/leave.yml
      vars:
        service_stops: [pods, api_server]
        service_balancers: "{{ __removal.schedule.balancers_to_drain[inventory_hostname] }}"
        gates_leaving: "{{ __removal.schedule.names }}"
        gates_resume: false

# Nothing closes the connections of the local proxies, and their requests would hang once the etcd member is gone.
- name: Drain | Stop the API servers that are leaving
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_api_server'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    # A node whose kubelet is down was not drained.
    - name: Drain | Point the Ansible host's kubeconfig at another control plane node
      ansible.builtin.import_tasks: ../tasks/service/release_kubeconfig.yml

    - name: Drain | Stop the API server gracefully
      quorum.kubeadm.static_pods_hold:
        state: stopped
        components: [kube-apiserver]
        temporary: true

- name: Etcd | Remove the members through a remaining member
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_through'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove the member
      quorum.kubeadm.etcd_member:
        state: absent
        name: "{{ __member.name }}"
        member_id: "{{ __member.member_id }}"
        endpoints: "{{ __cluster.etcd_urls }}"
        confirm_no_tolerance: "{{ __removal.plan.confirmed }}"
      loop: "{{ __removal.plan.members }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name or __member.member_id }}"

- name: Etcd | Remove external etcd machines
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_member'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __cluster.etcd_urls }}"
    etcd_seed: "{{ __removal.plan.reader }}"
    etcd_confirm_no_tolerance: "{{ __removal.plan.confirmed }}"
  tasks:
    - name: Etcd | Remove the machine
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: remove
        rolespec_validate: false

- name: Load balancers | Stop the load balancers that are leaving
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_balancer'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    # The others may have failed since the plan was made.
    - name: Load balancers | Hand the VIP over
      ansible.builtin.include_tasks: ../tasks/service/leave.yml
      vars:
        service_stops: [vip]

    - name: Load balancers | Stop keepalived and HAProxy
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_lb
        tasks_from: remove
        rolespec_validate: false

- name: Load balancers | Reconfigure the remaining load balancers
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_rewrite'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: "{{ __removal.plan.ca_pem }}"
        haproxy_second_endpoint: "{{ __removal.second_endpoint }}"

- name: API servers | Store the new etcd endpoints in the cluster's configuration
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_outdated'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls }}"
  tasks:
    - name: API servers | Store the new endpoints in the cluster's configuration
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_config
        rolespec_validate: false
      run_once: true

- name: API servers | Restart with the new etcd endpoints, one at a time
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_outdated'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: API servers | Point the Ansible host's kubeconfig at another control plane node
      ansible.builtin.import_tasks: ../tasks/service/release_kubeconfig.yml
      when: __cluster.local_proxy_url is truthy

    - name: API servers | Restart with the new endpoints
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_servers
        rolespec_validate: false

- name: Backups | Stop copying backups to the removed machines
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_through'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Backups | Unpair the removed machines on the remaining hosts
      quorum.kubeadm.etcd_backup:
        state: unpaired
        hosts: "{{ __removal.schedule.names }}"
      delegate_to: "{{ __member }}"
      loop: "{{ __removal.schedule.backup_peers }}"
      loop_control:
        loop_var: __member

# The reset comes before the Node is deleted, because a running kubelet would recreate its Lease.
- name: Hosts | Reset the removed machines
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_reset'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # The module refuses a host that is still an etcd member. Leftovers are reported at the end.
    - name: Hosts | Reset the machine
      quorum.kubeadm.node_reset:
        name: "{{ inventory_hostname }}"
        confirm: "{{ inventory_hostname }}"
        leaving: true
        vip: "{{ kube_vip | default('') }}"
        etcd_endpoints: "{{ __cluster.etcd_urls }}"
      register: __removal_reset
      failed_when: __removal_reset is failed and __removal_reset.leftovers is not defined

- name: Nodes | Delete the Node objects and their Leases
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_through'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Nodes | Delete the Node and its Lease
      quorum.kubeadm.kube_node_absent:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ __member.name }}"
        drained: "{{ __member.drained }}"
        dead: "{{ __member.dead }}"
      loop: "{{ __removal.plan.forget }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }}"
      delegate_to: "{{ kube_api_via }}"

- name: Hosts | Check the removed machines for leftovers
  hosts: "{{ groups['kube_removal_' ~ (removal_turn | default('first')) ~ '_reset'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Hosts | List the keys and cluster data that remain on the machine
      ansible.builtin.debug:
        msg: "{{ __removal_reset.sensitive + ['Next: Erase these before the machine is reused or leaves your control'] }}"
      when: __removal_reset.sensitive | default([]) | length > 0

    - name: Hosts | Check for leftovers
      ansible.builtin.assert:
        that: __removal_reset.leftovers | length == 0
        fail_msg: >-
          {{ inventory_hostname }} was removed from the cluster, but the reset left something behind:
          {{ __removal_reset.leftovers | join('; ') }}. Next: Remove it manually, or reboot the machine
        quiet: true
