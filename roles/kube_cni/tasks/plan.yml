---
- name: plan | Read the running pod network
  quorum.kubeadm.pod_network_info:
    kubeconfig: "{{ kube_cni_kubeconfig }}"
    endpoints: "{{ kube_cni_api_urls }}"
  register: __kube_cni_running
  delegate_to: "{{ kube_api_via }}"

- name: plan | Plan the upgrade
  quorum.kubeadm.step:
    name: pod_network_plan
    args:
      operation: upgrade
      running: "{{ __kube_cni_running.network }}"
      variables: "{{ __kube_cni_variables }}"
      flannel_backend: "{{ kube_cni_flannel_backend }}"
      flannel_version: "{{ __kube_cni_flannel_version if kube_cni == 'flannel' else '' }}"
      flannel_chosen: "{{ kube_flannel_version is truthy }}"
      image_repository: "{{ kube_image_repository | default(omit) }}"
  register: __kube_cni_plan
