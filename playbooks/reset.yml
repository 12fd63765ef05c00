---
# Deletes the services, configuration and credentials of this collection, kubeadm, the kubelet and the pod network. Keeps
# packages, binaries, images and backups. Works without the API, and lists the keys and cluster data that remain.
# Changes: The hosts that you name, and the monitors if you reset all hosts.
#   --check                         Show what would be done
#   -e nodes=w1,w2                  Exact inventory names, separated by commas, or all for the whole cluster (required)
#   -e confirm=CLUSTER              The cluster name, kube_cluster_name, as confirmation (required)
#   -e reset_delete_data=true       Delete the etcd data instead of renaming it
#   -e reset_cni_files=10-own.conf  Files in /etc/cni/net.d that a custom pod network created, separated by commas
# It refuses to reset a host that is still a node or an etcd member of a running cluster; use remove_node instead. You can always
# reset all hosts of a cluster together.
# `make docs` generates this comment from reset.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: reset

- name: Plan | Choose the hosts to reset
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) + groups['kube_monitor'] | default([]) }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: reset_plan
        args:
          names: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          cluster: "{{ kube_cluster_name }}"
          hosts: "{{ __cluster.nodes + __cluster.load_balancers + __cluster.etcd_machines }}"
          balancers: "{{ __cluster.load_balancers }}"
          monitors: "{{ __cluster.monitors }}"
          cni_files: "{{ lookup('quorum.kubeadm.option', 'reset_cni_files', default=omit) }}"
      register: __reset_plan
      run_once: true

    - name: Plan | Group the hosts
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __reset_plan.schedule }}"

# All hosts are checked before the first one is changed. The report lists unreachable hosts.
- name: Reset | Check all hosts
  hosts: "{{ groups['kube_reset'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Reset | Check that no cluster needs the host
      quorum.kubeadm.node_reset: &reset_this_host
        name: "{{ inventory_hostname }}"
        confirm: "{{ inventory_hostname }}"
        force: "{{ __reset_plan.whole }}"
        monitor_only: "{{ inventory_hostname not in __reset_plan.hosts }}"
        delete_data: "{{ lookup('quorum.kubeadm.option', 'reset_delete_data') }}"
        vip: "{{ kube_vip if inventory_hostname in __cluster.load_balancers else omit }}"
        cni_files: "{{ __reset_plan.cni_files }}"
        etcd_endpoints: "{{ __cluster.etcd_urls }}"
        api_endpoints: "{{ __cluster.api_urls }}"
        ports: "{{ [kube_api_port | int, kube_api_bind_port | int, 10250, 2379, 2380] }}"
      register: __reset_checked
      check_mode: true
      changed_when: ansible_check_mode and __reset_checked is changed
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the next task reports all refused hosts, and stops

    - name: Reset | Stop if a host was refused
      quorum.kubeadm.step:
        name: reset_report
        args:
          hosts: "{{ groups['kube_reset'] }}"
          registers: [__reset_checked]
          before: true
      run_once: true

- name: Reset | Reset the hosts
  hosts: "{{ groups['kube_reset'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    # The cluster's lock is not enough, because the reset may stop the API.
    - name: Reset | Lock the host
      quorum.kubeadm.run_lock:
        state: host_locked
      when: __reset_checked is reachable
      any_errors_fatal: true

    - name: Reset | Reset the host
      quorum.kubeadm.node_reset: *reset_this_host
      register: __reset_result
      when: not ansible_check_mode and __reset_checked is reachable
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the report lists all hosts, and then fails

    - name: Reset | Report the results
      quorum.kubeadm.step:
        name: reset_report
        args:
          hosts: "{{ groups['kube_reset'] }}"
          registers: [__reset_checked, __reset_result]
      when: not ansible_check_mode
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e reset_hosts=w1,w2      Old name of nodes (required)
#   -e reset_confirm=CLUSTER  Old name of confirm (required)
