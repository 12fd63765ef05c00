---
# Turns fresh machines into a cluster and joins machines that are new in the inventory. Applies labels, taints and add-ons, then
# runs verify.
# Changes: Only what is missing, and the add-ons in kube_addons, which it updates and prunes. It never upgrades, removes or resets
# a node, and never restarts one that is in service.
#   --check                        Print all findings and the plan
#   -e kube_worker_batch=N         Number or percentage of workers that join in parallel (100)
#   -e addon_wait_seconds=SECONDS  How long to wait for an add-on that makes no progress (600)
#   -e serving_deny_others=true    Deny kubelet serving certificate requests that do not match the inventory (false)
# It also accepts the options of verify.
# `make docs` generates this comment from site.meta.yml.

- name: Start
  ansible.builtin.import_playbook: start.yml
  vars:
    start_playbook: site

# The plan validates the arguments of all roles on all hosts before anything changes, so the roles do not repeat that.
- name: Plan and prepare
  ansible.builtin.import_playbook: site_prepare.yml
  vars:
    __imported: true

- name: Etcd | Keep stacked members from starting without their data
  hosts: "{{ groups['kube_site_etcd_guard'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Etcd | Guard the manifest, without a restart
      quorum.kubeadm.etcd_guard:
      register: __etcd_guard

- name: Etcd | Clean up after interrupted joins
  hosts: "{{ groups['kube_site_etcd_sweep'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove members that never started
      quorum.kubeadm.etcd_member:
        state: orphans_removed
        endpoints: "{{ __site.etcd.members }}"
        joining: "{{ __site.etcd.joining }}"

- name: Etcd | Remove the members of lost machines
  hosts: "{{ groups['kube_site_etcd_forget'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove the member
      quorum.kubeadm.etcd_member:
        state: absent
        name: "{{ __member.name }}"
        peer_urls: ["{{ __member.peer_url }}"]
        endpoints: "{{ __site.etcd.members }}"
      loop: "{{ __site.etcd.lost }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }}"

- name: Etcd | Remove machines one at a time
  hosts: "{{ groups['kube_site_etcd_leave'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
    etcd_seed: "{{ __site.etcd.reader }}"
  tasks:
    - name: Etcd | Remove the machine
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: remove
        rolespec_validate: false

- name: Etcd | Create the CA on one machine
  hosts: "{{ groups['kube_site_etcd_ca'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: ca
        rolespec_validate: false

- name: Etcd | Create the certificates of new members
  hosts: "{{ groups['kube_site_etcd_begin'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_ca_host: "{{ __site.etcd.ca_host }}"
  tasks:
    - name: Etcd | Create the certificates
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: pki
        rolespec_validate: false

- name: Etcd | Bootstrap a new cluster on all machines at once
  hosts: "{{ groups['kube_site_etcd_bootstrap'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_initial_members: "{{ __site.etcd.initial_members }}"
  tasks:
    - name: Etcd | Start the member
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: bootstrap
        rolespec_validate: false

- name: Etcd | Join one at a time
  hosts: "{{ groups['kube_site_etcd_join'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
    etcd_joining: "{{ __site.etcd.joining }}"
  tasks:
    - name: Etcd | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: join
        rolespec_validate: false

- name: Etcd | Find members that run with an outdated configuration
  hosts: "{{ groups['kube_site_etcd_configured'] | default([]) }}"
  gather_facts: false
  run_once: true
  tasks:
    - name: Etcd | Find the members
      quorum.kubeadm.site_outcome:
        cluster: "{{ __cluster.layout }}"
      register: __outcome

    - name: Etcd | Group them in restart order
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_site_etcd_restart]
      loop: "{{ __outcome.etcd_restarts }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

- name: Etcd | Restart them one at a time, the leader last
  hosts: "{{ groups['kube_site_etcd_restart'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
  tasks:
    - name: Etcd | Restart
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: restart
        rolespec_validate: false

- name: First control plane | Create the CA, which the load balancers need
  hosts: "{{ groups['kube_site_init'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
    kube_control_plane_restores: "{{ site_restores | default('') is truthy }}"
  tasks:
    # The lock file may have expired while the software was being copied.
    - name: First control plane | Lock the host again
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: First control plane | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: ca
        rolespec_validate: false

- name: First control plane | Check that it has not failed
  hosts: "{{ groups['kube_site_new_cluster'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: First control plane | Check it
      ansible.builtin.include_tasks: tasks/site/require_seed.yml
      run_once: true

- name: Load balancers | Configure HAProxy and keepalived for the API servers
  hosts: "{{ groups['kube_site_load_balancer'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_lb_os_family: "{{ __kube_preflight_node.node.os.family }}"
    # The CA that the plan has found, or the one that this run has created.
    kube_lb_ca: &ca_pem "{{ __site.ca_pem or hostvars[__site.seed].__kube_control_plane_ca.ca_pem }}"
    kube_lb_backends: "{{ __cluster.control_plane_addresses }}"
    kube_lb_second_endpoint: "{{ __site.second_endpoint }}"
    kube_lb_peers: "{{ __cluster.vrrp_peers[inventory_hostname] }}"
    kube_lb_keepalived_subsecond_checks: "{{ __kube_preflight_node.node.keepalived_subsecond_checks }}"
    kube_lb_interface: "{{ kube_vip | quorum.kubeadm.vip_interface(__kube_preflight_node.node.addresses, kube_vip_interface) }}"
  tasks:
    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_lb
        rolespec_validate: false

- name: Endpoint | Check that every node of a new cluster reaches the VIP
  hosts: "{{ groups['kube_site_check_vip'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: tasks/site/check_endpoint.yml

- name: First control plane | Restore etcd's data, for restore_cluster
  hosts: "{{ groups['kube_site_restore'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_recover_service: false
    etcd_recover_snapshot: "{{ site_restore_snapshot }}"
  tasks:
    - name: First control plane | Restore the snapshot
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: recover
        rolespec_validate: false
      when: __site.restores_snapshot

- name: First control plane | Start the cluster while the other nodes load their images
  hosts: "{{ groups['kube_site_start'] | default([]) }}"
  gather_facts: false
  strategy: free
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    kube_control_plane_schedulable: "{{ __site.schedulable }}"
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
    kube_control_plane_etcd_host: "{{ __site.etcd.ca_host }}"
  tasks:
    - name: First control plane | Start the cluster
      ansible.builtin.include_tasks: tasks/site/init_{{ __site.etcd.topology }}.yml
      when: __site.starts_cluster

    - name: First control plane | Load the images on the other nodes
      ansible.builtin.import_tasks: tasks/software/load_images.yml
      when: not __site.starts_cluster

- name: First control plane | Check that it has not failed
  hosts: "{{ groups['kube_site_new_cluster'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: First control plane | Check it
      ansible.builtin.include_tasks: tasks/site/require_seed.yml
      run_once: true

- name: Cluster | Copy the kubeconfig to the controller and apply the pod network
  hosts: "{{ groups['kube_site_present'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Cluster | Copy the kubeconfig to the controller
      quorum.kubeadm.kubeconfig:
        dest: "{{ kube_kubeconfig }}"
        ca_pem: *ca_pem
        endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
      delegate_to: "{{ __site.seed }}"
      run_once: true
      no_log: true

    - name: Cluster | Warn about webhooks that can block a restored cluster
      ansible.builtin.include_tasks: tasks/restore/name_webhooks.yml
      when: site_restores | default('') | length > 0
      run_once: true

    - name: Cluster | Apply the pod network
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        rolespec_validate: false
      run_once: true

# An external load balancer may refuse connections until it has a backend, so it cannot be checked before kubeadm init.
- name: Endpoint | Check that every node of a new cluster reaches the external load balancer
  hosts: "{{ groups['kube_site_check_endpoint'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: tasks/site/check_endpoint.yml

# In the restored data these Nodes are still Ready, and kubeadm refuses to join a machine under the name of a Ready Node.
- name: Cluster | Delete the Nodes of the lost machines, for restore_cluster
  hosts: "{{ groups['kube_site_stale_node'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Cluster | Delete its Node
      quorum.kubeadm.kube_node_absent:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        dead: true
        wait: 60
      delegate_to: "{{ kube_api_via }}"

- name: API servers | Store the new etcd endpoints in the cluster's configuration
  hosts: "{{ groups['kube_site_etcd_outdated'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
  tasks:
    - name: API servers | Store the new endpoints in the cluster's configuration
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_config
        rolespec_validate: false
      run_once: true

- name: API servers | Restart with the new etcd endpoints, one at a time
  hosts: "{{ groups['kube_site_etcd_outdated'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
  tasks:
    - name: API servers | Restart with the new endpoints
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_servers
        rolespec_validate: false

- name: Control planes | Create the join credentials
  hosts: "{{ groups['kube_site_join_control_plane'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: &join_inputs
    kube_control_plane_seed: "{{ __site.seed }}"
    kube_control_plane_seed_address: "{{ __site.seed_address }}"
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
    kube_control_plane_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_control_plane_api_urls: "{{ __cluster.api_urls }}"
  tasks:
    - name: Control planes | Create the credentials
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: credentials
        rolespec_validate: false
      run_once: true

- name: Control planes | Join one at a time
  hosts: "{{ groups['kube_site_join_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *join_inputs
    kube_control_plane_ca_pem: *ca_pem
    kube_control_plane_resumes: "{{ __site.resumes_join }}"
    kube_control_plane_schedulable: "{{ __site.schedulable }}"
  tasks:
    - name: Control planes | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: join
        rolespec_validate: false

- name: Workers | Join in parallel
  hosts: "{{ groups['kube_site_join_worker'] | default([]) }}"
  gather_facts: false
  serial: "{{ kube_worker_batch | default(100) }}"
  vars:
    kube_worker_ca_pem: *ca_pem
    kube_worker_token: "{{ __worker_token.token }}"
  tasks:
    - name: Workers | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Workers | Create a join token
      quorum.kubeadm.bootstrap_token:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      register: __worker_token
      delegate_to: "{{ kube_api_via }}"
      run_once: true
      no_log: true

    - name: Workers | Join
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_worker
        tasks_from: join
        rolespec_validate: false

# Runs even if no node has joined, because an interrupted run may have left credentials behind.
- name: Cluster | Delete the join credentials, and apply labels and taints
  hosts: "{{ groups['kube_site_present'] | default([]) }}"
  gather_facts: false
  run_once: true
  module_defaults:
    group/quorum.kubeadm.api:
      kubeconfig: "{{ __kube_api_kubeconfig }}"
      endpoints: "{{ __cluster.api_urls }}"
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Cluster | Delete the uploaded certificates
      quorum.kubeadm.certificate_key:
        state: absent
      delegate_to: "{{ kube_api_via }}"

    - name: Cluster | Delete the join tokens
      quorum.kubeadm.bootstrap_token:
        state: absent
      delegate_to: "{{ kube_api_via }}"

    - name: Cluster | Find out what has changed
      quorum.kubeadm.site_outcome:
        cluster: "{{ __cluster.layout }}"
      register: __outcome

    - name: Cluster | Group the hosts that have changed
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_site_changed]
      loop: "{{ __outcome.changed_hosts }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

    - name: Cluster | Approve the kubelets' serving certificates
      ansible.builtin.include_tasks: tasks/cluster/approve_serving.yml
      vars:
        serving_expected: "{{ __outcome.joined }}"
      when: kube_kubelet_serving_certificates | bool

    - name: Cluster | Apply node labels and taints
      quorum.kubeadm.kube_node:
        nodes: "{{ __outcome.node_settings }}"
        # On a slow machine, kubeadm join returns before the kubelet has registered its Node.
        wait_seconds: "{{ 120 if __outcome.joined and not ansible_check_mode else 0 }}"
      delegate_to: "{{ kube_api_via }}"

    # All CoreDNS pods started on the first control plane, when it was the only node.
    - name: Cluster | Spread CoreDNS across the nodes
      quorum.kubeadm.kube_spread:
      delegate_to: "{{ kube_api_via }}"
      when: __outcome.joined is truthy

    - name: Cluster | Choose the host that applies the add-ons
      ansible.builtin.add_host:
        name: "{{ inventory_hostname }}"
        groups: [kube_site_addons]
      changed_when: false # changes only the in-memory inventory
      when:
        - site_addons | default(true) and kube_addons | quorum.kubeadm.as_list is truthy
        # With --check, the early dry run may have printed their plan already.
        - not (ansible_check_mode and __addons is defined)

- name: Cluster | Apply the settings of CoreDNS and kube-proxy
  hosts: "{{ groups['kube_site_present'] | default([]) | select('in', groups['kube_control_plane'] | default([])) | list }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cluster | Apply the settings
      ansible.builtin.import_tasks: tasks/cluster/core_addons.yml
      when: site_addons | default(true)

- name: Backups | Configure the backup timer
  hosts: "{{ groups['kube_site_backups'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Backups | Configure the timer
      ansible.builtin.include_tasks: tasks/backup/program.yml

- name: Certificates | Configure the renewal timer
  hosts: "{{ groups['kube_site_renewal_timer'] | default([]) }}"
  gather_facts: false
  vars:
    kube_certificates_host_roles: "{{ __cluster.host_roles[inventory_hostname] }}"
    kube_certificates_renewal_endpoints: "{{ __cluster.api_urls }}"
    kube_certificates_renewal_balanced: "{{ __cluster.load_balancers is truthy }}"
  tasks:
    - name: Certificates | Configure the timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_certificates
        tasks_from: timer
        rolespec_validate: false

# Add-ons run on workers, so this comes after the joins. A broken one must not leave the cluster without its timers.
- name: Add-ons | Apply the add-ons and wait until they are healthy
  hosts: "{{ groups['kube_site_addons'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add-ons | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Add-ons | Apply the add-ons
      ansible.builtin.import_tasks: tasks/addons/apply.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    # The plan has read the facts of all hosts, and this run has just configured the load balancers.
    verify_hosts: "{{ groups['kube_site_changed'] | default([]) }}"
    verify_balancers: []
    verify_addons_changed: >-
      {{ hostvars[groups['kube_site_addons'][0]].__addons.changed_addons | default([])
         if 'kube_site_addons' in groups and not ansible_check_mode else [] }}
    verify_probe_pods: "{{ __kube_preflight_plan.plan.joined is truthy }}"
    verify_joined: "{{ __kube_preflight_plan.plan.joined }}"

- name: Monitoring
  ansible.builtin.import_playbook: monitoring.yml
  vars:
    __imported: true
    monitoring_hosts: "{{ groups['kube_site_monitored'] | default([]) }}"

- name: Nodes | Report nodes that need a restart
  hosts: "{{ groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Nodes | Fail if a service runs with old settings
      ansible.builtin.assert:
        that: __outcome.outdated_units[inventory_hostname] is falsy
        fail_msg: >-
          {{ __outcome.outdated_units[inventory_hostname] | join(' and ') }} on {{ inventory_hostname }} must restart to use
          the new settings. site does not restart running nodes, because it would restart all of them at once. Next:
          ansible-playbook quorum.kubeadm.rolling_restart -i {{ ansible_inventory_sources | map('quote') | join(' -i ') }}
        quiet: true
