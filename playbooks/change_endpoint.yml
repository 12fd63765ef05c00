---
# Moves a running cluster to the endpoint in the inventory: from a control plane node's own address to a VIP, to another VIP or
# port, to a DNS name, or to local proxies and back. The old endpoint keeps working until a second run retires it.
# Changes: The API server certificates, the load balancers and proxies, the kubeconfigs, kubeadm-config and cluster-info. The
# kubelets, kube-proxy and the pod network restart. No node is drained.
#   --check                            Print all findings and the plan
#   -e endpoint_retire=true            Stop serving the old endpoint, unless something still uses it
#   -e endpoint_force=true             Retire the old endpoint even if clients or objects still use it
#   -e endpoint_balancers=HOST,HOST    With endpoint_retire, also stop these dedicated load balancers, which have left kube_lb ([])
#   -e endpoint_watch_seconds=SECONDS  How long to watch for clients of the old endpoint before it is retired (15)
#   -e roll_batch=N                    Number or percentage of kubelets that restart at a time, after the first one (20%)
# It also accepts the options of site and verify. First change kube_vip, kube_api_port, kube_control_plane_endpoint or
# kube_local_proxy in the inventory. To resume, run the same command again. To roll back, restore the old values and run it again.
# `make docs` generates this comment from change_endpoint.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: change_endpoint

- name: Plan | Find the endpoint in every place
  hosts: "{{ ['kube_control_plane', 'kube_node', 'kube_lb'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Check for unfinished operations
      ansible.builtin.import_tasks: tasks/cluster/read_unfinished.yml

    - name: Plan | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Plan | Read the hosts
      quorum.kubeadm.endpoint_info:
        <<: &target
          endpoint: "{{ __cluster.client_servers.endpoint | replace('https://', '') }}"
          vip: "{{ kube_vip }}"
          port: "{{ kube_api_port }}"
          proxy_port: "{{ kube_local_proxy_port if __cluster.local_proxy_url else 0 }}"
        address: "{{ __cluster.control_plane_addresses[inventory_hostname] | default(omit) }}"
        bind_port: "{{ kube_api_bind_port }}"
        watch_seconds: "{{ lookup('quorum.kubeadm.option', 'endpoint_watch_seconds') if lookup('quorum.kubeadm.option', 'endpoint_retire') else 0 }}"
      register: __endpoint_host
      ignore_unreachable: true
      failed_when: false # the plan reports this with everything else

    - name: Plan | Read the load balancers that have left kube_lb
      quorum.kubeadm.endpoint_info:
        <<: *target
        watch_seconds: "{{ lookup('quorum.kubeadm.option', 'endpoint_watch_seconds') }}"
      loop: >-
        {{ lookup('quorum.kubeadm.option', 'endpoint_balancers') | quorum.kubeadm.as_list
           if lookup('quorum.kubeadm.option', 'endpoint_retire') else [] }}
      loop_control:
        loop_var: __member
      delegate_to: "{{ __member }}"
      register: __endpoint_leaving
      run_once: true
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the plan reports this with everything else

    - name: Plan | Read the cluster
      quorum.kubeadm.endpoint_cluster:
        <<: &api
          kubeconfig: "{{ __kube_api_kubeconfig }}"
          # The endpoint itself may not work yet, or may be about to go away.
          endpoints: "{{ __cluster.control_plane_urls.values() | list }}"
          provider: "{{ kube_cni }}"
        state: queried
      register: __endpoint_cluster
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Plan | Find the addresses to retire
      quorum.kubeadm.step:
        name: endpoint_plan
        args:
          <<: &request
            <<: *target
            roles: "{{ __cluster.host_roles }}"
            local_proxies: "{{ __cluster.local_proxies }}"
            leaving: "{{ __endpoint_leaving.results | default([]) }}"
            places: "{{ __endpoint_cluster.places }}"
            certificate_names: "{{ kube_control_plane_cert_sans | quorum.kubeadm.as_list }}"
            provider: "{{ kube_cni }}"
            uses_proxy: "{{ kube_source_proxy is truthy }}"
            retire: "{{ lookup('quorum.kubeadm.option', 'endpoint_retire') }}"
            force: "{{ lookup('quorum.kubeadm.option', 'endpoint_force') }}"
          preview: true
      register: __endpoint_preview
      run_once: true

    - name: Plan | Find the objects that still use them
      quorum.kubeadm.endpoint_cluster:
        <<: *api
        state: searched
        addresses: "{{ __endpoint_preview.plan.searched }}"
      register: __endpoint_search
      delegate_to: "{{ kube_api_via }}"
      when: __endpoint_preview.plan.searched | default([]) is truthy
      run_once: true

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: endpoint_plan
        args:
          <<: *request
          references: "{{ __endpoint_search.references | default([]) }}"
      register: __endpoint
      run_once: true

    - name: Plan | Check that the cluster accepts the new configuration
      quorum.kubeadm.endpoint_cluster:
        <<: &stored
          <<: *api
          state: stored
          target: "{{ __endpoint.plan.target }}"
          names: "{{ __endpoint.plan.stored_names }}"
          dropped_names: "{{ __endpoint.plan.dropped_names }}"
      check_mode: true
      changed_when: false # a dry run
      delegate_to: "{{ kube_api_via }}"
      when: __endpoint.members is truthy
      run_once: true

    - name: Plan | Group the hosts by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __endpoint.members }}"

- name: Check the new endpoint as site would
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    __imported: true
    site_prepared: "{{ 'kube_endpoint_checked' not in groups }}"
    site_new: &prepared "{{ hostvars[groups['kube_control_plane'][0]].__endpoint.plan.prepared }}"
    site_checks_only: true
    site_addons: false
    kube_preflight_changes_endpoint: true

- name: Record | Record the change on every machine
  hosts: "{{ groups['kube_endpoint_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record | Record the change
      quorum.kubeadm.endpoint_step:
        step: record
        change: "{{ __endpoint.plan.first_record }}"

# This plan finds the record, so the firewalls and the load balancers get both endpoints.
- name: Open the firewalls and prepare new load balancers
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    __imported: true
    site_prepared: "{{ 'kube_endpoint_all' not in groups }}"
    site_new: *prepared
    site_addons: false
    kube_preflight_changes_endpoint: true
    kube_preflight_quiet: true

- name: Certificates | Update the names in the API server certificates
  hosts: "{{ groups['kube_endpoint_certificate'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Certificates | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Certificates | Reissue the certificate
      quorum.kubeadm.endpoint_step:
        step: certificate
        names: "{{ __endpoint.plan.names }}"
        dropped_names: "{{ __endpoint.plan.dropped_names }}"
        config: "{{ __kube_control_plane_init_documents }}"

# HAProxy serves its port for as long as keepalived holds the VIP.
- name: Load balancers | Release the retired VIP on the machines that have left kube_lb
  hosts: "{{ groups['kube_endpoint_stop_keepalived'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Load balancers | Stop keepalived
      quorum.kubeadm.host_config:
        units: [{name: keepalived.service, enabled: false, state: stopped}]

- name: Load balancers | Stop HAProxy where it serves only the retired endpoint
  hosts: "{{ groups['kube_endpoint_stop_haproxy'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Load balancers | Stop HAProxy
      quorum.kubeadm.host_config:
        units: [{name: haproxy.service, enabled: false, state: stopped}]

    # A repeated run finds the host by this file, so it goes last.
    - name: Load balancers | Delete its configuration
      quorum.kubeadm.host_config:
        absent:
          - /etc/systemd/system/haproxy.service.d/10-quorum-kubeadm.conf
          - /etc/haproxy/kube-api.lua
          - /etc/haproxy/kube-ca.crt
          - /etc/haproxy/haproxy.cfg

- name: Load balancers | Configure the endpoints
  hosts: "{{ groups['kube_endpoint_balancer'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    # A worker for which site has no work has no __site.
    __endpoint_site: "{{ hostvars[groups['kube_control_plane'][0]].__site }}"
  tasks:
    - name: Load balancers | Install HAProxy for the local proxy
      ansible.builtin.include_tasks: tasks/cluster/install_proxy.yml
      when: inventory_hostname in __cluster.local_proxies

    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_tasks: tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: "{{ __endpoint_site.ca_pem }}"
        haproxy_second_endpoint: "{{ __endpoint_site.second_endpoint }}"

- name: Endpoint | Check that every node reaches the new endpoint
  hosts: "{{ groups['kube_endpoint_node'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Connect to it
      quorum.kubeadm.endpoint_step:
        step: reach
        servers: "{{ __endpoint.plan.servers }}"

- name: Cluster | Update the stored configuration and the admin kubeconfigs
  hosts: "{{ groups['kube_endpoint_api'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cluster | Update kubeadm-config and cluster-info
      quorum.kubeadm.endpoint_cluster: *stored
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Cluster | Update admin.conf
      quorum.kubeadm.endpoint_step:
        step: admins
        server: "{{ __endpoint.plan.node_server }}"

    - name: Cluster | Update the kubeconfig on the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ kube_kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
        # With local proxies, no node has tried the endpoint for clients.
        endpoints: "{{ __cluster.api_urls if __cluster.local_proxy_url and kube_api_via == 'localhost' else [] }}"
        new_endpoint: true
      run_once: true
      no_log: true

- name: Kubelets | Restart the kubelets with the new endpoint
  hosts: "{{ groups['kube_endpoint_kubelet'] | default([]) }}"
  gather_facts: false
  serial:
    - 1
    - "{{ lookup('quorum.kubeadm.option', 'roll_batch', playbook='change_endpoint') }}"
  any_errors_fatal: true
  tasks:
    - name: Kubelets | Restart the kubelet
      quorum.kubeadm.endpoint_step:
        step: kubelet
        server: "{{ __endpoint.plan.node_server }}"

- name: Pod network | Restart kube-proxy and the pod network with the new endpoint
  hosts: "{{ groups['kube_endpoint_switched'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Pod network | Roll out the new endpoint
      quorum.kubeadm.endpoint_cluster:
        <<: *api
        state: switched
        target: "{{ __endpoint.plan.target }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true

- name: Control plane nodes | Run the eviction guard only without local proxies
  hosts: "{{ groups['kube_endpoint_guard'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Control plane nodes | Install or remove the eviction guard
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: eviction_guard
        rolespec_validate: false

- name: Record | Record the result on every machine
  hosts: "{{ groups['kube_endpoint_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record | Record the result
      quorum.kubeadm.endpoint_step:
        step: record
        change: "{{ __endpoint.plan.last_record }}"

- name: Update the timers and the monitors
  ansible.builtin.import_playbook: site.yml
  when: groups['kube_endpoint_all'] is defined
  vars:
    __imported: true
    site_prepared: true
    site_addons: false
    # It would use facts from before the change, so verify runs below instead.
    verify_scope: []
    verify_hosts: []

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_endpoint_all'] is undefined }}"

- name: End | Show the result
  hosts: "{{ groups['kube_endpoint_all'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Show the result
      ansible.builtin.debug:
        msg: "{{ __endpoint.plan.summary }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e endpoint_batch=N  Old name of roll_batch (20%)
