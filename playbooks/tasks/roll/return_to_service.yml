---
- name: roll | return_to_service | Re-enable the control plane in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: restore
    apply:
      delegate_to: "{{ __upgrade_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __roll.balancers }}"
  loop_control:
    loop_var: __upgrade_balancer

- name: roll | return_to_service | Uncordon the node
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: uncordoned
  register: __upgrade_uncordon
  delegate_to: "{{ kube_api_via }}"

- name: roll | return_to_service | Record that the node is finished
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: finished
      summary: back in service
      results: ["{{ __upgrade_uncordon }}"]
