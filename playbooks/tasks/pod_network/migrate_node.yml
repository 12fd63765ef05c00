---
# Moves one node to the new pod network while probing the API and a test workload. If this fails, the node stays cordoned and
# the next run starts with it.
- name: pod_network | migrate_node | Move the node while probing clients
  module_defaults:
    group/quorum.kubeadm.api:
      kubeconfig: "{{ __kube_api_kubeconfig }}"
      endpoints: "{{ __cluster.api_urls }}"
  vars:
    service_stops: [pods]
    # In a single-node cluster the pods cannot be rescheduled, so they are restarted in place.
    service_evicts: "{{ kube_cni_nodes | int > 1 }}"
    service_before_drain: pod_network/start_probe
    # A half-migrated node must stay cordoned.
    gates_resume: false
  block:
    - name: pod_network | migrate_node | Take the node out of service
      ansible.builtin.import_tasks: ../service/leave.yml

    - name: pod_network | migrate_node | Switch the agents
      quorum.kubeadm.pod_network_node:
        node: "{{ inventory_hostname }}"
        provider: "{{ __migration.plan.target }}"
        pool: "{{ __migration.plan.pool }}"
        state: switched
      delegate_to: "{{ kube_api_via }}"

    # Cilium leaves its configuration behind, and the container runtime uses the first file that it finds.
    - name: pod_network | migrate_node | Remove Cilium's CNI configuration
      quorum.kubeadm.host_config:
        absent: "{{ __migration.plan.leftovers }}"
      when: __migration.plan.target == 'flannel'

    - name: pod_network | migrate_node | Recreate the remaining pods
      quorum.kubeadm.pod_network_node:
        node: "{{ inventory_hostname }}"
        provider: "{{ __migration.plan.target }}"
        pool: "{{ __migration.plan.pool }}"
        state: moved
      delegate_to: "{{ kube_api_via }}"

    - name: pod_network | migrate_node | Test pod connectivity between this node and another
      quorum.kubeadm.cluster_verify:
        vip_url: "{{ __cluster.vip_url }}"
        api_port: "{{ kube_api_bind_port }}"
        version: "{{ __kube_preflight_node.node.kubernetes.kubelet_version }}"
        control_planes: "{{ __cluster.control_planes }}"
        workers: "{{ __cluster.workers }}"
        concerned: "{{ ansible_play_batch }}"
        joined: "{{ ansible_play_batch }}"
        dns_domain: "{{ kube_dns_domain }}"
        image: "{{ kube_cni_workload_image }}"
        timeout: 600
      register: __migration_tested
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: pod_network | migrate_node | Stop if the test failed
      quorum.kubeadm.step:
        name: migration_check
        args:
          node: "{{ inventory_hostname }}"
          rows: "{{ __migration_tested.rows }}"

    - name: pod_network | migrate_node | Return the node to service
      ansible.builtin.import_tasks: ../service/return.yml
  always:
    - name: pod_network | migrate_node | Stop the client probe
      quorum.kubeadm.drill_probe:
        state: stopped
        directory: "{{ __migration_prober.directory }}"
      register: __migration_measured
      when: __migration_prober.directory is defined
      delegate_to: "{{ kube_api_via }}"
      run_once: true

- name: pod_network | migrate_node | Stop before the next node if clients waited too long
  quorum.kubeadm.step:
    name: migration_check
    args:
      node: "{{ inventory_hostname }}"
      measurement: "{{ __migration_measured.measurement | default(omit) }}"
      limit: "{{ kube_cni_client_seconds }}"
