---
# Compares one host with the inventory, by running the roles of site in check mode.
- name: diff | host | Compare the host
  check_mode: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the report lists what could not be compared
  vars:
    kube_host_os_family: &os_family "{{ __kube_preflight_node.node.os.family }}"
    kube_host_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"
    kube_host_addon_modules: "{{ kube_addons | quorum.kubeadm.addon_kernel_modules if inventory_hostname in __cluster.nodes else [] }}"
    kubelet_os_family: *os_family
  block:
    - name: diff | host | Read the static pod manifests and the kubelet's files
      ansible.builtin.import_tasks: read_drift.yml
      when: inventory_hostname in __cluster.nodes

    - name: diff | host | Compare the default audit policy
      quorum.kubeadm.host_config:
        files:
          - path: /etc/kubernetes/audit/policy.yaml
            mode: "0600"
            content: "{{ lookup('ansible.builtin.template', playbook_dir ~ '/../roles/kube_control_plane/templates/audit-policy.yaml.j2') }}"
      register: __diff_audit_policy
      when: inventory_hostname in __cluster.control_planes

    - name: diff | host | Compare the firewall
      quorum.kubeadm.host_firewall:
        openings: "{{ __plan.openings[inventory_hostname] }}"
      register: __diff_firewall
      when: inventory_hostname in __plan.openings

    - name: diff | host | Compare the packet filter
      quorum.kubeadm.packet_filter:
        state: "{{ __plan.filters.changes[inventory_hostname].state }}"
        config: "{{ __plan.filters.changes[inventory_hostname].config | default(omit) }}"
      register: __diff_packet_filter
      when: inventory_hostname in __plan.filters.changes

    - name: diff | host | Compare the backup timer
      ansible.builtin.include_tasks: ../backup/program.yml
      when: inventory_hostname in __cluster.backups and 'etcd_backup_enabled' in hostvars[inventory_hostname]

    - name: diff | host | Compare the renewal timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_certificates
        tasks_from: timer
        rolespec_validate: false
      vars:
        kube_certificates_host_roles: "{{ __cluster.host_roles[inventory_hostname] }}"
        kube_certificates_renewal_endpoints: >-
          {{ ([__cluster.local_proxy_url] if inventory_hostname in __cluster.local_proxies else []) + __cluster.api_urls }}
        kube_certificates_renewal_balanced: "{{ __cluster.load_balancers is truthy or inventory_hostname in __cluster.local_proxies }}"
      when: inventory_hostname in __cluster.control_planes and 'kube_certificates_renewal_timer' in hostvars[inventory_hostname]

    - name: diff | host | Compare the defragmentation timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: defrag_timer
        rolespec_validate: false
      vars:
        etcd_defrag_api_urls: "{{ __cluster.api_urls }}"
      when: inventory_hostname in __cluster.control_planes and 'etcd_defrag_timer' in hostvars[inventory_hostname]

    # On the other hosts, the receipts prove that these roles have nothing to do.
    - name: diff | host | Compare the services
      when: inventory_hostname not in __plan.prepared
      block:
        - name: diff | host | Compare the kernel settings and packages
          ansible.builtin.include_role:
            name: quorum.kubeadm.kube_host
            rolespec_validate: false

        - name: diff | host | Compare the container runtime
          ansible.builtin.include_role:
            name: quorum.kubeadm.containerd
            rolespec_validate: false
          when: inventory_hostname in __cluster.nodes

        - name: diff | host | Compare the kubelet's service
          ansible.builtin.include_tasks: ../kubelet/configure.yml
          when: inventory_hostname in __cluster.nodes

        - name: diff | host | Compare the eviction guard
          ansible.builtin.include_role:
            name: quorum.kubeadm.kube_control_plane
            tasks_from: eviction_guard
            rolespec_validate: false
          when: inventory_hostname in __cluster.control_planes

        - name: diff | host | Compare the external etcd's service
          ansible.builtin.include_role:
            name: quorum.kubeadm.etcd
            rolespec_validate: false
          vars:
            etcd_started: true
          when: __plan.etcd[inventory_hostname] | default('') == 'keep' and inventory_hostname in __cluster.etcd_machines

        - name: diff | host | Compare HAProxy and keepalived
          ansible.builtin.include_tasks: ../cluster/configure_haproxy.yml
          vars:
            haproxy_ca: "{{ __plan.ca_pem }}"
            haproxy_second_endpoint: "{{ __plan.second_endpoint }}"
          when: inventory_hostname in __cluster.load_balancers + __cluster.local_proxies and __plan.ca_pem is truthy
