---
# Internal: a phase of site. Creates the CA, configures the load balancers and local proxies, starts the first
# control plane and applies the pod network.

- name: First node | Create the cluster's CA
  hosts: "{{ groups['kube_site_init'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
    kube_control_plane_restores: "{{ site_restores | default('') is truthy }}"
  tasks:
    # The lock file may have expired while the software was being copied.
    - name: First node | Lock the host again
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: First node | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: ca
        rolespec_validate: false

- name: First node | Check that it has not failed
  hosts: "{{ groups['kube_site_new_cluster'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: First node | Check it
      ansible.builtin.include_tasks: ../tasks/site/require_seed.yml
      run_once: true

- name: Load balancers | Configure HAProxy and keepalived for the API servers
  hosts: "{{ groups['kube_site_load_balancer'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __site.receipts }}"
    # The CA that the plan has found, or the one that this run has created.
    haproxy_ca: &ca_pem "{{ __site.ca_pem or hostvars[__site.seed].__kube_control_plane_ca.ca_pem }}"
    haproxy_second_endpoint: "{{ __site.second_endpoint }}"
  tasks:
    - name: Load balancers | Configure HAProxy and keepalived
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml

- name: Proxies | Configure HAProxy on the nodes
  hosts: "{{ groups['kube_site_local_proxy'] | default([]) }}"
  gather_facts: false
  vars:
    kube_receipts: "{{ __site.receipts }}"
    haproxy_ca: *ca_pem
    haproxy_second_endpoint: "{{ __site.second_endpoint }}"
  tasks:
    - name: Proxies | Configure HAProxy
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml

- name: Proxies | Add the new control plane nodes on the nodes that the plan has not read
  hosts: "{{ groups['kube_site_other_proxies'] | default([]) }}"
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Proxies | Update the proxy
      ansible.builtin.include_tasks: ../tasks/site/update_other_proxy.yml

- name: Endpoint | Check that every node of a new cluster reaches the VIP
  hosts: "{{ groups['kube_site_check_vip'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: ../tasks/site/check_endpoint.yml

- name: First node | Restore etcd's data, for restore_cluster
  hosts: "{{ groups['kube_site_restore'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_recover_service: false
    etcd_recover_snapshot: "{{ site_restore_snapshot }}"
  tasks:
    # The restored CA is the one that HAProxy has, so no reload has cleared them. kubeadm init needs the endpoint.
    - name: First node | Undo the lost cluster's drains in HAProxy
      ansible.builtin.include_tasks: ../tasks/service/undo_drain.yml
      vars:
        service_undo_servers: "{{ __cluster.control_planes }}"

    - name: First node | Restore the snapshot
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: recover
        rolespec_validate: false
      when: __site.restores_snapshot

- name: First node | Start the cluster while the other nodes load their images
  hosts: "{{ groups['kube_site_start'] | default([]) }}"
  gather_facts: false
  strategy: free
  vars:
    kube_receipts: "{{ __site.receipts }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    __kube_bundle_kept: "{{ __kube_preflight_plan.plan.versions.kept }}"
    kube_control_plane_schedulable: "{{ __site.schedulable }}"
    kube_control_plane_etcd_endpoints: "{{ __site.etcd.endpoints }}"
    kube_control_plane_etcd_host: "{{ __site.etcd.ca_host }}"
  tasks:
    - name: First node | Start the cluster
      ansible.builtin.include_tasks: ../tasks/site/init_{{ __site.etcd.topology }}.yml
      when: __site.starts_cluster

    - name: First node | Load the images on the other nodes
      ansible.builtin.import_tasks: ../tasks/software/load_images.yml
      vars:
        __kube_bundle_has_joined: "{{ __kube_preflight_node.node.kubernetes.kubelet_conf | default(false) is truthy }}"
      when: not __site.starts_cluster

- name: First node | Check that it has not failed
  hosts: "{{ groups['kube_site_new_cluster'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: First node | Check it
      ansible.builtin.include_tasks: ../tasks/site/require_seed.yml
      run_once: true

- name: Cluster | Copy the kubeconfig to the Ansible host and apply the pod network
  hosts: "{{ groups['kube_site_present'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
    kube_cni_restored: "{{ site_restores | default('') | length > 0 }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cluster | Copy the kubeconfig to the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ kube_kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
        ca_pem: *ca_pem
        endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
      delegate_to: "{{ __site.seed }}"
      run_once: true
      no_log: true

    - name: Cluster | Warn about webhooks that can block a restored cluster
      ansible.builtin.include_tasks: ../tasks/restore/name_webhooks.yml
      when: site_restores | default('') | length > 0
      run_once: true

    - name: Cluster | Apply the pod network
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        rolespec_validate: false
      run_once: true

- name: Proxies | Check that every new node reaches an API server
  hosts: "{{ groups['kube_site_check_proxy'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Proxies | Send a request through the proxy
      quorum.kubeadm.endpoint_check:
        address: 127.0.0.1
        port: "{{ kube_local_proxy_port }}"
        local_proxy: true
        timeout: "{{ 60 + 2 * __cluster.local_proxy_check_seconds }}"

# An external load balancer may refuse connections until it has a backend, so it cannot be checked before kubeadm init.
- name: Endpoint | Check that every node of a new cluster reaches the external load balancer
  hosts: "{{ groups['kube_site_check_endpoint'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Endpoint | Check it
      ansible.builtin.import_tasks: ../tasks/site/check_endpoint.yml
