---
# Takes a verified backup, cordons the nodes, and powers off the workers and monitors, the control plane nodes, etcd and the load
# balancers, in this order. Pods are not evicted.
# Changes: Every machine is powered off.
#   --check                            Print all findings and the plan
#   -e confirm=CLUSTER                 The cluster name, kube_cluster_name, as confirmation (required)
#   -e shutdown_backup=false           Power off without taking a backup first
#   -e shutdown_skip_unreachable=true  Continue without the machines that do not respond
#   -e shutdown_timeout=SECONDS        How long a machine may take to stop (600)
#   -e addon_gate_seconds=SECONDS      How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph      Ignore the gates of these add-ons, separated by commas
# To return the cluster to service, power on its machines and run startup.
# `make docs` generates this comment from shutdown.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: shutdown

- name: Plan | Check every machine
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  vars:
    inspect_operation: power
    kube_preflight_upgrade: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Inspect the hosts
      ansible.builtin.import_tasks: tasks/inspect/hosts.yml

    - name: Plan | Read the state of the machines
      ansible.builtin.import_tasks: tasks/power/facts.yml

    - name: Plan | Read the state of the cluster
      ansible.builtin.import_tasks: tasks/inspect/cluster.yml
      vars:
        inspect_unmanaged_pods: true

    - name: Plan | Plan the shutdown
      quorum.kubeadm.step:
        name: shutdown_plan
        args:
          cluster_name: "{{ kube_cluster_name }}"
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          backup: "{{ lookup('quorum.kubeadm.option', 'shutdown_backup') }}"
          skip_unreachable: "{{ lookup('quorum.kubeadm.option', 'shutdown_skip_unreachable') }}"
      register: __plan
      run_once: true

    - name: Plan | Group the machines
      ansible.builtin.import_tasks: tasks/schedule.yml

- name: Add-ons | Wait until the add-ons allow a shutdown
  hosts: "{{ groups['kube_shutdown_cordon'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Add-ons | Wait for the add-ons
      ansible.builtin.import_tasks: tasks/addons/gates.yml
      vars:
        gates_resume: false

- name: Backup
  ansible.builtin.import_playbook: backup_etcd.yml
  when: __plan.plan.backup
  vars:
    __imported: true

- name: Cordon | Keep pods from moving between the nodes
  hosts: "{{ groups['kube_shutdown'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    # Ansible continues with the other hosts when a play fails on only some.
    - name: Cordon | Stop if the backup has failed
      quorum.kubeadm.step:
        name: message
        args:
          what: The backup failed on {{ ansible_play_hosts_all | difference(ansible_play_hosts) | join(', ') }}, so nothing was shut down
          next: ["Fix the error above, then ", {rerun: {}}, OR, ". To shut down anyway: ", {rerun: {shutdown_backup: false}}]
      when: ansible_play_hosts | length != ansible_play_hosts_all | length
      run_once: true

    - name: Cordon | Record the shutdown
      quorum.kubeadm.machine_step:
        step: record
        stage: shutdown

    - name: Cordon | Cordon the node
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        state: cordoned
      delegate_to: "{{ kube_api_via }}"
      when: "'kube_shutdown_cordon' in group_names"

- name: Workers | Power off
  hosts: "{{ groups['kube_shutdown_worker'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Workers | Power off the machines
      ansible.builtin.import_tasks: tasks/power/power_off.yml

# The Lease can be neither renewed nor released without the API, and startup would have to wait for it to expire.
- name: Lock | Release the run lock before the API stops
  hosts: "{{ groups['kube_shutdown'] | default([]) }}"
  gather_facts: false
  run_once: true
  tasks:
    - name: Lock | Release the lock
      quorum.kubeadm.run_lock:
        state: released

- name: Control plane nodes | Power off
  hosts: "{{ groups['kube_shutdown_control_plane'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Control plane nodes | Power off the machines
      ansible.builtin.import_tasks: tasks/power/power_off.yml

- name: Etcd | Power off
  hosts: "{{ groups['kube_shutdown_etcd'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Power off the machines
      ansible.builtin.import_tasks: tasks/power/power_off.yml

- name: Load balancers | Power off
  hosts: "{{ groups['kube_shutdown_load_balancer'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Load balancers | Power off the machines
      ansible.builtin.import_tasks: tasks/power/power_off.yml

# Deprecated names that still work. `make docs` generates this comment too.
#   -e shutdown_confirm=CLUSTER  Old name of confirm (required)
