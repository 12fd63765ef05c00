---
- name: Converge
  hosts: kube_control_plane:kube_node:kube_lb
  gather_facts: false
  vars:
    # Use the lab's eviction thresholds, so that the host's disk usage does not affect the test.
    kube_preflight_kubelet_config: "{{ kube_control_plane_kubelet_config }}"
    kube_preflight_groups:
      control_plane: "{{ groups['kube_control_plane'] }}"
      worker: "{{ groups['kube_node'] }}"
      lb: "{{ groups['kube_lb'] }}"
      etcd: []
  tasks:
    - name: Preflight | Inspect the host
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight

    - name: Preflight | Plan
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        tasks_from: plan
      run_once: true

    - name: Preflight | Save the plan for the tests
      ansible.builtin.copy:
        content: "{{ __kube_preflight_plan.plan | to_json }}"
        dest: "{{ inventory_dir }}/plan.json"
        mode: "0600"
      delegate_to: localhost
      run_once: true

- name: Refuse
  hosts: kube_control_plane:kube_node:kube_lb
  gather_facts: false
  vars:
    kube_preflight_kubelet_config: "{{ kube_control_plane_kubelet_config }}"
    kube_service_cidr: 10.244.128.0/17
    kube_preflight_min_memory_mib_control_plane: 99999999
    kube_preflight_min_memory_mib_worker: 99999999
    kube_preflight_groups:
      control_plane: "{{ groups['kube_control_plane'] }}"
      worker: "{{ groups['kube_node'] }}"
      lb: "{{ groups['kube_lb'] }}"
      etcd: []
  tasks:
    - name: Preflight | Inspect the host again
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight

    - name: Preflight | Expect a refusal
      run_once: true
      block:
        - name: Preflight | Plan with invalid input
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_preflight
            tasks_from: plan
      rescue:
        - name: Preflight | Save the findings for the tests
          ansible.builtin.copy:
            content: "{{ ansible_failed_result.invocation.findings | to_json }}"
            dest: "{{ inventory_dir }}/findings.json"
            mode: "0600"
          delegate_to: localhost
