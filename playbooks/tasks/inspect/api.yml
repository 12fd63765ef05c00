---
#   inspect_versions         optional: true to also read CoreDNS, kube-proxy and the deprecated APIs in use
#   inspect_unmanaged_pods   optional: true to also list the pods without a controller
- name: inspect | api | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    webhooks: true
    upgrade: "{{ inspect_versions | default(false) }}"
    unmanaged_pods: "{{ inspect_unmanaged_pods | default(omit) }}"
  register: __inspected_api
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # the plan reports this with everything else
