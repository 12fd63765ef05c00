---
# Reads the nodes and the add-ons for the plan of reboot or shutdown. The plan reports an API that is down.
#   power_unmanaged_pods   optional: the `unmanaged_pods` option of cluster_info
- name: power | cluster | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    webhooks: true
    unmanaged_pods: "{{ power_unmanaged_pods | default(omit) }}"
  register: __power_cluster
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # the plan reports this with everything else

- name: power | cluster | Check the installed add-ons
  ansible.builtin.import_tasks: ../addons/check_gates.yml
  when: __power_cluster.cluster is defined
