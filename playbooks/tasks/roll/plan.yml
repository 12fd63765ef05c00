---
# Reads the state of all nodes, checks it, and plans their order. Changes nothing. Afterwards, each node has its inputs in __roll.
#   roll_operation   upgrade, restart or containerd
#   roll_any_addon   optional: whether add-ons that do not support the target version are accepted
- name: roll | plan | Take the run lock
  ansible.builtin.import_tasks: ../cluster/take_run_lock.yml

- name: roll | plan | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false

- name: roll | plan | Read the host's facts
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    rolespec_validate: false

- name: roll | plan | Check that this collection manages the hosts
  ansible.builtin.import_tasks: ../cluster/check_origin.yml
  vars:
    origin_operation: roll

- name: roll | plan | Read the state of HAProxy
  quorum.kubeadm.lb_backend:
    state: queried
  register: __kube_lb_seen
  when: inventory_hostname in __cluster.load_balancers
  ignore_unreachable: true
  failed_when: false # the plan reports this with everything else

- name: roll | plan | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    upgrade: true
  register: __upgrade_cluster
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: roll | plan | Select the hosts to check and to restart
  quorum.kubeadm.step:
    name: roll_scope
    args:
      cluster: "{{ __cluster.layout }}"
      operation: "{{ roll_operation }}"
      version: "{{ kube_version }}"
      containerd: "{{ kube_bundle_containerd_version | default(omit) }}"
      nodes: "{{ __upgrade_cluster.cluster.nodes }}"
      restart_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', default=omit) }}"
      restart_pods: "{{ lookup('quorum.kubeadm.option', 'restart_pods', default=omit) }}"
  register: __roll_scope
  run_once: true

- name: roll | plan | Read the state of etcd
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
  register: __upgrade_etcd
  delegate_to: "{{ __roll_scope.etcd_host }}"
  run_once: true
  # A healthy member can miss a single timeout, so the query is retried.
  until: __upgrade_etcd.etcd.members | default([]) | rejectattr('healthy') | length == 0
  retries: 3
  delay: 2
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports this with everything else

- name: roll | plan | Check the pools and task files
  ansible.builtin.import_tasks: options.yml
  vars:
    roll_default_batch: "{{ lookup('quorum.kubeadm.option', 'roll_batch') }}"

- name: roll | plan | Check which pods can be evicted
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    state: checked
    nodes: "{{ __roll_scope.nodes }}"
    policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
    drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
    drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
    unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
    variable_prefix: drain_
  register: __upgrade_drains
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: roll | plan | Check the installed add-ons
  ansible.builtin.import_tasks: ../addons/check_gates.yml

- name: roll | plan | Plan the run
  quorum.kubeadm.step:
    name: upgrade_plan
    args:
      version: "{{ kube_version }}"
      control_planes: "{{ __cluster.control_planes }}"
      workers: "{{ __cluster.workers }}"
      balancers: "{{ __cluster.load_balancers }}"
      addresses: "{{ __cluster.control_plane_urls }}"
      cluster: "{{ __upgrade_cluster }}"
      etcd: "{{ __upgrade_etcd }}"
      drains: "{{ __upgrade_drains.blocked }}"
      external_etcd: "{{ __cluster.external_etcd }}"
      etcd_hosts: "{{ __cluster.etcd_hosts }}"
      image_repository: "{{ kube_image_repository }}"
      ignored_checks: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
      # hostvars excludes the role's default, which the plan derives from kube_version.
      etcd_tag: "{{ hostvars[inventory_hostname].kube_control_plane_etcd_image_tag | default('') }}"
      policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
      last: "{{ lookup('quorum.kubeadm.option', 'roll_until', default=omit) }}"
      allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
      allow_deprecated: "{{ lookup('quorum.kubeadm.option', 'upgrade_allow_deprecated_apis') }}"
      addons: "{{ __addon_gates }}"
      allow_unsupported_addons: "{{ roll_any_addon | default(omit) }}"
      settings_only: "{{ __roll_scope.settings_only }}"
      runtime_only: "{{ not __roll_scope.runs_kubeadm }}"
      containerd: "{{ kube_bundle_containerd_version | default(omit) }}"
      restart: "{{ __roll_scope.restart }}"
  register: __upgrade
  run_once: true

- name: roll | plan | Find the manual changes that this run discards
  ansible.builtin.include_tasks: ../diff/manual_changes.yml
  vars:
    manual_operation: "{{ roll_operation }}"
    manual_nodes: "{{ __upgrade.plan.todo }}"
  when: roll_operation in ['upgrade', 'restart']

- name: roll | plan | Check the settings of the nodes
  ansible.builtin.import_tasks: ../cluster/check_stages.yml
  vars:
    later_stages:
      node_settings: "{{ __upgrade.plan.todo }}"

- name: roll | plan | Check that no admission policy denies kubeadm's updates
  quorum.kubeadm.kube_apply:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    objects: "{{ __upgrade.plan.updates }}"
  check_mode: true
  changed_when: false # a dry run
  when: __roll_scope.runs_kubeadm and __upgrade.plan.updates is truthy
  delegate_to: "{{ kube_api_via }}"
  run_once: true

# An upgrade cannot run this check, because the new kubeadm is not installed yet.
- name: roll | plan | Check that kubeadm accepts the configuration
  quorum.kubeadm.static_pods:
    config: "{{ __kube_control_plane_init_documents }}"
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
  check_mode: true
  changed_when: false # a dry run
  when: roll_operation == 'restart' and inventory_hostname in __upgrade.plan.control_planes
  any_errors_fatal: true

# An upgrade cannot run this check either, because the old kubelet does not know the new feature gates.
- name: roll | plan | Check that the kubelets accept their settings
  ansible.builtin.import_tasks: ../kubelet/drop_ins.yml
  check_mode: true
  when: roll_operation == 'restart' and inventory_hostname in __upgrade.plan.todo
  any_errors_fatal: true

- name: roll | plan | Start the record
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: started
      path: >-
        {{ lookup('quorum.kubeadm.option', 'upgrade_record_directory', default=lookup('quorum.kubeadm.record_directory', '.upgrades', kube_cluster_name)) }}/{{
           now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ kube_version }}
      cluster: "{{ kube_cluster_name }}"
      plan: "{{ __upgrade.plan }}"
      findings: "{{ __upgrade.findings }}"
  register: __upgrade_record
  when: __upgrade.members is truthy
  run_once: true

- name: roll | plan | Give each host its groups and inputs
  ansible.builtin.add_host:
    name: "{{ __member.name }}"
    groups: "{{ __member.groups }}"
    __roll: "{{ __member.inputs }}"
    # An external etcd machine is not in this play, but records its snapshot.
    __upgrade_record:
      path: "{{ __upgrade_record.path | default('') }}"
  loop: "{{ __upgrade.members }}"
  loop_control:
    loop_var: __member
    label: "{{ __member.name }}"
  changed_when: false # changes only the in-memory inventory
  run_once: true
