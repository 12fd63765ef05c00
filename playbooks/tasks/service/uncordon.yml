---
- name: service | uncordon | Wait for the DaemonSet pods, and uncordon
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: uncordoned
    daemon_set_seconds: "{{ lookup('quorum.kubeadm.option', 'daemon_set_seconds') }}"
    rebooted: "{{ service_rebooted | default(false) }}"
  register: __service_uncordon
  delegate_to: "{{ kube_api_via }}"
