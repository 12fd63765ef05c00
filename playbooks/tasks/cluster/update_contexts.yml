---
# With local proxies, makes the contexts in the controller's kubeconfig follow the control planes. Connects to no host.
- name: cluster | update_contexts | Update the contexts of the kubeconfig on the Ansible host
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    servers: "{{ __cluster.client_servers }}"
    endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
    contexts_only: true
  when: __cluster.local_proxy_url is truthy
  run_once: true
  no_log: true
