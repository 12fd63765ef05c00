---
# Moves a worker or a control plane node to the address that the inventory has for it. The node keeps its name, its local data and
# its etcd member.
# Changes: The node's kubelet, certificates, static pods, etcd peer URL and host-network pods, and the load balancers. It then
# runs site without the add-ons.
#   --check                        Print all findings and the plan
#   -e nodes=w1                    The node to move (required)
#   -e allow_downtime=true         Accept API downtime on a cluster with one control plane node, or two with stacked etcd
#   -e drain_policy=POLICY         What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS       Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS  Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete      What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS  How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph  Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS  How long a node's DaemonSet pods may take to become Ready again (600)
# It also accepts the options of site and verify. First give the machine its new address, and put that into the inventory. Remove
# the old address afterwards. If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from move_node.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: move_node

- name: Plan | Check the node and the cluster
  hosts: "{{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  vars:
    __moved_node: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
    kube_preflight_api_urls: "{{ __cluster.known_urls }}"
    kube_preflight_groups: "{{ __cluster.members }}"
    kube_preflight_kubelet_config: >-
      {{ hostvars[__cluster.control_planes | first | default(inventory_hostname)].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) | quorum.kubeadm.as_dict }}
    kube_preflight_controller_manager_args: "{{ kube_control_plane_controller_manager_args | default({}) }}"
    kube_preflight_addon_modules: "{{ kube_addons | quorum.kubeadm.addon_kernel_modules }}"
    kube_preflight_swap: "{{ 'off' if 'kube_host_swap' in hostvars[inventory_hostname] else kube_host_swap | default('off') }}"
    # The move's plan reports the findings, except those that the move resolves.
    __kube_preflight_report_only: true
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    # This comes first, because it waits for a restart that a killed run has started.
    - name: Plan | Read the state of the move
      quorum.kubeadm.move_host:
        state: queried
        addresses: "{{ kube_node_ip | quorum.kubeadm.as_list }}"
      register: __move_status
      when: inventory_hostname == __moved_node
      ignore_unreachable: true

    - name: Plan | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false

    - name: Plan | Check for unfinished operations
      ansible.builtin.import_tasks: tasks/cluster/check_unfinished.yml
      vars:
        unfinished_targets: "{{ __moved_node | quorum.kubeadm.as_list }}"

    - name: Plan | Run the checks of site
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        tasks_from: plan
        rolespec_validate: false
      run_once: true

    - name: Plan | Read the nodes of the cluster
      ansible.builtin.import_tasks: tasks/inspect/api.yml

    - name: Plan | Read the state of etcd
      quorum.kubeadm.etcd_info:
        endpoints: &etcd_urls "{{ __cluster.etcd_urls + ['https://127.0.0.1:2379'] }}"
        hashes: false
      register: __move_etcd
      delegate_to: "{{ __cluster.safety_check_hosts[inventory_hostname] | default(inventory_hostname) }}"
      when: inventory_hostname == __moved_node and __moved_node in __cluster.control_planes
      ignore_unreachable: true
      failed_when: false # the plan reports this with everything else

    - name: Plan | Check the drain
      when: __inspected_api.cluster is defined and __moved_node in __inspected_api.cluster.nodes | map(attribute='name')
      block:
        - name: Plan | Check which pods can be evicted
          ansible.builtin.import_tasks: tasks/inspect/drains.yml
          vars:
            inspect_drained: ["{{ __moved_node }}"]

        - name: Plan | Check the installed add-ons
          ansible.builtin.import_tasks: tasks/addons/check_gates.yml

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: move_plan
        args:
          node: "{{ __moved_node }}"
          cluster: "{{ __cluster.layout }}"
          preflight: "{{ __kube_preflight_plan }}"
          api: "{{ __inspected_api }}"
          vip: "{{ kube_vip }}"
          drains: "{{ __inspected_drains.blocked | default([]) }}"
          policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
          allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
      register: __move
      run_once: true

    - name: Plan | Check the stages of site
      when: __move.plan.moves and not __move.plan.api_down
      block:
        - name: Plan | Find the hosts of each stage
          quorum.kubeadm.step:
            name: site_schedule
            args:
              cluster: "{{ __cluster.layout }}"
              source: "{{ kube_source }}"
          register: __move_schedule
          run_once: true

        - name: Plan | Check the kubelets' settings, backups and monitoring
          ansible.builtin.include_tasks: tasks/cluster/check_stages.yml
          vars:
            later_stages: "{{ __move_schedule.stages }}"

    - name: Plan | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: ["{{ __moved_node }}"]
      when: __cluster.local_proxies is truthy and __move.plan.takes_down

    - name: Plan | Check the control plane node
      when: inventory_hostname == __moved_node and __move.plan.restarts
      any_errors_fatal: true
      block:
        - name: Plan | Check that kubeadm can issue the certificates
          quorum.kubeadm.move_host: &move
            state: moved
            name: "{{ inventory_hostname }}"
            addresses: "{{ __move.plan.new }}"
            config: "{{ __kube_control_plane_init_documents if __move.plan.restarts else [] }}"
            etcd_endpoints: "{{ __move.plan.etcd_endpoints }}"
          check_mode: true
          changed_when: false # a dry run

        # An interrupted run may have drained this API server in HAProxy, which is undone before the next check.
        - name: Plan | Check that it is safe to stop the control plane node
          ansible.builtin.include_tasks: tasks/service/check.yml
          vars:
            service_stops: [api_server]
            service_etcd_urls: *etcd_urls
          when: __move.plan.takes_down and not __move.plan.resumed

    - name: Plan | Give each host its groups and inputs
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __move.members }}"

- name: Firewall | Admit the old and the new address
  hosts: "{{ groups['kube_move_firewall'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_host_firewall_openings: "{{ __inputs.openings }}"
  tasks:
    - name: Firewall | Open the ports
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_host
        tasks_from: firewall
        rolespec_validate: false

- name: Packet filter | Admit the new address
  hosts: "{{ groups['kube_move_packet_filter'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Packet filter | Update it
      ansible.builtin.include_tasks: tasks/cluster/packet_filter.yml
      vars:
        packet_filter_plan: "{{ __inputs.packet_filter }}"

- name: Move | Change the node's address
  hosts: "{{ groups['kube_move'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kubelet_os_family: "{{ __kube_preflight_node.node.os.family }}"
  tasks:
    - name: Move | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Move | Lock the host, because the API is down or will be
      quorum.kubeadm.run_lock:
        state: host_locked
      when: __move.plan.restarts and __move.plan.drain_on is falsy

    - name: Move | Take the node out of service
      ansible.builtin.include_tasks: tasks/service/leave.yml
      vars:
        service_stops: "{{ __move.plan.stops }}"
        service_evicts: "{{ __move.plan.drain == 'drained' }}"
        service_gated: "{{ __move.plan.drain == 'drained' }}"
        service_before_drain: move/record_start
        service_on_abort: move/record_abort
        service_etcd_urls: "{{ __move.plan.etcd_endpoints }}"

    - name: Move | Switch to the new address
      quorum.kubeadm.move_host: *move

    # NO_PROXY contains the address, and site would not restart the services for it.
    - name: Move | Configure the container runtime
      ansible.builtin.include_role:
        name: quorum.kubeadm.containerd
        rolespec_validate: false

    - name: Move | Configure the kubelet's service
      ansible.builtin.include_tasks: tasks/kubelet/configure.yml

- name: Load balancers | Configure HAProxy and keepalived for the new address
  hosts: "{{ groups['kube_move_balancers'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_tasks: tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: "{{ __move.plan.ca_pem }}"
        haproxy_second_endpoint: "{{ __kube_preflight_plan.plan.second_endpoint }}"

- name: Proxies | Give the local proxies the new address
  hosts: "{{ groups['kube_move_proxies'] | default([]) }}"
  gather_facts: false
  # A failure stops the run, but a node that has just gone down does not. any_errors_fatal cannot tell them apart.
  max_fail_percentage: 0
  ignore_unreachable: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Proxies | Update the backends
      ansible.builtin.import_tasks: tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: "{{ __move.plan.ca_pem }}"
        haproxy_second_endpoint: "{{ __kube_preflight_plan.plan.second_endpoint }}"

- name: Etcd | Update the address in the other members' manifests
  hosts: "{{ groups['kube_move_peers'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Update the list of members, without a restart
      quorum.kubeadm.move_host:
        state: noted
        old: "{{ __move.plan.old }}"
        addresses: "{{ __move.plan.new }}"

- name: Return | Return the node to service
  hosts: "{{ groups['kube_move'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Return | Return the node to service
      ansible.builtin.include_tasks: tasks/service/return.yml
      vars:
        service_stops: [pods, kubelet, api_server]
        service_version: "{{ __kube_preflight_node.node.kubernetes.kubelet_version }}"
        service_before_uncordon: move/recreate_pods
        service_incomplete: true # until those pods have been recreated
        # The monitors probe the old address until site has run.
        service_keeps_silence: true

- name: Update the firewalls, backups, timers and monitoring
  ansible.builtin.import_playbook: site.yml
  vars:
    __imported: true
    site_hosts: "{{ groups['kube_move_site'] | default([]) }}"
    site_addons: false
    # verify runs at the end instead.
    verify_scope: []
    verify_hosts: []

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_move_site'] is undefined }}"
    # This is undefined, so that verify checks everything, unless a worker is down.
    verify_scope: "{{ groups['kube_move_reachable'] }}"

- name: End | Finish the move
  hosts: "{{ groups['kube_move'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Expire the silence
      ansible.builtin.include_tasks: tasks/service/silence_end.yml
      when: __cluster.monitors is truthy

    - name: End | Delete the record
      quorum.kubeadm.move_host:
        state: finished

    - name: End | Show the result
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} now uses {{ __move.plan.new | join(', ') }}.
          {{ 'Next: Remove ' ~ __move.plan.old | join(', ') ~ ' from the machine' if __move.plan.has_old else '' }}

- name: Proxies | Report the nodes that keep the previous control plane nodes
  hosts: "{{ [] if ansible_check_mode else groups['kube_move_proxies'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Proxies | Update the kubeconfig on the Ansible host
      ansible.builtin.import_tasks: tasks/cluster/update_contexts.yml

    - name: Proxies | Report them
      quorum.kubeadm.step:
        name: proxy_report
        args:
          missed: "{{ __move.plan.missed }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e node=w1                             Old name of nodes (required)
#   -e move_allow_downtime=true            Old name of allow_downtime
#   -e upgrade_drain_policy=POLICY         Old name of drain_policy (fail)
#   -e upgrade_drain_seconds=SECONDS       Old name of drain_seconds (300)
#   -e upgrade_drain_wait_seconds=SECONDS  Old name of drain_wait_seconds (3600)
#   -e upgrade_drain_unmanaged=delete      Old name of drain_unmanaged (fail)
