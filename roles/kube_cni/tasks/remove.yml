---
- name: remove | Remove the unused pod network
  quorum.kubeadm.pod_network_removal:
    kubeconfig: "{{ kube_cni_kubeconfig }}"
    endpoints: "{{ kube_cni_api_urls }}"
    provider: "{{ kube_cni_removed }}"
    restored: "{{ kube_cni_restored }}"
    objects: >-
      {{ lookup('ansible.builtin.template', 'flannel.yaml.j2') | from_yaml_all | list if kube_cni_removed == 'flannel'
         else query('quorum.kubeadm.pod_network', __kube_cni_variables | combine({'kube_cni': 'cilium'})) }}
  delegate_to: "{{ kube_api_via }}"
