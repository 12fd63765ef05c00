---
- name: move | recreate_pods | Recreate the host-network pods
  quorum.kubeadm.move_pods:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    old: "{{ __move.plan.old }}"
  delegate_to: "{{ kube_api_via }}"
  when: __move.plan.recreates_pods

- name: move | recreate_pods | Record that the pods are recreated
  quorum.kubeadm.move_host:
    state: recreated
    addresses: "{{ __move.plan.new }}"

- name: move | recreate_pods | Approve the kubelet's serving certificate
  ansible.builtin.include_tasks: ../cluster/approve_serving.yml
  when: kube_kubelet_serving_certificates | bool
