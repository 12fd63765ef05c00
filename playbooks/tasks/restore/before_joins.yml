---
# Runs on all nodes once restore_cluster has started the first control plane. site can do everything that follows.
- name: restore | before_joins | Restart the kubelet of a surviving worker, so that it reads the restored state
  ansible.builtin.systemd_service:
    name: kubelet.service
    state: restarted
  when: inventory_hostname not in __cluster.control_planes + groups['kube_site_join_worker'] | default([])
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - a broken worker must not keep the control planes from joining

# In the restored data these Nodes are still Ready, and kubeadm refuses to join a machine under the name of a Ready Node.
- name: restore | before_joins | Delete the Node of a lost machine
  quorum.kubeadm.kube_node_absent:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    dead: true
    wait: 60
  when: inventory_hostname in groups['kube_site_stale_node'] | default([])
  delegate_to: "{{ kube_api_via }}"

- name: restore | before_joins | Make the cluster's objects match the hosts
  ansible.builtin.import_tasks: match_hosts.yml
