---
# A server-side dry run of what site applies later. It shows whether an admission policy would deny an object.
- name: site | dry_run | Apply without storing
  check_mode: true
  run_once: true
  any_errors_fatal: true
  vars:
    # The controller may not have a valid kubeconfig yet.
    kube_api_via: "{{ __kube_preflight_plan.plan.seed }}"
  block:
    - name: site | dry_run | Check the pod network
      ansible.builtin.import_tasks: ../pod_network/dry_run.yml

    # With --check the plan is printed here, because the run stops early if a machine is fresh. A real run prints it later.
    - name: site | dry_run | Check the add-ons
      ansible.builtin.import_tasks: ../addons/apply.yml
      diff: "{{ ansible_check_mode and ansible_diff_mode }}"
      vars:
        addons_quiet: "{{ not ansible_check_mode }}"
        addons_kubeconfig: >-
          {{ lookup('quorum.kubeadm.api_kubeconfig', kube_kubeconfig) if kube_api_reached_from == 'localhost' else '' }}
      when: site_addons | default(true) and kube_addons | quorum.kubeadm.as_list is truthy
