---
# Upgrades a running cluster to another Kubernetes version, one node at a time, while it stays in service. If a step is unsafe or
# fails, the run stops, and the same command resumes from there.
# Changes: The versions of Kubernetes, stacked etcd, CoreDNS and kube-proxy.
#   --check                                   Print all findings and the plan
#   -e kube_version=VERSION                   Target Kubernetes version (from the inventory)
#   -e nodes=cp1,w1                           Upgrade only these nodes, separated by commas (all)
#   -e roll_until=HOST                        Stop after this node, and leave the rest unchanged
#   -e roll_batch=N                           Number or percentage of workers to take out of service at a time (1)
#   -e upgrade_stage_batch=N                  Number or percentage of workers that download the new software in parallel (10)
#   -e allow_downtime=true                    Accept API downtime on a cluster with one control plane node, or two with stacked etcd
#   -e upgrade_allow_unsupported_addons=true  Continue even if an installed add-on does not support the target version
#   -e roll_pools=ingress,general             Inventory groups to process in this order, separated by commas
#   -e roll_only=ingress                      Change only the machines in these inventory groups, separated by commas (all)
#   -e roll_batches=MAPPING                   Batch size of each inventory group, as a mapping
#   -e roll_before_tasks=FILE                 Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_drained_tasks=FILE                Task files to run on each machine while it is out of service, separated by commas
#   -e roll_after_tasks=FILE                  Task files to run on each machine after it has returned to service, separated by commas
#   -e drain_policy=POLICY                    What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS                  Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS             Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete                 What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS             How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph             Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS             How long a node's DaemonSet pods may take to become Ready again (600)
#   -e upgrade_worker_stable_seconds=SECONDS  How long a worker must stay healthy before the next one starts (5)
#   -e upgrade_allow_deprecated_apis=true     Continue even if clients still use APIs that the target version removes
#   -e upgrade_record_directory=DIR           Directory on the Ansible host for the record of the run (.upgrades next to the inventory)
#   -e upgrade_availability_file=FILE         JSON output of an availability prober, to include in the record
#   -e serving_deny_others=true               Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from upgrade.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: upgrade
    version_required_by: upgrade
    version_required_on: "{{ ['kube_control_plane', 'kube_node', 'kube_lb'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"

- name: Plan
  ansible.builtin.import_playbook: phases/plan_nodes.yml
  vars:
    roll_operation: upgrade
    roll_any_addon: "{{ lookup('quorum.kubeadm.option', 'upgrade_allow_unsupported_addons') }}"

# One control plane at a time, because importing images is heavy on disk and CPU.
- name: Software | Copy the release to the control plane nodes
  hosts: "{{ groups['kube_upgrade_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Software | Copy the software
      ansible.builtin.import_tasks: tasks/upgrade/stage.yml

    - name: Software | Check the version of etcd
      ansible.builtin.import_tasks: tasks/software/check_etcd.yml
      vars:
        software_etcd: "{{ '' if 'kube_control_plane_etcd_image_tag' in hostvars[inventory_hostname] else __plan.plan.etcd_target }}"

- name: Software | Copy the release to the workers
  hosts: "{{ groups['kube_upgrade_worker'] | default([]) }}"
  gather_facts: false
  serial: "{{ lookup('quorum.kubeadm.option', 'upgrade_stage_batch') }}"
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
  tasks:
    - name: Software | Copy the software
      ansible.builtin.import_tasks: tasks/upgrade/stage.yml

- name: Snapshot | Take an etcd snapshot before the first change
  hosts: "{{ groups['kube_upgrade_snapshot'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Snapshot | Take and verify the snapshot
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: snapshot
        rolespec_validate: false

    - name: Snapshot | Record the snapshot
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: step
          # An external etcd machine was not in the play that started the record.
          path: "{{ hostvars[groups['kube_upgrade_nodes'][0]].__upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          step: snapshot
          summary: "{{ inventory_hostname }}:{{ __etcd_snapshot.path }}, revision {{ __etcd_snapshot.revision }}"

- name: Nodes | Upgrade the nodes one at a time
  ansible.builtin.import_playbook: phases/roll_nodes.yml
  vars:
    roll_change: "upgrade/{{ __inputs.role }}"

- name: Add-ons | Upgrade CoreDNS and kube-proxy
  hosts: "{{ groups['kube_upgrade_addons'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add-ons | Apply the new versions
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: addons
        rolespec_validate: false
      vars:
        kube_control_plane_coredns_patch: "{{ __plan.plan.coredns_patch }}"

    - name: Add-ons | Wait for the rollout
      quorum.kubeadm.cluster_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        addons: true
      register: __upgrade_addons
      delegate_to: "{{ kube_api_via }}"
      until: __upgrade_addons.cluster | quorum.kubeadm.pending_addons(__plan.plan.addons, kube_version | quorum.kubeadm.as_version) is falsy
      retries: "{{ 60 * kube_timeout_factor | default(1) | int }}"
      delay: 2

- name: Approve the kubelets' serving certificates
  ansible.builtin.import_playbook: phases/approve_serving.yml
  vars:
    serving_hosts: "{{ groups['kube_upgrade_nodes'] | default([]) }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  when: __plan.plan.later | default([]) is falsy
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"

- name: End | Read the running versions, if the run stops before verify
  hosts: "{{ groups['kube_upgrade_nodes'] | default([]) if __later else [] }}"
  gather_facts: false
  vars:
    __later: "{{ hostvars[groups['kube_control_plane'][0]].__plan.plan.later | default([]) is truthy }}"
  tasks:
    - name: End | Read the running versions
      quorum.kubeadm.node_info:
      register: __kube_verify_node

# This includes the nodes that earlier runs upgraded.
- name: End | Unpin the old version's images and complete the record
  hosts: "{{ groups['kube_upgrade_nodes'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: End | Unpin the old images
      quorum.kubeadm.image_pins:
        unpinned: "{{ __plan.plan.old_images[__inputs.role] }}"
      when: __plan.plan.later is falsy

    - name: End | Complete the record
      ansible.builtin.import_tasks: tasks/roll/end.yml

# Deprecated names that still work. `make docs` generates this comment too.
#   -e upgrade_until=HOST                  Old name of roll_until
#   -e upgrade_batch=N                     Old name of roll_batch (1)
#   -e upgrade_allow_downtime=true         Old name of allow_downtime
#   -e upgrade_drain_policy=POLICY         Old name of drain_policy (fail)
#   -e upgrade_drain_seconds=SECONDS       Old name of drain_seconds (300)
#   -e upgrade_drain_wait_seconds=SECONDS  Old name of drain_wait_seconds (3600)
#   -e upgrade_drain_unmanaged=delete      Old name of drain_unmanaged (fail)
