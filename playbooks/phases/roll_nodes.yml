---
# Internal: the part of upgrade, rolling_restart and upgrade_containerd that changes the nodes. Follows the plan from
# tasks/roll/plan.yml, and takes a node out of service only when that is safe.
#   roll_change   the task file that changes a node

- name: Nodes | Return nodes from an interrupted run to service
  hosts: "{{ groups['kube_upgrade_finish'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Nodes | Return the node to service
      ansible.builtin.include_tasks: ../tasks/service/return.yml
      vars:
        service_stops: [pods, api_server]

    - name: Nodes | Record that the node is finished
      ansible.builtin.include_tasks: ../tasks/roll/record_return.yml

- name: Control planes | Update one at a time
  hosts: "{{ groups['kube_upgrade_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kubelet_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    kube_control_plane_first: "{{ inventory_hostname == __plan.plan.first }}"
    kube_control_plane_peers: "{{ __cluster.control_planes | difference([inventory_hostname]) }}"
    kube_control_plane_gate_host: "{{ __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ __cluster.etcd_urls }}"
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    kube_control_plane_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Control planes | Update the control plane
      ansible.builtin.include_tasks: ../tasks/roll/node.yml

- name: Workers | Update in batches
  hosts: "{{ groups['kube_upgrade_worker'] | default([]) }}"
  gather_facts: false
  serial: "{{ hostvars[groups['kube_upgrade_worker'][0] | default('localhost')].__plan.plan.serial | default(1) }}"
  any_errors_fatal: true
  vars:
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kubelet_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    kubelet_stable_seconds: "{{ lookup('quorum.kubeadm.option', 'upgrade_worker_stable_seconds') }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Workers | Update the workers of this batch
      ansible.builtin.include_tasks: ../tasks/roll/node.yml
