---
# Waits until the machines respond and are healthy, removes the cordons that shutdown has set, and verifies the cluster. It does
# not power on machines.
# Changes: The cordons and records that shutdown has left.
#   --check                      Print all findings and the plan, without waiting
#   -e startup_timeout=SECONDS   How long to wait for the machines to respond, and then again for them to become healthy (600)
#   -e serving_deny_others=true  Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from startup.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: startup
    addresses_later: true

# The lock and the API credentials come from the machines, so this play precedes them.
- name: Wait | Wait for the machines to boot
  hosts: &machines >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  tasks:
    - name: Wait | Wait until the machine responds
      quorum.kubeadm.machine_wait:
        state: responding
        timeout: "{{ lookup('quorum.kubeadm.option', 'startup_timeout') }}"
      failed_when: false # the plan reports this with everything else

- name: Plan | Detect the machines' addresses
  ansible.builtin.import_playbook: phases/addresses.yml
  vars:
    start_playbook: startup

- name: Plan | Check every machine
  hosts: *machines
  gather_facts: false
  vars:
    inspect_operation: power
    kube_preflight_upgrade: true
  tasks:
    - name: Plan | Inspect the hosts
      ansible.builtin.import_tasks: tasks/inspect/hosts.yml

    - name: Plan | Read the state of the machines
      ansible.builtin.import_tasks: tasks/power/facts.yml

    - name: Plan | Plan the startup
      quorum.kubeadm.step:
        name: startup_plan
      register: __plan
      run_once: true

    - name: Plan | Group the machines
      ansible.builtin.import_tasks: tasks/schedule.yml

- name: Health | Wait until the machines are healthy
  hosts: "{{ groups['kube_startup'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Health | Wait until the machine is healthy
      quorum.kubeadm.machine_wait:
        state: healthy
        roles: "{{ __inputs.roles }}"
        node: "{{ inventory_hostname }}"
        version: "{{ __inputs.version }}"
        timeout: "{{ lookup('quorum.kubeadm.option', 'startup_timeout') }}"

# Nodes are uncordoned together, or the first one would get all pending pods. One that failed above stays cordoned.
- name: Service | Return the healthy machines to service
  hosts: "{{ groups['kube_startup'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Service | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Service | Point the Ansible host's kubeconfig at a running control plane node
      ansible.builtin.import_tasks: tasks/cluster/update_contexts.yml

    - name: Service | Remove the shutdown's cordon
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        state: uncordoned
      delegate_to: "{{ kube_api_via }}"
      when: __inputs.uncordon

    - name: Service | Delete the record of the shutdown
      quorum.kubeadm.machine_step:
        step: forget
      when: __inputs.was_shut_down

    - name: Service | Approve the requests of kubelets whose serving certificate has expired
      ansible.builtin.include_tasks: tasks/cluster/approve_serving.yml
      when: kube_kubelet_serving_certificates | bool

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true
