---
# Sets kube_version to the version of an existing cluster, and registers it as __cluster_version.
# It reads files, so the API may be down.
#   version_snapshot      use the version of this snapshot on the controller instead
#   version_required_by   fail instead, because this playbook needs an explicit version
- name: cluster | version | Find the version of the existing cluster
  run_once: true
  block:
    - name: cluster | version | Find the machines that are down
      quorum.kubeadm.step:
        name: host_probe
        args:
          hosts: "{{ __cluster.control_planes + __cluster.etcd_machines }}"

    # Delegated, because the play may be limited to a new worker.
    - name: cluster | version | Read the facts of the control plane nodes and etcd machines
      quorum.kubeadm.node_info:
      delegate_to: "{{ __member }}"
      loop: "{{ __cluster.control_planes + __cluster.etcd_machines }}"
      loop_control:
        loop_var: __member
      register: __version_facts
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - one host is enough, and the playbook's plan reports the others

    - name: cluster | version | Choose the version
      quorum.kubeadm.step:
        name: cluster_version
        args:
          control_planes: "{{ dict(__cluster.control_planes | zip(__version_facts.results)) }}"
          etcd_machines: "{{ dict(__cluster.etcd_machines | zip(__version_facts.results[__cluster.control_planes | length :])) }}"
          kubeconfig: "{{ kube_kubeconfig | default(omit) }}"
          endpoints: "{{ __cluster.api_urls }}"
          snapshot: "{{ version_snapshot | default(omit) }}"
          required_by: "{{ version_required_by | default(omit) }}"
      register: __cluster_version

# An existing cluster keeps its version. A new one gets the role's default here too, so that the receipts of its first run
# are valid in the second.
- name: cluster | version | Set kube_version for this run
  ansible.builtin.add_host:
    name: "{{ __member }}"
    kube_version: "{{ __cluster_version.version or kube_version | quorum.kubeadm.as_version }}"
  loop: "{{ __cluster.hosts_without_version }}"
  loop_control:
    loop_var: __member
  changed_when: false # changes only the in-memory inventory
  run_once: true
