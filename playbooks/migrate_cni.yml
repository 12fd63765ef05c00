---
# Migrates a running cluster from flannel to Cilium, node by node, following the upstream Cilium procedure: both networks run at
# once, and pods can reach each other throughout. Set the target in the inventory with kube_cni, kube_proxy and
# kube_cni_cilium_pod_cidr. Until the last node has migrated, you can roll back by setting kube_cni to flannel.
# Changes: The pod network. Each node is drained and its pods get new addresses. No machine reboots.
#   --check                             Print all findings and the plan
#   -e roll_until=HOST                  Stop after this node, and leave the rest unchanged (all)
#   -e roll_batch=N                     Number or percentage of nodes to migrate at a time (1)
#   -e roll_pools=ingress,general       Inventory groups to process in this order, separated by commas
#   -e roll_only=ingress                Change only the machines in these inventory groups, separated by commas (all)
#   -e roll_batches=MAPPING             Batch size of each inventory group, as a mapping
#   -e roll_before_tasks=FILE           Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_after_tasks=FILE            Task files to run on each machine after it has returned to service, separated by commas
#   -e drain_policy=POLICY              What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS            Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS       Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete           What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS       How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph       Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS       How long a node's DaemonSet pods may take to become Ready again (600)
#   -e kube_cni_client_seconds=SECONDS  Longest acceptable client wait, from 2 to 3600 (10)
#   -e kube_cni_client_rate=N           Probe requests of each kind per second, from 1 to 10 (4)
#   -e kube_verify_image=IMAGE          Probe pod image, for registries that lack the Kubernetes test images (agnhost)
# It also accepts the options of verify. If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from migrate_cni.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: migrate_cni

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

    - name: Plan | Load the pod network settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: inputs
        rolespec_validate: false

    - name: Plan | Inspect the hosts
      ansible.builtin.import_tasks: tasks/inspect/required_hosts.yml
      vars:
        inspect_operation: pod_network

    - name: Plan | Read which pod network each node uses
      quorum.kubeadm.pod_network_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        nodes: true
        pool: "{{ kube_cni_cilium_pod_cidr }}"
      register: __migration_running
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Plan | Check the pools and task files
      ansible.builtin.import_tasks: tasks/roll/options.yml
      vars:
        roll_default_batch: "{{ lookup('quorum.kubeadm.option', 'roll_batch') }}"

    - name: Plan | Check which pods can be evicted
      ansible.builtin.import_tasks: tasks/inspect/drains.yml
      vars:
        inspect_drained: "{{ __migration_running.network.nodes | list | intersect(__cluster.nodes) }}"

    - name: Plan | Check the installed add-ons
      ansible.builtin.import_tasks: tasks/addons/check_gates.yml

    - name: Plan | Plan the migration
      quorum.kubeadm.step:
        name: pod_network_plan
        args:
          operation: migrate
          running: "{{ __migration_running.network }}"
          variables: "{{ __kube_cni_variables }}"
          control_planes: "{{ __cluster.control_planes }}"
          workers: "{{ __cluster.workers }}"
          others: "{{ __cluster.addresses | combine({'kube_pod_cidr': kube_pod_cidr, 'kube_service_cidr': kube_service_cidr}) }}"
          last: "{{ lookup('quorum.kubeadm.option', 'roll_until', default=omit) }}"
          drains: "{{ __inspected_drains.blocked | default([]) }}"
          policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
          image_repository: "{{ kube_image_repository }}"
      register: __migration
      run_once: true

    - name: Plan | Stop if the inventory's settings differ from the cluster's
      quorum.kubeadm.step:
        name: settings_check
        args:
          playbook: migrate_cni

    - name: Plan | Check the rollout
      ansible.builtin.import_tasks: tasks/pod_network/checks.yml
      vars:
        kube_cni_workload_image: &image "{{ lookup('quorum.kubeadm.option', 'kube_verify_image', default=__migration.probe_image) }}"
        kube_cni_is_second: true
        cni_checks_manifest: "{{ __migration.plan.target == 'cilium' }}"
      when: __migration.plan.has_work

    - name: Plan | Group the nodes by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __migration.members }}"

- name: Software | Install the CNI plugins and images on every node
  hosts: "{{ groups['kube_migration_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
  tasks:
    - name: Software | Install the plugins and images
      ansible.builtin.import_tasks: tasks/pod_network/software.yml

- name: Cilium | Start Cilium alongside flannel
  hosts: "{{ groups['kube_migration_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: &migration
    kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
    kube_cni_upgrades: true
    kube_cni_workload_image: *image
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cilium | Start the agents on all nodes
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: watched
        rolespec_validate: false
      vars:
        kube_cni_is_second: true
      when: __migration.plan.prepares
      run_once: true

    - name: Cilium | Enable Cilium on labeled nodes
      quorum.kubeadm.kube_apply:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        objects: ["{{ __migration.plan.node_config }}"]
      register: __migration_config
      # The Cilium operator creates the CRD when it starts.
      until: __migration_config is succeeded
      retries: "{{ 12 * kube_timeout_factor | default(1) | int }}"
      delay: 5
      when: __migration.plan.prepares
      delegate_to: "{{ kube_api_via }}"
      run_once: true

- name: Nodes | Complete the user's tasks of an interrupted run
  hosts: "{{ groups['kube_roll_resume'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Nodes | Run the user's tasks after the change
      ansible.builtin.include_tasks: tasks/service/after_tasks.yml

- name: Nodes | Move each node to the new pod network
  hosts: "{{ groups['kube_migration_nodes'] | default([]) }}"
  gather_facts: false
  serial: "{{ hostvars[groups['kube_migration_nodes'][0] | default('localhost')].__migration.plan.serial | default(1) }}"
  any_errors_fatal: true
  vars: *migration
  tasks:
    - name: Nodes | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: inputs
        rolespec_validate: false

    - name: Nodes | Move the node
      ansible.builtin.include_tasks: tasks/pod_network/migrate_node.yml

- name: Pod network | Complete the migration
  hosts: "{{ groups['kube_migration_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: *migration
  tasks:
    - name: Pod network | Make Cilium the primary pod network
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: watched
        rolespec_validate: false
      when: __migration.plan.finishes and __migration.plan.target == 'cilium'
      run_once: true

    - name: Pod network | Remove the previous pod network
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: remove
        rolespec_validate: false
      vars:
        kube_cni_removed: "{{ __migration.plan.removed }}"
      when: __migration.plan.finishes
      run_once: true

    - name: Pod network | Remove the previous CNI configuration
      quorum.kubeadm.host_config:
        absent: "{{ __migration.plan.leftovers }}"
      when: __migration.plan.finishes

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e migrate_until=HOST                  Old name of roll_until (all)
#   -e migrate_batch=N                     Old name of roll_batch (1)
#   -e upgrade_drain_policy=POLICY         Old name of drain_policy (fail)
#   -e upgrade_drain_seconds=SECONDS       Old name of drain_seconds (300)
#   -e upgrade_drain_wait_seconds=SECONDS  Old name of drain_wait_seconds (3600)
#   -e upgrade_drain_unmanaged=delete      Old name of drain_unmanaged (fail)
