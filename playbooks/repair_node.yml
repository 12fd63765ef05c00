---
# Diagnoses the machines as verify does, prints a plan, and repairs one machine at a time. It drains nothing, and works while the
# API or other machines are down.
# Changes: Starts stopped services, restarts a hung containerd, kubelet or kube-proxy, turns forwarding back on, releases leaked
# pod addresses, and writes a broken manifest of the scheduler or controller manager again. If a node's local proxy has missed a
# change of the control plane nodes, it updates the proxy. It deletes a kubelet's damaged checkpoint or serving certificate. On a
# full disk, it deletes rotated container logs and old journal files, if that frees enough space.
#   --check                      Print what was found, and its repair
#   -e nodes=w1,w2               Repair only these machines, separated by commas (all)
#   -e repair_files=PATHS        Instead, undo manual changes to these files, separated by commas, and restart what reads them
#   -e repair_source=HOST        Copy the files from this machine
#   -e serving_deny_others=true  Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from repair_node.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: repair_node

- name: Plan
  ansible.builtin.import_playbook: phases/plan.yml
  vars:
    plan_step: repair_plan
    plan_arguments:
      files: "{{ lookup('quorum.kubeadm.option', 'repair_files', default=omit) }}"
      source: "{{ lookup('quorum.kubeadm.option', 'repair_source', default=omit) }}"
    plan_facts: repair/facts
    inspect_balancers: false
    inspect_drains: false

- name: Repair
  ansible.builtin.import_playbook: phases/roll.yml
  vars:
    roll_phase: Repair
    roll_change: repair/machine
    service_stops: "{{ __inputs.stops }}"

- name: Approve the kubelets' serving certificates
  ansible.builtin.import_playbook: phases/approve_serving.yml
  vars:
    serving_hosts: "{{ groups['kube_repair_verified'] | default([]) }}"
    serving_restarted: "{{ groups['kube_roll'] | default([]) }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_repair_verified'] is undefined }}"
    verify_scope: "{{ groups['kube_repair_verified'] | default([]) }}"
    verify_running_version: true
    # They could land on a node that is still waiting for its repair.
    verify_probe_pods: false
