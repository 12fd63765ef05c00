---
# The kubeconfig on the host that calls the Kubernetes API.
__kube_api_kubeconfig: >-
  {{ lookup('quorum.kubeadm.api_kubeconfig', kube_kubeconfig) if kube_api_via == 'localhost' else '/etc/kubernetes/admin.conf' }}
