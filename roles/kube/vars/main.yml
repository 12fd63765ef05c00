---
# The kubeconfig on the host that calls the Kubernetes API.
__kube_api_kubeconfig: >-
  {{ lookup('quorum.kubeadm.api_kubeconfig', kube_kubeconfig) if kube_api_via == 'localhost' else '/etc/kubernetes/admin.conf' }}
# HOST:PORT of the proxy on each node, or "" if nodes use the endpoint of outside clients.
__kube_local_endpoint: "{{ '127.0.0.1:' ~ kube_local_proxy_port | int if kube_local_proxy | bool else '' }}"
__kube_chosen_versions:
  containerd: "{{ kube_containerd_version }}"
  runc: "{{ kube_runc_version }}"
  etcd: "{{ kube_etcd_version }}"
  flannel: "{{ kube_flannel_version }}"
