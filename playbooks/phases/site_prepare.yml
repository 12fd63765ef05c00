---
# Internal: the first part of site, replace_node and restore_cluster. Plans the run, copies the software and prepares the
# machines, without changing anything that is in use. Afterwards, each host with work to do has its inputs in __site.
#   site_hosts         the hosts of the run (all)
#   site_new           the machines to prepare (all that need it)
#   site_prepared      true if this run has already prepared the machines, so that these plays do nothing
#   site_checks_only   stop after the checks
#   site_removed_first a machine whose etcd member is removed before the joins (replace_node)
#   site_due           other machines that await their replacement, and are left alone (replace_node)
#   site_restores      the control plane on which a lost cluster is restored first (restore_cluster)
#   site_addons        false to leave the add-ons alone, so that a broken one cannot block a repair (replace_node)
#   site_images_early  import the nodes' images here, instead of while the first control plane starts

- name: Start | Derive the cluster's layout
  ansible.builtin.import_playbook: layout.yml

- name: Plan | Check every host and plan the run
  # Load balancers come first: they listen for VRRP for a second, while the other hosts are read.
  hosts: >-
    {{ [] if site_prepared | default(false)
       else site_hosts | default(['kube_lb', 'kube_control_plane', 'kube_node', 'etcd']
                                 | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all, quiet=true)) }}
  gather_facts: false
  vars:
    # Includes the endpoint's DNS name, to find a machine that cannot resolve it before it joins.
    kube_preflight_api_urls: "{{ __cluster.known_urls }}"
    kube_preflight_groups: "{{ __cluster.members }}"
    kube_preflight_etcd_remove: "{{ __cluster.etcd_leaving }}"
    kube_preflight_etcd_disk: "{{ inventory_hostname in __node_needs.etcd_disks }}"
    kube_preflight_restores: "{{ site_restores | default('') }}"
    kube_preflight_kubelet_config: >-
      {{ hostvars[__cluster.control_planes | first | default(inventory_hostname)].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) | quorum.kubeadm.as_dict }}
    kube_preflight_controller_manager_args: "{{ kube_control_plane_controller_manager_args | default({}) }}"
    __kube_preflight_later_stages: true
    __kube_preflight_due: "{{ site_due | default([]) }}"
    __kube_preflight_new: "{{ site_new | default(none) }}"
    kube_preflight_addon_modules: "{{ __node_needs.kernel_modules }}"
    # The plan reads a value from the inventory for each host. This one is for the hosts that have none.
    kube_preflight_swap: "{{ 'off' if 'kube_host_swap' in hostvars[inventory_hostname] else kube_host_swap | default('off') }}"
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: ../tasks/cluster/take_run_lock.yml
      vars:
        api_route_creates: true

    - name: Plan | Find out what the settings need on the machines
      quorum.kubeadm.step:
        name: node_needs
      register: __node_needs
      run_once: true

    - name: Plan | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false
      vars:
        kube_preflight_kubelet_config: "{{ __node_needs.kubelet_config }}"

    - name: Plan | Check for unfinished operations
      ansible.builtin.import_tasks: ../tasks/cluster/check_unfinished.yml
      vars:
        unfinished_leaving: "{{ kube_preflight_replaced }}"

    - name: Plan | Plan the run
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        tasks_from: plan
        rolespec_validate: false
      run_once: true

    # A node that joins gets the kubelet defaults of its cluster, also with --limit.
    - name: Plan | Read the facts of a running control plane node if the play has none
      quorum.kubeadm.node_info:
      loop: >-
        {{ [__kube_preflight_plan.plan.seed] | select | reject('in', ansible_play_batch) | list
           if __kube_preflight_plan.plan.joined else [] }}
      loop_control:
        loop_var: __member
      delegate_to: "{{ __member }}"
      register: __other_control_planes
      run_once: true
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - a worker can join without access to a control plane

    - name: Plan | Assign the work to the hosts
      quorum.kubeadm.step:
        name: site_schedule
        args:
          cluster: "{{ __cluster.layout }}"
          new: "{{ site_new | default(omit) }}"
          source: "{{ kube_source }}"
          bundle_file: "{{ kube_bundle_file | default(omit, true) }}"
          share: "{{ kube_bundle_share | default(omit) }}"
          share_port: "{{ kube_bundle_share_port | default(omit) }}"
          restores: "{{ kube_preflight_restores }}"
          images_early: "{{ site_images_early | default(omit) }}"
          api_reached_from: "{{ kube_api_reached_from }}"
          other_nodes: "{{ __other_control_planes.results | default([]) }}"
      register: __schedule
      run_once: true

    - name: Plan | Give each host its groups and inputs
      ansible.builtin.add_host:
        name: "{{ __member.name }}"
        groups: "{{ __member.groups }}"
        __site: "{{ __member.inputs }}"
        kube_api_reached_from: "{{ __schedule.api_reached_from }}"
      loop: "{{ [] if site_checks_only | default(false) else __schedule.members }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }}"
      changed_when: false # changes only the in-memory inventory
      run_once: true

    # Ansible forks a worker even to skip a task, but not for `meta`.
    - name: Plan | Stop here unless the run needs more checks
      ansible.builtin.meta: end_play
      when: not (__schedule.checks_ports or __schedule.checks_stages or __schedule.dry_run or __schedule.previews_addons
        or __schedule.checks_control_planes)

    - name: Plan | Check etcd membership changes and monitoring
      ansible.builtin.import_tasks: ../tasks/cluster/check_stages.yml
      vars:
        later_stages: "{{ __schedule.stages }}"
        later_stages_planned: true
        later_stages_replaced: "{{ site_removed_first | default('') }}"

    - name: Plan | Check that the API accepts the pod network and the add-ons
      ansible.builtin.include_tasks: ../tasks/site/dry_run.yml
      when: __schedule.dry_run
      run_once: true

    - name: Plan | Show the add-ons of a new cluster
      ansible.builtin.include_tasks: ../tasks/addons/apply.yml
      vars:
        addons_new_cluster: true
      when: __schedule.previews_addons and kube_addons | quorum.kubeadm.as_list is truthy
      run_once: true

    - name: Plan | Stop here unless the run needs checks on every host
      ansible.builtin.meta: end_play
      when: not (__schedule.checks_ports or __schedule.checks_control_planes)

    - name: Plan | Check that the network passes the cluster's ports
      ansible.builtin.include_tasks: ../tasks/site/check_ports.yml
      when: __schedule.checks_ports

    - name: Plan | Stop here unless the control plane nodes need more checks
      ansible.builtin.meta: end_play
      when: not __schedule.checks_control_planes

    - name: Plan | Check the control plane nodes
      any_errors_fatal: true
      block:
        - name: Plan | Find manual changes to API servers that get other etcd endpoints
          ansible.builtin.include_tasks: ../tasks/diff/manual_changes.yml
          vars:
            manual_operation: etcd_servers
            manual_nodes: "{{ __kube_preflight_plan.plan.etcd_outdated }}"
          when: __kube_preflight_plan.plan.etcd_outdated is truthy

        - name: Plan | Check that every local proxy keeps an API server
          ansible.builtin.include_tasks: ../tasks/cluster/check_proxies.yml
          vars:
            proxies_stopping: "{{ __kube_preflight_plan.plan.etcd_outdated }}"
            proxies_exempt: "{{ __kube_preflight_plan.plan.proxies_outdated }}"
          when: __cluster.local_proxies is truthy and proxies_stopping is truthy

        - name: Plan | Check the settings of CoreDNS
          ansible.builtin.include_tasks: ../tasks/cluster/core_addons.yml
          vars:
            core_addons_state: checked
            kube_api_via: localhost
          when:
            - inventory_hostname in __cluster.control_planes
            - >-
              kube_control_plane_coredns_replicas != '' or kube_control_plane_coredns_resources | quorum.kubeadm.as_dict is truthy
              or kube_control_plane_coredns_forward_zones | quorum.kubeadm.as_dict is truthy

    # An import gives its variables to the whole play. It comes last, because passing it costs time for every host.
    - name: Plan | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

# Runs before the machines talk to each other, and also on finished machines, which must admit the new ones.
- name: Firewall | Open the cluster's ports
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_firewall'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_host_firewall_openings: "{{ __site.firewall_openings }}"
  tasks:
    - name: Firewall | Open the ports
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_host
        tasks_from: firewall
        rolespec_validate: false

- name: Run lock | Lock the first control plane node
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_init'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run lock | Lock the host
      quorum.kubeadm.run_lock:
        state: host_locked

- name: Software | Copy the bundle to the host that shares it
  hosts: &sharing "{{ [] if site_prepared | default(false) else groups['kube_site_share'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_roles: "{{ __site.shared_roles }}"
  tasks:
    - name: Software | Copy the whole bundle
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: copy_bundle
        rolespec_validate: false

    - name: Software | Share it with the other hosts
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: share
        rolespec_validate: false

- name: Software | Copy it to every host before any service changes
  hosts: >-
    {{ [] if site_prepared | default(false) else groups['kube_site_fetch'] | default(groups['kube_site_has_bundle'] | default([])) }}
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    __kube_bundle_kept: "{{ __kube_preflight_plan.plan.versions.kept }}"
    kube_bundle_urls: "{{ __site.bundle_urls }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Software | Copy the software
      ansible.builtin.import_tasks: ../tasks/software/fetch.yml

    - name: Software | Check that the bundle has the cluster's images
      ansible.builtin.import_tasks: ../tasks/site/check_bundle.yml

- name: Software | Stop sharing the bundle
  hosts: *sharing
  gather_facts: false
  tasks:
    - name: Software | Stop sharing it
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: unshare
        rolespec_validate: false

- name: Hosts | Prepare all machines in parallel
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  strategy: free
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_host_os_family: &os_family "{{ __kube_preflight_node.node.os.family }}"
    kube_host_installed_packages: &packages "{{ __kube_preflight_node.node.installed_packages }}"
    kube_host_kernel_packages: "{{ __kube_preflight_node.node.kernel.missing_packages | default([]) }}"
    kube_host_addon_modules: "{{ __node_needs.kernel_modules if inventory_hostname in __cluster.nodes else [] }}"
    kube_lb_os_family: *os_family
    kube_lb_installed_packages: *packages
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: *os_family
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    __kube_bundle_kept: "{{ __kube_preflight_plan.plan.versions.kept }}"
    etcd_started: "{{ __site.etcd.started }}"
    containerd_restarts: "{{ __site.restarts }}"
    kubelet_os_family: *os_family
    kubelet_cluster_defaults: "{{ __site.kubelet_defaults }}"
    kubelet_restarts: "{{ __site.restarts }}"
  tasks:
    - name: Hosts | Prepare the host
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_host
        rolespec_validate: false

    - name: Hosts | Prepare the host for its roles
      ansible.builtin.include_tasks: ../tasks/{{ __preparation }}.yml
      loop: "{{ __site.preparations }}"
      loop_control:
        loop_var: __preparation

# Runs once nftables is installed, and before a new machine listens on the cluster's ports or connects to them.
- name: Packet filter | Admit only the cluster's machines
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_packet_filter'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Packet filter | Update it
      ansible.builtin.include_tasks: ../tasks/cluster/packet_filter.yml
      vars:
        packet_filter_plan: "{{ __site.packet_filter }}"
