---
# Turns fresh machines into a cluster and joins machines that are new in the inventory. Applies labels, taints and add-ons, then
# runs verify.
# Changes: Only what is missing, and the add-ons in kube_addons, which it updates and prunes. It never upgrades, removes or resets
# a node, and never restarts one that is in service.
#   --check                        Print all findings and the plan. If machines are new, the run ends there. Otherwise it also shows what would change
#   -e roll_batch=N                Number or percentage of workers that join in parallel (100)
#   -e addon_wait_seconds=SECONDS  How long to wait for an add-on that makes no progress (600)
#   -e serving_deny_others=true    Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from site.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: site

# The plan validates the arguments of all roles on all hosts before anything changes, so the roles do not repeat that.
- name: Plan and prepare
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    __imported: true

- name: Set up etcd
  ansible.builtin.import_playbook: phases/site_etcd.yml

- name: Start the first control plane node
  ansible.builtin.import_playbook: phases/site_first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: phases/site_join.yml

- name: Configure the cluster
  ansible.builtin.import_playbook: phases/site_configure.yml

- name: Report outdated proxies
  ansible.builtin.import_playbook: phases/site_proxy_report.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    # With new machines, --check ends after the plan. Hosts with pending changes cannot match the inventory yet.
    verify_skipped: "{{ ansible_check_mode and ('kube_site_present' not in groups or 'kube_site_changed' in groups) }}"
    # The plan has read the facts of all hosts, and this run has just configured the load balancers.
    verify_hosts: "{{ groups['kube_site_changed'] | default([]) }}"
    verify_balancers: []
    verify_addons_changed: >-
      {{ hostvars[groups['kube_site_addons'][0]].__addons.changed_addons | default([])
         if 'kube_site_addons' in groups and not ansible_check_mode else [] }}
    verify_probe_pods: "{{ __kube_preflight_plan.plan.joined is truthy }}"
    verify_joined: "{{ __kube_preflight_plan.plan.joined }}"

- name: Monitoring
  ansible.builtin.import_playbook: monitoring.yml
  vars:
    __imported: true
    monitoring_hosts: "{{ groups['kube_site_monitored'] | default([]) }}"

- name: Report pending restarts and how to reach the cluster
  ansible.builtin.import_playbook: phases/site_report.yml

# Deprecated names that still work. `make docs` generates this comment too.
#   -e kube_worker_batch=N  Old name of roll_batch (100)
