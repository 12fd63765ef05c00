---
# Replaces a machine of any kind, running or dead. The new machine is prepared while the old one is still in service.
# Changes: The same as add_nodes and remove_node, in whichever order is safer.
#   --check                               Print all findings and the plan
#   -e nodes=cp1                          The machine to replace (required)
#   -e replacement=cp4                    The new machine, if it has a different name
#   -e replace_anew=true                  Rebuild a machine that is still in service
#   -e remove_confirm_local_volumes=true  Continue even if node-local PersistentVolumes or the last copies in Ceph are left behind
#   -e drain_policy=POLICY                What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS              Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS         Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete             What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS         How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph         Ignore the gates of these add-ons, separated by commas
# It also accepts the options of site and verify. If the new machine has a different name, remove the old one from the inventory
# afterwards.
# `make docs` generates this comment from replace_node.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: replace_node
    addresses_leaving: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}"

- name: Plan | Check the old machine, the new one and the cluster
  hosts: >-
    {{ groups | quorum.kubeadm.removal_scope(lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node'),
         lookup('quorum.kubeadm.option', 'replacement') or lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node'))
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  vars:
    removal_names: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}"
    removal_replacement: "{{ lookup('quorum.kubeadm.option', 'replacement') or lookup('quorum.kubeadm.option', 'nodes') }}"
  tasks:
    - name: Plan | Plan the run and group the hosts
      ansible.builtin.import_tasks: tasks/removal/plan.yml

- name: Check the local proxies
  ansible.builtin.import_playbook: phases/removal_proxies.yml

- name: Check the join before the old machine is removed
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    # This comes from the options, because the layout is also derived on hosts that the plan has not run on.
    removal_nodes: &retired >-
      {{ '' if lookup('quorum.kubeadm.option', 'replacement') in ['', none, lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node')]
         else lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}
    site_hosts: "{{ groups['kube_replace_check'] | default([]) }}"
    site_new: &new ["{{ __removal.plan.joined }}"]
    site_due: &due "{{ __removal.schedule.due }}"
    site_checks_only: true
    site_addons: false
    site_removed_first: "{{ __removal.schedule.removed_before_join }}"
    kube_preflight_replaced: "{{ __removal.schedule.removed_before_prepare }}"

# A missing bundle or an unreachable mirror must stop the run before the machine is wiped.
- name: Software | Copy the software before the machine is reset
  hosts: "{{ groups['kube_replace_fetch'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    __kube_bundle_kept: "{{ __kube_preflight_plan.plan.versions.kept | default({}) }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Software | Copy the software
      ansible.builtin.import_tasks: tasks/software/fetch.yml

    - name: Software | Check that the bundle has the cluster's images
      ansible.builtin.import_tasks: tasks/site/check_bundle.yml

- name: Monitoring | Silence the alerts of a machine that is removed first
  hosts: "{{ groups['kube_removal_first_through'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Monitoring | Silence the alerts
      ansible.builtin.import_tasks: tasks/removal/silence.yml

# The plan chooses one of three turns for the removal. The first is for a machine that is rebuilt in place, or for an
# external etcd member whose name the new one needs.
- name: Remove the old machine first
  ansible.builtin.import_playbook: phases/removal.yml
  vars:
    removal_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}"
    removal_turn: first

- name: Prepare the new machine
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    removal_nodes: *retired
    site_hosts: "{{ groups['kube_replace_hosts'] | default([]) }}"
    site_new: *new
    site_due: *due
    site_images_early: true
    site_addons: false
    site_removed_first: "{{ __removal.schedule.removed_before_join }}"

- name: Monitoring | Silence the alerts of both machines
  hosts: "{{ groups['kube_replace_silence'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Monitoring | Silence the alerts
      ansible.builtin.import_tasks: tasks/removal/silence.yml

- name: Remove the old machine once the new one is prepared
  ansible.builtin.import_playbook: phases/removal.yml
  vars:
    removal_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}"
    removal_turn: middle

# removal.yml leaves the old machine out of the layout, but one that keeps its name belongs in it.
- name: Derive the layout after the replacement
  ansible.builtin.import_playbook: phases/layout.yml
  vars:
    removal_nodes: *retired

- name: Join the new machine
  ansible.builtin.import_playbook: site.yml
  vars:
    __imported: true
    site_hosts: "{{ groups['kube_replace_hosts'] | default([]) }}"
    site_prepared: true
    site_addons: false
    # verify runs at the end instead.
    verify_scope: []
    verify_hosts: []

- name: Remove the old machine once the new one has joined
  ansible.builtin.import_playbook: phases/removal.yml
  vars:
    removal_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='replace_node') }}"
    removal_turn: last

- name: Derive the layout after the replacement
  ansible.builtin.import_playbook: phases/layout.yml
  vars:
    removal_nodes: *retired

- name: Update the packet filters
  ansible.builtin.import_playbook: phases/removal_filters.yml
  vars:
    removal_nodes: *retired

- name: Kubeconfig | Follow the control plane nodes
  hosts: "{{ [] if ansible_check_mode else (groups['kube_removal_proxy_nodes'] | default([]))[:1] }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Kubeconfig | Update the contexts
      ansible.builtin.import_tasks: tasks/cluster/update_contexts.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_due: *due
    verify_absent: "{{ __removal.schedule.retired }}"
    verify_scope: "{{ groups['kube_removal_report'] | default([]) }}"
    verify_hosts: "{{ groups['kube_removal_look'] | default([]) }}"
    verify_balancers: "{{ groups['kube_replace_balancers'] | default([]) }}"

- name: Monitoring | Expire the silences
  hosts: "{{ groups['kube_removal_silences'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Monitoring | Expire the silences
      ansible.builtin.import_tasks: tasks/service/silence_end.yml

- name: Proxies | Report the nodes that keep the previous control plane nodes
  hosts: "{{ [] if ansible_check_mode else groups['kube_removal_proxy_nodes'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Proxies | Report them
      quorum.kubeadm.step:
        name: proxy_report
        args:
          missed: "{{ __removal_proxies.plan.missed }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e node=cp1  Old name of nodes (required)
