---
# Internal: plan.yml with the variables that upgrade, rolling_restart and upgrade_containerd share.
#   roll_operation   upgrade, restart or containerd
#   roll_any_addon   optional: whether add-ons that do not support the target version are accepted

- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    plan_groups: [kube_control_plane, kube_node, kube_lb]
    plan_facts: roll/settings
    plan_checks: roll/checks
    inspect_versions: true
    plan_step: node_operation_plan
    plan_arguments:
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
