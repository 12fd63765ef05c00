---
- name: published | Read the running pod network
  quorum.kubeadm.pod_network_info:
    kubeconfig: "{{ kube_cni_kubeconfig }}"
    endpoints: "{{ kube_cni_api_urls }}"
  register: __kube_cni_running
  delegate_to: "{{ kube_api_via }}"

- name: published | Leave a different release unchanged
  quorum.kubeadm.step:
    name: message
    args:
      what: >-
        The cluster runs {{ kube_cni }} {{ __kube_cni_running.network.versions[kube_cni] }}, which is not the release of this collection.
        It was left unchanged
      next: [{playbook: upgrade_cni}]
      fail: false
  when: not __kube_cni_applies

- name: published | Apply the upstream release
  quorum.kubeadm.pod_network_apply:
    kubeconfig: "{{ kube_cni_kubeconfig }}"
    endpoints: "{{ kube_cni_api_urls }}"
    provider: "{{ kube_cni }}"
    objects: "{{ query('quorum.kubeadm.pod_network', __kube_cni_variables) }}"
    upgrades: "{{ kube_cni_upgrades }}"
  register: __kube_cni_applied
  when: __kube_cni_applies
  delegate_to: "{{ kube_api_via }}"

- name: published | Show the objects that have left the release
  ansible.builtin.debug:
    msg: "{{ __kube_cni_applied.plan }}"
  # A real run begins with a dry run, which should not announce the same again.
  when: __kube_cni_applied.plan | default([]) is truthy and __kube_cni_applied.dry_run == ansible_check_mode
