---
- name: flannel | Apply flannel
  quorum.kubeadm.kube_apply:
    kubeconfig: "{{ kube_cni_kubeconfig }}"
    endpoints: "{{ kube_cni_api_urls }}"
    manifest: "{{ lookup('ansible.builtin.template', 'flannel.yaml.j2') }}"
    # Only upgrade_cni changes the version, because it probes the clients.
    keep_tags: "{{ __kube_cni_flannel_version is truthy and not (kube_cni_upgrades | bool or kube_cni_restored | bool) }}"
  register: __kube_cni_applied
  delegate_to: "{{ kube_api_via }}"
