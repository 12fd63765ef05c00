---
# Internal: a phase of site. Joins the control planes one at a time, then the workers in parallel.

- name: Cluster | Prepare a restored cluster for the joins, for restore_cluster
  hosts: "{{ ['kube_control_plane', 'kube_node'] | select('in', groups) | list if site_restore_snapshot is defined else [] }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cluster | Prepare the cluster
      ansible.builtin.include_tasks: ../tasks/restore/before_joins.yml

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

- name: Control plane nodes | Create the join credentials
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
    # A host that fails only drops out of the run. An etcd of two members would lose its quorum with either one.
    - name: Control plane nodes | Stop if one of them has failed
      quorum.kubeadm.step:
        name: message
        args:
          what: No control plane node joins, because {{ __failed | join(', ') }} failed, see above
          next: ["Fix this, then ", {rerun: {}}]
      vars:
        __failed: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"
      when: __failed is truthy
      run_once: true

    - name: Control plane nodes | Create the credentials
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: credentials
        rolespec_validate: false
      run_once: true

- name: Control plane nodes | Join one at a time
  hosts: "{{ groups['kube_site_join_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *join_inputs
    kube_control_plane_ca_pem: &ca_pem "{{ __site.ca_pem or hostvars[__site.seed].__kube_control_plane_ca.ca_pem }}"
    kube_control_plane_resumes: "{{ __site.resumes_join }}"
    kube_control_plane_schedulable: "{{ __site.schedulable }}"
  tasks:
    # HAProxy keeps a drain for a machine that returns under the same name, and through a restore. The join needs the endpoint.
    - name: Control plane nodes | Undo earlier drains in HAProxy
      ansible.builtin.include_tasks: ../tasks/service/undo_drain.yml
      vars:
        service_undo_servers: "{{ [inventory_hostname, __site.seed] | unique }}"
      when: __site.ca_pem is truthy

    - name: Control plane nodes | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: join
        rolespec_validate: false

- name: Control plane nodes | Install the recovery services
  hosts: "{{ groups['kube_site_eviction_guard'] | default([]) }}"
  gather_facts: false
  vars:
    kube_receipts: "{{ __site.receipts }}"
  tasks:
    - name: Control plane nodes | Install the boot service for static pods, and the eviction guard if it is needed
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: eviction_guard
        rolespec_validate: false

- name: Workers | Join in parallel
  hosts: "{{ groups['kube_site_join_worker'] | default([]) }}"
  gather_facts: false
  serial: "{{ lookup('quorum.kubeadm.option', 'roll_batch', playbook='site') }}"
  vars:
    kube_worker_ca_pem: *ca_pem
    kube_worker_token: "{{ __worker_token.token }}"
  roles: [quorum.kubeadm.kube]
  tasks:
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
