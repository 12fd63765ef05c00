---
- name: site | check_ports | Probe the ports
  ansible.builtin.import_tasks: ../cluster/probe_ports.yml
  vars:
    ports_probes: "{{ __kube_preflight_plan.plan.probes }}"

- name: site | check_ports | Report filtered ports
  quorum.kubeadm.step:
    name: port_check
  run_once: true
