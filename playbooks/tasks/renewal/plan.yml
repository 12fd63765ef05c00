---
# Reads the certificates of every host and plans their renewal. Changes nothing.
- name: renewal | plan | Check the control plane node's certificates
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: renewal_check
    rolespec_validate: false
  when: inventory_hostname in __cluster.control_planes

- name: renewal | plan | Check the etcd machine's certificates
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: renewal_check
    rolespec_validate: false
  vars:
    etcd_renew_within_days: "{{ lookup('quorum.kubeadm.option', 'renew_within_days') }}"
    etcd_renew_valid_days: "{{ lookup('quorum.kubeadm.option', 'renew_valid_days') }}"
    etcd_renew_all: "{{ lookup('quorum.kubeadm.option', 'renew_all') }}"
  when: inventory_hostname in __cluster.etcd_machines

- name: renewal | plan | Check the worker's kubelet certificate
  quorum.kubeadm.certificate_renewal:
    roles: [worker]
    address: "{{ kube_node_address }}"
    stages: [kubelet, proof]
  register: __renewal_look
  check_mode: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # the plan reports this with everything else
  when: inventory_hostname in __cluster.workers

- name: renewal | plan | Read the state of the control plane
  quorum.kubeadm.control_plane_info:
    name: "{{ inventory_hostname }}"
  register: __renewal_plane
  when: __kube_control_plane_renewal.plan is defined

- name: renewal | plan | Read the state of HAProxy
  quorum.kubeadm.lb_backend:
    state: queried
  register: __kube_lb_seen
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # HAProxy is checked again before a control plane is taken out of service
  when: inventory_hostname in __cluster.load_balancers

- name: renewal | plan | Find the etcd leader
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
    hashes: false
  register: __renewal_etcd
  # Ansible resolves delegate_to even if a wrapper's `when` skips this playbook, and then there is no layout.
  delegate_to: "{{ __members | select('in', ansible_play_hosts) | first | default(__members[0]) }}"
  vars:
    __members: "{{ __cluster.etcd_hosts | default(['localhost']) }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # this fails with expired certificates

- name: renewal | plan | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  register: __renewal_cluster
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # the plan also works without the API

- name: renewal | plan | Plan the renewal
  quorum.kubeadm.step:
    name: renewal_plan
    args:
      control_planes: "{{ __cluster.control_planes }}"
      etcd_hosts: "{{ __cluster.etcd_hosts }}"
      workers: "{{ __cluster.workers }}"
      balancers: "{{ __cluster.load_balancers }}"
  register: __renewal
  run_once: true

- name: renewal | plan | Check that the kubeconfig on the Ansible host may be updated
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    servers: "{{ __cluster.client_servers }}"
  delegate_to: "{{ __renewal.kubeconfig_host | default('localhost', true) }}"
  check_mode: true
  changed_when: false # nothing is written here
  run_once: true
  no_log: true
  when: __renewal.kubeconfig_host is truthy

- name: renewal | plan | Group the hosts by the plan
  ansible.builtin.import_tasks: ../schedule.yml
  vars:
    schedule_members: "{{ __renewal.members }}"
