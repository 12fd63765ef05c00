---
# Turns blank machines into a cluster, and lets machines that are new in the inventory join. Sets labels and taints, and ends
# with verify.
# Changes: what is missing. It never upgrades, removes or resets anything, and restarts no node that serves.
#   --check                        print every finding and the plan
#   -e kube_worker_batch=N         workers that join at the same time (100)

# The plan judges the arguments of all roles on all hosts before anything changes: the roles do not do it again.

- name: Site | Plan and prepare
  ansible.builtin.import_playbook: site_prepare.yml

# Members that an earlier release has set up. New ones are guarded by their init or join.
- name: Etcd | Keep stacked members from starting without their data
  hosts: >-
    {{ groups['kube_site_present'] | default([]) | intersect(groups['kube_control_plane'] | default([]))
       | map('extract', hostvars | default({}))
       | selectattr('__kube_preflight_node.node.kubernetes.etcd_start.without_data', 'defined')
       | rejectattr('__kube_preflight_node.node.kubernetes.etcd_start.without_data', 'equalto', 'refuses')
       | map(attribute='inventory_hostname') | sort }}
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Etcd | Guard the manifest, without a restart
      quorum.kubeadm.etcd_guard:
      register: __etcd_guard

- name: Etcd | Remove the leftovers of interrupted joins
  hosts: "{{ groups['kube_site_etcd_sweep'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove members that never started
      quorum.kubeadm.etcd_member:
        state: orphans_removed
        endpoints: "{{ __plan.etcd_members }}"
        joining: "{{ __plan.etcd_joining_addresses }}"

- name: Etcd | Remove the members of lost machines
  hosts: "{{ groups['kube_site_etcd_forget'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove the member
      quorum.kubeadm.etcd_member:
        state: absent
        name: "{{ __member.key }}"
        peer_urls: ["{{ __member.value }}"]
        endpoints: "{{ __plan.etcd_members }}"
      loop: "{{ __plan.etcd_lost | dict2items }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.key }}"

- name: Etcd | Remove machines one after another
  hosts: "{{ groups['kube_site_etcd_leave'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __plan.etcd_members }}"
    etcd_seed: "{{ __plan.etcd_reader }}"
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
    etcd_ca_host: "{{ __plan.etcd_ca_host }}"
  tasks:
    - name: Etcd | Create the certificates
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: pki
        rolespec_validate: false

- name: Etcd | Start a new cluster on all machines at once
  hosts: "{{ groups['kube_site_etcd_bootstrap'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_initial_members: "{{ __plan.etcd_initial }}"
  tasks:
    - name: Etcd | Start the member
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: bootstrap
        rolespec_validate: false

- name: Etcd | Join one after another
  hosts: "{{ groups['kube_site_etcd_join'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __plan.etcd_members }}"
    etcd_joining: "{{ __plan.etcd_joining_addresses }}"
  tasks:
    - name: Etcd | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: join
        rolespec_validate: false

- name: Etcd | Find members that run with an older configuration
  hosts: "{{ groups['kube_site_prepare'] | default([]) | intersect(groups['kube_site_etcd_keep'] | default([])) }}"
  gather_facts: false
  vars:
    __etcd_stale: >-
      {{ __plan.etcd_order | map('extract', hostvars) | selectattr('__etcd_config', 'defined')
         | rejectattr('__etcd_config.stale_units', 'equalto', []) | map(attribute='inventory_hostname') }}
  tasks:
    - name: Etcd | Group them in the order of their restart
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_site_etcd_restart]
      loop: "{{ __etcd_stale }}"
      loop_control:
        loop_var: __member
      changed_when: false # groups live in this run's memory only
      run_once: true

- name: Etcd | Restart them one after another, the leader last
  hosts: "{{ groups['kube_site_etcd_restart'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __plan.etcd_members }}"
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
  tasks:
    # Copying the software may have taken longer than the lock file is valid.
    - name: First control plane | Lock the host again
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: First control plane | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: ca
        rolespec_validate: false

- name: Load balancers | Configure HAProxy and keepalived for the API servers
  hosts: kube_site_present:&kube_lb
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __receipts }}"
    kube_lb_os_family: "{{ __node_info.os.family }}"
    kube_lb_ca: "{{ __ca_pem }}"
    kube_lb_backends: "{{ __cluster.control_plane_addresses }}"
    kube_lb_peers: >-
      {{ __cluster.load_balancers | difference([inventory_hostname]) | map('extract', __cluster.addresses) | sort }}
    kube_lb_keepalived_subsecond_checks: "{{ __keepalived_subsecond_checks }}"
    kube_lb_interface: "{{ kube_vip | quorum.kubeadm.vip_interface(__node_info.addresses, kube_vip_interface) }}"
  tasks:
    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_lb
        rolespec_validate: false

- name: Endpoint | Check that every node of a new cluster reaches the VIP
  hosts: >-
    {{ ['kube_site_init', 'kube_site_join_control_plane', 'kube_site_join_worker'] | select('in', groups) | list
       if groups['kube_site_init'] | default([]) and groups['kube_lb'] | default([]) else [] }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: tasks/check_endpoint.yml

# Only for restore_cluster, after the loss of all control planes.
- name: First control plane | Restore etcd's data
  hosts: "{{ (groups['kube_site_init'] | default([])) if site_restores | default('') else [] }}"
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
      # After an interrupted init the data is there already. restore_cluster itself restores an external etcd.
      when: __node_info.kubernetes.marker is none and __plan.topology == 'stacked'

# The first control plane has its images already. The others need them later, for the join.
- name: First control plane | Start the cluster, while the other nodes import their images
  hosts: "{{ groups['kube_site_init' if site_images_early | default(false) else 'kube_site_begin'] | default([]) }}"
  gather_facts: false
  strategy: free
  vars:
    kube_receipts: "{{ __receipts }}"
    kube_bundle_roles: "{{ __software_roles }}"
    kube_control_plane_schedulable: "{{ inventory_hostname | quorum.kubeadm.control_plane_schedulable(hostvars, groups) }}"
    kube_control_plane_etcd_endpoints: "{{ __plan.etcd_endpoints }}"
    kube_control_plane_etcd_host: "{{ __plan.etcd_ca_host }}"
  tasks:
    - name: First control plane | Start the cluster, or import the images
      ansible.builtin.include_tasks: tasks/init_{{ __plan.topology if inventory_hostname in groups['kube_site_init'] | default([]) else 'images' }}.yml

- name: Cluster | Copy the kubeconfig to the controller and apply the pod network
  hosts: kube_site_present
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_cni_kubeconfig: "{{ __api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ (__cluster.control_planes + __cluster.workers) | unique | length }}"
    __is_initialized: >-
      {{ not groups['kube_site_init'] | default([])
         or (hostvars[__plan.seed].__kube_control_plane_init | default({})).steps
            | mandatory('The first control plane, ' ~ __plan.seed ~ ', has failed, see above. Next: Fix this, then run site again') is sequence }}
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Cluster | Copy the kubeconfig to the controller
      quorum.kubeadm.kubeconfig:
        dest: "{{ kube_kubeconfig }}"
        ca_pem: "{{ __is_initialized and __ca_pem }}"
        endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
      delegate_to: "{{ __plan.seed }}"
      run_once: true
      no_log: true

    - name: Cluster | Warn about webhooks that can block a restored cluster
      ansible.builtin.include_tasks: tasks/name_webhooks.yml
      when: site_restores | default('') | length > 0
      run_once: true

    - name: Cluster | Apply the pod network
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        rolespec_validate: false
      run_once: true

# It may refuse connections until it has a backend, so it cannot be checked before kubeadm init.
- name: Endpoint | Check that every node of a new cluster reaches your own load balancer
  hosts: >-
    {{ ['kube_site_init', 'kube_site_join_control_plane', 'kube_site_join_worker'] | select('in', groups) | list
       if groups['kube_site_init'] | default([]) and not groups['kube_lb'] | default([]) else [] }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: tasks/check_endpoint.yml

# Control planes, and workers that were made blank too.
- name: Cluster | Delete the Nodes of the lost machines
  hosts: >-
    {{ (groups['kube_site_join_control_plane'] | default([])) + (groups['kube_site_join_worker'] | default([]))
       if site_restores | default('') else [] }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    # They are still ready in the restored data, and kubeadm refuses to join a machine with the name of a ready node.
    - name: Cluster | Delete its Node
      quorum.kubeadm.kube_node_absent:
        kubeconfig: "{{ __api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        dead: true
        wait: 60
      delegate_to: "{{ kube_api_via }}"

- name: API servers | Change etcd's endpoints in the cluster's configuration
  hosts: "{{ groups['kube_site_etcd_outdated'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __plan.etcd_endpoints }}"
  tasks:
    - name: API servers | Store the new endpoints in the cluster's configuration
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_config
        rolespec_validate: false
      run_once: true

- name: API servers | Restart with etcd's new endpoints, one after another
  hosts: "{{ groups['kube_site_etcd_outdated'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __plan.etcd_endpoints }}"
  tasks:
    - name: API servers | Restart with the new endpoints
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: etcd_servers
        rolespec_validate: false

- name: Control planes | Create the credentials of the joins
  hosts: "{{ groups['kube_site_join_control_plane'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_seed: "{{ __plan.seed }}"
    kube_control_plane_seed_address: "{{ __cluster.control_plane_addresses[__plan.seed] }}"
    kube_control_plane_etcd_endpoints: "{{ __plan.etcd_endpoints }}"
    kube_control_plane_kubeconfig: "{{ __api_kubeconfig }}"
    kube_control_plane_api_urls: "{{ __cluster.api_urls }}"
  tasks:
    - name: Control planes | Create the credentials
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: credentials
        rolespec_validate: false
      run_once: true

- name: Control planes | Join one after another
  hosts: "{{ groups['kube_site_join_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_seed: "{{ __plan.seed }}"
    kube_control_plane_seed_address: "{{ __cluster.control_plane_addresses[__plan.seed] }}"
    kube_control_plane_kubeconfig: "{{ __api_kubeconfig }}"
    kube_control_plane_api_urls: "{{ __cluster.api_urls }}"
    kube_control_plane_ca_pem: "{{ __ca_pem }}"
    kube_control_plane_resumes: "{{ inventory_hostname in __plan.resumes }}"
    kube_control_plane_schedulable: "{{ inventory_hostname | quorum.kubeadm.control_plane_schedulable(hostvars, groups) }}"
    kube_control_plane_etcd_endpoints: "{{ __plan.etcd_endpoints }}"
  tasks:
    - name: Control planes | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: join
        rolespec_validate: false

- name: Workers | Join side by side
  hosts: "{{ groups['kube_site_join_worker'] | default([]) }}"
  gather_facts: false
  serial: "{{ kube_worker_batch | default(100) }}"
  vars:
    kube_worker_ca_pem: "{{ __ca_pem }}"
    kube_worker_token: "{{ __worker_token.token }}"
  tasks:
    - name: Workers | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Workers | Create a join token
      quorum.kubeadm.bootstrap_token:
        kubeconfig: "{{ __api_kubeconfig }}"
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

# Also if nothing has joined, because an interrupted run may have left credentials.
- name: Cluster | Delete the credentials of the joins, apply labels and taints
  hosts: kube_site_present
  gather_facts: false
  tasks:
    - name: Cluster | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Cluster | Delete the uploaded certificates
      quorum.kubeadm.certificate_key:
        state: absent
        kubeconfig: "{{ __api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Cluster | Delete the join tokens
      quorum.kubeadm.bootstrap_token:
        state: absent
        kubeconfig: "{{ __api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Cluster | Approve the serving certificates that kubelets ask for
      ansible.builtin.include_tasks: tasks/approve_serving.yml
      vars:
        serving_expected: "{{ __plan.joined | intersect(ansible_play_hosts) }}"
      when: kube_kubelet_serving_certificates | bool
      run_once: true

    - name: Cluster | Apply the labels and taints of the nodes
      quorum.kubeadm.kube_node:
        kubeconfig: "{{ __api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        nodes: >-
          {{ ansible_play_hosts | union(__plan.idle) | intersect(__cluster.control_planes + __cluster.workers)
             | quorum.kubeadm.node_settings(hostvars, groups, __plan.joined) }}
        # On a slow machine, kubeadm join returns before the kubelet has registered its Node.
        wait_seconds: "{{ 120 if __plan.joined | length > 0 and not ansible_check_mode else 0 }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    # All pods of the DNS started on the first control plane, when there was no other node.
    - name: Cluster | Spread the DNS over the nodes
      quorum.kubeadm.kube_spread:
        kubeconfig: "{{ __api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true
      when: __plan.joined | length > 0

    # After the workers have joined, because add-ons run on them.
    - name: Cluster | Apply the add-ons
      ansible.builtin.include_tasks: tasks/addons.yml
      when: kube_addons | quorum.kubeadm.as_list | length > 0
      run_once: true

# On hosts whose inventory sets etcd_backup_enabled, also to false.
- name: Backups | Configure the timer of the backups
  hosts: >-
    {{ (groups['etcd'] | default([]) + (groups['kube_control_plane'] | default([]))) | unique
       | intersect(site_new | default(groups['kube_site_present'] | default([])))
       | intersect(groups['kube_site_present'] | default([])) | difference(groups['kube_site_etcd_leave'] | default([]))
       | map('extract', hostvars | default({})) | selectattr('etcd_backup_enabled', 'defined')
       | map(attribute='inventory_hostname') }}
  gather_facts: false
  tasks:
    - name: Backups | Configure the timer
      ansible.builtin.include_tasks: tasks/backup_program.yml

- name: Certificates | Configure the timer of the renewal
  hosts: >-
    {{ (groups['kube_control_plane'] | default([]))
       | intersect(site_new | default(groups['kube_site_present'] | default([])))
       | intersect(groups['kube_site_present'] | default([]))
       | map('extract', hostvars | default({})) | selectattr('kube_certificates_renewal_timer', 'defined')
       | map(attribute='inventory_hostname') }}
  gather_facts: false
  vars:
    kube_certificates_host_roles: "{{ __certificate_roles }}"
    kube_certificates_renewal_endpoints: "{{ __cluster.api_urls }}"
    kube_certificates_renewal_balanced: "{{ __cluster.load_balancers | length > 0 }}"
  tasks:
    - name: Certificates | Configure the timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_certificates
        tasks_from: timer
        rolespec_validate: false

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    # This run has just configured all load balancers.
    verify_balancers: []
    # The plan has read the facts of all hosts, so only hosts that have changed since are read again.
    verify_hosts: >-
      {{ groups['kube_site_present'] | default([]) | quorum.kubeadm.changed_hosts(hostvars | default({}), '__kube_preflight_plan',
         ['__kube_host_config', '__kube_bundle_packages', '__kube_bundle_files', '__containerd_config', '__kube_bundle_images',
          '__kube_bundle_pulls', '__kubelet_config', '__kube_lb_config', '__etcd_config', '__etcd_guard']) }}
    verify_probe_pods: "{{ __plan.joined | length > 0 }}"
    verify_joined: "{{ __plan.joined }}"

- name: Monitoring
  ansible.builtin.import_playbook: monitoring.yml
  vars:
    monitoring_hosts: >-
      {{ (groups['kube_site_present'] | default([]) | union(groups['kube_monitor']))
         if groups['kube_monitor'] | default([]) and not ansible_check_mode else [] }}

- name: Nodes | Find nodes that run with older settings
  hosts: "{{ groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  vars:
    __outdated_units: >-
      {{ [__containerd_config | default({}), __kubelet_config | default({})] | map(attribute='stale_units', default=[])
         | flatten if __plan.hosts[inventory_hostname] == 'keep' else [] }}
  tasks:
    - name: Nodes | Fail with the next step if there are any
      ansible.builtin.assert:
        that: __outdated_units | length == 0
        fail_msg: >-
          {{ __outdated_units | join(' and ') }} on {{ inventory_hostname }} run(s) with older settings. site has written the
          new ones, but does not restart running nodes, because that would be all of them at once. Next: ansible-playbook
          quorum.kubeadm.rolling_restart -i {{ ansible_inventory_sources | map('quote') | join(' -i ') }}
        quiet: true
