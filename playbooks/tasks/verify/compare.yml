---
# Explains the failed checks by comparing the hosts and the system objects. Changes nothing.
- name: verify | compare | Compare what has failed
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the report lists what could not be compared
  vars:
    __scope: "{{ __kube_verify_report.comparison }}"
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
  block:
    - name: verify | compare | Load the settings of the control plane and the pod network
      ansible.builtin.include_role:
        name: "{{ __role }}"
        tasks_from: inputs
        public: true
        rolespec_validate: false
      loop: [quorum.kubeadm.kube_control_plane, quorum.kubeadm.kube_cni]
      loop_control:
        loop_var: __role
      run_once: true

    - name: verify | compare | Read the host's state
      quorum.kubeadm.host_profile_info:
        address: "{{ kube_node_address }}"
        config: >-
          {{ lookup('ansible.builtin.vars', '__kube_control_plane_init_documents') if inventory_hostname == __scope.control_plane else [] }}
      register: __kube_verify_profile
      no_log: true

    - name: verify | compare | Read the static pod manifests and the kubelet's files
      ansible.builtin.import_tasks: ../diff/read_drift.yml
      when: inventory_hostname in __scope.nodes

    - name: verify | compare | Read kubeadm's objects and the policies
      quorum.kubeadm.system_objects_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        timeout: 5
        manifests: "{{ hostvars[__scope.control_plane].__kube_verify_profile.manifests | default({}) }}"
        forward_zones: "{{ kube_control_plane_coredns_forward_zones | quorum.kubeadm.as_dict }}"
        control_plane: "{{ __scope.control_plane }}"
        nodes: "{{ __scope.nodes }}"
        namespaces: "{{ __scope.namespaces }}"
      register: __kube_verify_objects
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: verify | compare | Read the pod network's objects
      quorum.kubeadm.system_objects_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        timeout: 5
        manifests:
          pod network: >-
            {{ lookup('ansible.builtin.template', playbook_dir ~ '/../roles/kube_cni/templates/flannel.yaml.j2') if kube_cni == 'flannel'
               else lookup('ansible.builtin.file', kube_cni_manifest) if kube_cni == 'manifest'
               else query('quorum.kubeadm.pod_network', __kube_cni_variables) }}
      register: __kube_verify_network
      delegate_to: "{{ kube_api_via }}"
      when: kube_cni != 'none' and __kube_verify_objects.objects is defined
      run_once: true
      no_log: true

    - name: verify | compare | Find the differences that explain the failures
      quorum.kubeadm.step:
        name: verify_compare
        args:
          rows: "{{ __kube_verify_report.report.rows }}"
          scope: "{{ __scope }}"
          layout: "{{ __cluster.layout }}"
          cluster:
            kube_vip: "{{ kube_vip | default('') }}"
            kube_api_port: "{{ kube_api_port }}"
            kube_api_bind_port: "{{ kube_api_bind_port }}"
            kube_pod_cidr: "{{ kube_pod_cidr }}"
            kube_service_cidr: "{{ kube_service_cidr }}"
            kube_cni: "{{ kube_cni }}"
          objects:
            kubeadm's objects: "{{ __kube_verify_objects }}"
            the pod network's objects: "{{ __kube_verify_network }}"
      register: __kube_verify_compared
      run_once: true
