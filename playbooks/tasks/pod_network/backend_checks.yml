---
# Checks that every node can use flannel's new backend, and groups the nodes for the switch. Changes nothing.
- name: pod_network | backend_checks | Run the checks of site
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    tasks_from: plan
    rolespec_validate: false
  vars:
    kube_preflight_groups: "{{ __cluster.members }}"
    __kube_preflight_report_only: true
    __kube_preflight_switches_backend: true
  run_once: true

- name: pod_network | backend_checks | Check the kernels and the hosts' firewalls
  quorum.kubeadm.step:
    name: backend_check
    args:
      preflight: "{{ __kube_preflight_plan }}"
  register: __plan
  run_once: true

- name: pod_network | backend_checks | Check that the network passes the backend's port
  ansible.builtin.import_tasks: ../site/check_ports.yml

- name: pod_network | backend_checks | Check that flannel can restart on all nodes
  quorum.kubeadm.flannel_restart:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    state: checked
    backend: "{{ __kube_cni_plan.plan.switches_to }}"
    nodes: "{{ __cluster.nodes }}"
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: pod_network | backend_checks | Check the manifest
  ansible.builtin.import_tasks: dry_run.yml

- name: pod_network | backend_checks | Group the nodes by the plan
  ansible.builtin.import_tasks: ../schedule.yml
