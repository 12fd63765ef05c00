---
# Upgrades the pod network to the release pinned by this collection, and applies changed settings. All nodes get the images and
# plugins first, and then the manifest is applied. The pod network's own pods are replaced one node at a time, and other pods keep
# their connectivity. The API and a small workload are probed throughout, and the rollout stops if they do not respond. A switch
# of flannel between vxlan and wireguard happens on all nodes at once instead, and briefly interrupts pod traffic between nodes.
# Changes: The pod network.
#   --check                             Print the plan and validate the manifest
#   -e kube_cni_client_seconds=SECONDS  Longest acceptable client wait, from 2 to 3600 (10)
#   -e kube_cni_client_rate=N           Probe requests of each kind per second, from 1 to 10 (4)
#   -e kube_verify_image=IMAGE          Probe pod image, for registries that lack the Kubernetes test images (agnhost)
# It also accepts the options of verify.
# `make docs` generates this comment from upgrade_cni.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: upgrade_cni

- name: Plan | Check every node
  hosts: "{{ ['kube_control_plane', 'kube_node'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_preflight_api_urls: "{{ __cluster.api_urls }}"
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Plan | Inspect the hosts
      ansible.builtin.import_tasks: tasks/inspect/required_hosts.yml
      vars:
        inspect_operation: pod_network

    - name: Plan | Stop if the cluster uses an unmanaged pod network
      ansible.builtin.assert:
        that: kube_cni != 'none'
        fail_msg: "kube_cni is none, so there is nothing to upgrade. Next: Upgrade the pod network with the tool that installed it"
        quiet: true

    - name: Plan | Stop if the inventory's networks differ from the cluster's
      quorum.kubeadm.step:
        name: settings_check
        args:
          playbook: upgrade_cni

    - name: Plan | Plan the upgrade of the pod network
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: plan
        rolespec_validate: false
      vars: &cni
        kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
        kube_cni_api_urls: "{{ __cluster.api_urls }}"
        kube_cni_nodes: "{{ __cluster.nodes | length }}"
      run_once: true

    - name: Plan | Check the rollout
      ansible.builtin.import_tasks: tasks/pod_network/checks.yml
      vars:
        kube_cni_workload_image: &image "{{ lookup('quorum.kubeadm.option', 'kube_verify_image', default=__kube_cni_plan.probe_image) }}"
      when: __kube_cni_plan.plan.switches_to is falsy

    - name: Plan | Check the switch of flannel's backend
      ansible.builtin.include_tasks: tasks/pod_network/backend_checks.yml
      when: __kube_cni_plan.plan.switches_to is truthy

- name: Software | Install the CNI plugins and images on every node
  hosts: "{{ ['kube_control_plane', 'kube_node'] | select('in', groups) | list }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
  tasks:
    - name: Software | Install the plugins and images
      ansible.builtin.import_tasks: tasks/pod_network/software.yml

- name: Pod network | Roll out the upgrade one node at a time
  hosts: "{{ ['kube_control_plane', 'kube_node'] | select('in', groups) | list }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    <<: *cni
    kube_cni_upgrades: true
    kube_cni_workload_image: *image
  tasks:
    - name: Pod network | Apply the manifest while probing clients
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: watched
        rolespec_validate: false
      when: __kube_cni_plan.plan.switches_to is falsy
      run_once: true

# No client is probed: the interruption is expected, and a rollback must work while the pod network is down.
- name: Backend | Switch flannel's backend on all nodes
  hosts: "{{ groups['kube_backend_switch'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: *cni
  tasks:
    - name: Backend | Record the switch
      quorum.kubeadm.flannel_host:
        state: started
        backend: &backend "{{ __kube_cni_plan.plan.switches_to }}"

    - name: Backend | Open the new backend's port
      ansible.builtin.include_role: &firewall
        name: quorum.kubeadm.kube_host
        tasks_from: firewall
        rolespec_validate: false
      vars:
        kube_host_firewall_openings: "{{ __inputs.firewall.during }}"
      when: __inputs.firewall is truthy

    - name: Backend | Apply the manifest
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        rolespec_validate: false
      run_once: true

    - name: Backend | Restart flannel
      quorum.kubeadm.flannel_restart:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        state: restarted
        backend: *backend
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Backend | Give the running pods the new MTU
      quorum.kubeadm.flannel_host:
        state: adjusted
        backend: *backend

    - name: Backend | Remove the previous backend's devices
      quorum.kubeadm.flannel_host:
        state: finished
        backend: *backend

    - name: Backend | Close the previous backend's port
      ansible.builtin.include_role: *firewall
      vars:
        kube_host_firewall_openings: "{{ __inputs.firewall.after }}"
      when: __inputs.firewall is truthy

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true
