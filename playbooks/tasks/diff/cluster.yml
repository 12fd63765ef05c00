---
# Reads the cluster's nodes, and applies the objects that site manages in a server-side dry run.
- name: diff | cluster | Query the API
  check_mode: true
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the report lists what could not be compared
  block:
    - name: diff | cluster | Read the nodes
      quorum.kubeadm.cluster_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      register: __diff_cluster
      delegate_to: "{{ kube_api_via }}"

    - name: diff | cluster | Compare the objects
      when: __diff_cluster.cluster is defined
      block:
        - name: diff | cluster | Read the inventory's labels and taints
          quorum.kubeadm.step:
            name: site_outcome
            args:
              cluster: "{{ __cluster.layout }}"
          register: __outcome

        - name: diff | cluster | Compare the labels and taints
          quorum.kubeadm.kube_node:
            kubeconfig: "{{ __kube_api_kubeconfig }}"
            endpoints: "{{ __cluster.api_urls }}"
            nodes: "{{ __outcome.node_settings }}"
            missing: ignore
          register: __diff_labels
          delegate_to: "{{ kube_api_via }}"

        - name: diff | cluster | Compare the pod network
          ansible.builtin.import_tasks: ../pod_network/dry_run.yml

        - name: diff | cluster | Compare the settings of CoreDNS and kube-proxy
          ansible.builtin.import_tasks: ../cluster/core_addons.yml
          when: inventory_hostname in __cluster.control_planes

        - name: diff | cluster | Compare the add-ons
          ansible.builtin.import_tasks: ../addons/apply.yml
          vars:
            addons_quiet: true
          when: kube_addons | quorum.kubeadm.as_list is truthy
