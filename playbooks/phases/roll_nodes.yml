---
# Internal: roll.yml with the variables that upgrade, rolling_restart and upgrade_containerd share. Follows the plan from
# plan_nodes.yml.
#   roll_change   the task file that changes a node

- name: Nodes | Change the control plane nodes one at a time, and the workers in batches
  ansible.builtin.import_playbook: roll.yml
  vars:
    roll_phase: Nodes
    roll_wrapper: roll/node
    # The kube_control_plane role prepares etcd for a restart if its manifest changes.
    service_stops: "{{ ['pods', 'kubelet', 'api_server'] if __inputs.changes else ['pods', 'api_server'] }}"
    service_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    kubelet_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kubelet_stable_seconds: >-
      {{ lookup('quorum.kubeadm.option', 'upgrade_worker_stable_seconds') if __inputs.role == 'worker'
         else hostvars[inventory_hostname].kubelet_stable_seconds | default(omit) }}
    kube_control_plane_first: "{{ inventory_hostname == __plan.plan.first }}"
    kube_control_plane_peers: "{{ __cluster.control_planes | difference([inventory_hostname]) }}"
    kube_control_plane_gate_host: "{{ __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ __cluster.etcd_urls }}"
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    kube_control_plane_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
