---
- name: service | release_kubeconfig | Point the Ansible host's kubeconfig at another control plane node
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    servers: "{{ __cluster.client_servers }}"
    endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
    contexts_only: true
    stopping: ["{{ inventory_hostname }}"]
  no_log: true
