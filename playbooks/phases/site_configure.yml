---
# Internal: a phase of site. Applies labels and taints, the settings of CoreDNS and kube-proxy, the timers and the add-ons.

# Runs even if no node has joined, because an interrupted run may have left credentials behind.
- name: Cluster | Delete the join credentials, and apply labels and taints
  hosts: "{{ groups['kube_site_present'] | default([]) }}"
  gather_facts: false
  run_once: true
  module_defaults:
    group/quorum.kubeadm.api:
      kubeconfig: "{{ __kube_api_kubeconfig }}"
      endpoints: "{{ __cluster.api_urls }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cluster | Delete the uploaded certificates
      quorum.kubeadm.certificate_key:
        state: absent
      delegate_to: "{{ kube_api_via }}"

    - name: Cluster | Delete the join tokens
      quorum.kubeadm.bootstrap_token:
        state: absent
      delegate_to: "{{ kube_api_via }}"

    - name: Cluster | Find out what has changed
      quorum.kubeadm.step:
        name: site_outcome
        args:
          cluster: "{{ __cluster.layout }}"
      register: __outcome

    - name: Cluster | Apply node labels and taints
      quorum.kubeadm.kube_node:
        nodes: "{{ __outcome.node_settings }}"
        # On a slow machine, kubeadm join returns before the kubelet has registered its Node.
        wait_seconds: "{{ 120 if __outcome.joined and not ansible_check_mode else 0 }}"
      delegate_to: "{{ kube_api_via }}"

    - name: Cluster | Stop here if the remaining tasks have nothing to do
      ansible.builtin.meta: end_play
      when: not (__outcome.changed_hosts or kube_kubelet_serving_certificates | bool or kube_addons | quorum.kubeadm.as_list)

    - name: Cluster | Group the hosts that have changed
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_site_changed]
      loop: "{{ __outcome.changed_hosts }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

    - name: Cluster | Approve the kubelets' serving certificates
      ansible.builtin.include_tasks: ../tasks/cluster/approve_serving.yml
      vars:
        serving_expected: "{{ __outcome.joined }}"
      when: kube_kubelet_serving_certificates | bool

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
      ansible.builtin.import_tasks: ../tasks/cluster/core_addons.yml
      when: site_addons | default(true)

- name: Backups | Configure the backup timer
  hosts: "{{ groups['kube_site_backups'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Backups | Configure the timer
      ansible.builtin.include_tasks: ../tasks/backup/program.yml

- name: Timers | Configure certificate renewal and etcd defragmentation
  hosts: "{{ groups['kube_site_renewal_timer'] | default([]) + groups['kube_site_defrag_timer'] | default([]) }}"
  gather_facts: false
  vars:
    kube_certificates_host_roles: "{{ __cluster.host_roles[inventory_hostname] }}"
    kube_certificates_renewal_endpoints: >-
      {{ ([__cluster.local_proxy_url] if inventory_hostname in __cluster.local_proxies else []) + __cluster.api_urls }}
    kube_certificates_renewal_balanced: "{{ __cluster.load_balancers is truthy or inventory_hostname in __cluster.local_proxies }}"
  tasks:
    - name: Timers | Configure the renewal timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_certificates
        tasks_from: timer
        rolespec_validate: false
      when: inventory_hostname in groups['kube_site_renewal_timer'] | default([])

    - name: Timers | Stop here unless the inventory sets etcd_defrag_timer
      ansible.builtin.meta: end_host
      when: inventory_hostname not in groups['kube_site_defrag_timer'] | default([])

    - name: Timers | Configure the defragmentation timer
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: defrag_timer
        rolespec_validate: false
      vars:
        etcd_defrag_api_urls: "{{ __cluster.api_urls }}"

# Add-ons run on workers, so this comes after the joins. A broken one must not leave the cluster without its timers.
- name: Add-ons | Apply the add-ons and wait until they are healthy
  hosts: "{{ groups['kube_site_addons'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Add-ons | Apply the add-ons
      ansible.builtin.import_tasks: ../tasks/addons/apply.yml
