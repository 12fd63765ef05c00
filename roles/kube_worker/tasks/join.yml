---
- name: join | Join the cluster as a worker
  quorum.kubeadm.kubeadm:
    action: join
    config: "{{ __kube_worker_node | quorum.kubeadm.join_documents(__kube_local_endpoint or kube_worker_endpoint, kube_worker_ca_pem) }}"
    token: "{{ kube_worker_token }}"
    timeout: "{{ kube_worker_timeout }}"
