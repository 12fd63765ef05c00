---
# Renders the pod network's manifest and validates it with a server-side dry run.
- name: pod_network | dry_run | Check the manifest
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_cni
    rolespec_validate: false
  vars:
    kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
  check_mode: true
  run_once: true
