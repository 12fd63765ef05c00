---
# kubeadm init succeeds without the endpoint, but the pod network and every join need it.
- name: site | check_endpoint | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: site | check_endpoint | Connect to the API endpoint
  quorum.kubeadm.endpoint_check:
    address: "{{ kube_vip }}"
    port: "{{ kube_api_port }}"
    keepalived: "{{ __cluster.load_balancers is truthy }}"
    timeout: "{{ 30 if __cluster.load_balancers else 180 }}" # a cloud's health checks take minutes to admit a backend
