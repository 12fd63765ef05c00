---
# The first part of site, before it changes anything that is in use: plan the run, copy the software, prepare the machines.
# Also a part of replace_node, not for use alone.
#   site_hosts         the hosts of the run, by default all
#   site_new           the machines to prepare, by default all that need it
#   site_prepared      set if this was done earlier in the same run: nothing is done again
#   site_checks_only   stop after the checks
#   site_removed_first a machine whose etcd member is removed before the joins (replace_node)
#   site_restores      the control plane on which a lost cluster is restored first (restore_cluster)
#   site_images_early  import the nodes' images here, and not while the first control plane starts

- name: Plan | Check every host and plan the run
  # Load balancers first, because they listen to the network for a second, while the other hosts are read.
  hosts: >-
    {{ [] if site_prepared | default(false)
       else site_hosts | default(['kube_lb', 'kube_control_plane', 'kube_node', 'etcd']
                                 | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all)) }}
  gather_facts: false
  vars:
    # With the endpoint's own name, so that a machine which cannot resolve it is found before it joins.
    # No filter: each host compiles this again.
    kube_preflight_api_urls: "{{ __layout.layout.known_urls }}"
    kube_preflight_groups:
      control_plane: "{{ __cluster.control_planes }}"
      worker: "{{ groups['kube_node'] | default([]) | reject('in', __cluster.leaving) | list }}"
      lb: "{{ __cluster.load_balancers }}"
      etcd: "{{ groups['etcd'] | default([]) | reject('in', __cluster.leaving) | list }}"
    kube_preflight_etcd_remove: "{{ __cluster.etcd_leaving }}"
    kube_preflight_restores: "{{ site_restores | default('') }}"
    kube_preflight_kubelet_config: "{{ kube_control_plane_kubelet_config | default({}) }}"
    kube_preflight_controller_manager_args: "{{ kube_control_plane_controller_manager_args | default({}) }}"
    kube_preflight_swap: "{{ kube_host_swap | default('off') }}"
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/take_run_lock.yml

    - name: Plan | Load the settings of control planes
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Plan | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false

    - name: Plan | Plan the run
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        tasks_from: plan
        rolespec_validate: false
      run_once: true

    - name: Plan | Check the later stages
      ansible.builtin.import_tasks: tasks/site_checks.yml

    - name: Plan | Group the hosts by the plan
      ansible.builtin.add_host:
        name: "{{ __member.key }}"
        groups: "{{ __member.value }}"
      loop: >-
        {{ __plan | quorum.kubeadm.site_groups(__cluster, site_new | default(none), __fetch_tasks | length > 0,
                                               __fetch_tasks == 'copy_bundle' and kube_bundle_share | default(false) | bool) | dict2items }}
      loop_control:
        loop_var: __member
        label: "{{ __member.key }}: {{ __plan.hosts[__member.key] }}"
      changed_when: false # groups live in this run's memory only
      when: not site_checks_only | default(false)
      run_once: true

# Before machines talk to each other. Machines that are ready otherwise may have to let in a new one.
- name: Firewall | Open the ports for the cluster
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_firewall'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_host_firewall_openings: "{{ __plan.openings[inventory_hostname] }}"
  tasks:
    - name: Firewall | Open the ports
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_host
        tasks_from: firewall
        rolespec_validate: false

- name: Run lock | Lock the first control plane
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_init'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run lock | Lock the host
      quorum.kubeadm.run_lock:
        state: host_locked

- name: Software | Copy the bundle to the host that shares it
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_share'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __receipts }}"
    kube_bundle_arch: "{{ __arch }}"
    kube_bundle_roles: "{{ ['control_plane', 'worker'] + (['etcd'] if __cluster.etcd_machines else []) }}"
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

- name: Software | Copy it to every host before any service is changed
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_fetch'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_receipts: "{{ __receipts }}"
    kube_bundle_arch: "{{ __arch }}"
    kube_bundle_os_family: "{{ __node_info.os.family }}"
    kube_bundle_roles: "{{ __software_roles }}"
    kube_bundle_urls: >-
      {{ (groups['kube_site_share'] | default([]) | quorum.kubeadm.node_addresses(hostvars)).values()
         | map('quorum.kubeadm.host_port', kube_bundle_share_port | default(8406)) | map('regex_replace', '^', 'http://') }}
  tasks:
    - name: Software | Copy the software
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: "{{ __fetch_tasks }}"
        rolespec_validate: false

- name: Software | Stop sharing the bundle
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_share'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Software | Stop sharing it
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: unshare
        rolespec_validate: false

- name: Hosts | Prepare all machines side by side
  hosts: "{{ [] if site_prepared | default(false) else groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  strategy: free
  vars:
    kube_receipts: "{{ __receipts }}"
    kube_host_os_family: "{{ __node_info.os.family }}"
    kube_host_installed_packages: "{{ __installed_packages }}"
    kube_lb_os_family: "{{ __node_info.os.family }}"
    kubelet_os_family: "{{ __node_info.os.family }}"
    kube_lb_installed_packages: "{{ __installed_packages }}"
    kube_bundle_arch: "{{ __arch }}"
    kube_bundle_os_family: "{{ __node_info.os.family }}"
    kube_bundle_roles: "{{ __software_roles }}"
    etcd_started: "{{ __plan.etcd[inventory_hostname] | default('') == 'keep' }}"
    # Running nodes get the new settings, but are not restarted: that would be all of them at once.
    containerd_restarts: "{{ __plan.hosts[inventory_hostname] != 'keep' }}"
    kubelet_restarts: "{{ __plan.hosts[inventory_hostname] != 'keep' }}"
  tasks:
    - name: Hosts | Prepare the host
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_host
        rolespec_validate: false

    - name: Hosts | Prepare the host for its roles
      ansible.builtin.include_tasks: tasks/prepare_{{ __role }}.yml
      loop: >-
        {{ (['lb'] if inventory_hostname in __cluster.load_balancers else [])
           + (['etcd'] if inventory_hostname in __cluster.etcd_machines else [])
           + (['node'] if inventory_hostname in __cluster.control_planes + __cluster.workers else [])
           + (['images'] if inventory_hostname in groups['kube_site_begin' if site_images_early | default(false)
                                                         else 'kube_site_init'] | default([]) else []) }}
      loop_control:
        loop_var: __role
