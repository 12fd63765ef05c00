---
# Checks that the API will accept the pod network rollout, before any software is installed. Changes nothing.
#   cni_checks_manifest   false if the run applies no manifest
- name: pod_network | checks | Check that no admission policy denies the test pods
  quorum.kubeadm.pod_network_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    workload_image: "{{ kube_cni_workload_image }}"
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: pod_network | checks | Check the manifest
  ansible.builtin.import_tasks: dry_run.yml
  vars:
    kube_cni_upgrades: true
  when: cni_checks_manifest | default(true)
