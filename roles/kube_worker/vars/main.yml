---
__kube_worker_node:
  name: "{{ inventory_hostname }}"
  address: "{{ kube_node_ip }}"
  labels: "{{ kube_node_labels | quorum.kubeadm.as_dict }}"
  taints: "{{ kube_node_taints | quorum.kubeadm.as_taints }}"
  ignore_preflight_errors: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
