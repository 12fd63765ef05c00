---
# Plans upgrade, rolling_restart or upgrade_containerd, and registers the result as __plan. Changes nothing.
#   roll_operation   upgrade, restart or containerd
#   roll_any_addon   optional: whether add-ons that do not support the target version are accepted
- name: roll | plan | Take the run lock
  ansible.builtin.import_tasks: ../cluster/take_run_lock.yml

- name: roll | plan | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false

- name: roll | plan | Inspect the cluster
  ansible.builtin.import_tasks: ../inspect.yml
  vars:
    inspect_versions: true
    kube_preflight_upgrade: true

- name: roll | plan | Plan the run
  quorum.kubeadm.step:
    name: node_operation_plan
    args:
      operation: "{{ roll_operation }}"
      version: "{{ kube_version | quorum.kubeadm.as_version }}"
      chosen: "{{ __kube_chosen_versions }}"
      # hostvars excludes the role's default, which the plan derives from kube_version.
      etcd_tag: "{{ hostvars[inventory_hostname].kube_control_plane_etcd_image_tag | default('') }}"
      image_repository: "{{ kube_image_repository }}"
      ignored_checks: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
      allow_deprecated: "{{ lookup('quorum.kubeadm.option', 'upgrade_allow_deprecated_apis') }}"
      allow_unsupported_addons: "{{ roll_any_addon | default(omit) }}"
      stable_seconds: "{{ kubelet_stable_seconds | default(omit) }}"
      worker_stable_seconds: "{{ lookup('quorum.kubeadm.option', 'upgrade_worker_stable_seconds') }}"
  register: __plan
  run_once: true

- name: roll | plan | Find the manual changes that this run discards
  ansible.builtin.import_tasks: ../diff/manual_changes.yml
  vars:
    manual_operation: "{{ roll_operation }}"
    manual_nodes: "{{ __plan.plan.todo }}"
  when: roll_operation in ['upgrade', 'restart']

- name: roll | plan | Check the settings of the nodes
  ansible.builtin.import_tasks: ../cluster/check_stages.yml
  vars:
    later_stages:
      node_settings: "{{ __plan.plan.todo }}"

- name: roll | plan | Check that no admission policy denies kubeadm's updates
  quorum.kubeadm.kube_apply:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    objects: "{{ __plan.plan.updates }}"
  check_mode: true
  changed_when: false # a dry run
  when: __plan.plan.runs_kubeadm and __plan.plan.updates is truthy
  delegate_to: "{{ kube_api_via }}"
  run_once: true
