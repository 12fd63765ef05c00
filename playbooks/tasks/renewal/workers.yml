---
- name: renewal | workers | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: renewal | workers | Create a join token
  quorum.kubeadm.bootstrap_token:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  register: __renewal_token
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  no_log: true

- name: renewal | workers | Set the kubelet's old certificate aside
  quorum.kubeadm.certificate_renewal:
    roles: [worker]
    address: "{{ kube_node_address }}"
    stages: [kubelet]

# kubeadm refuses to join a node that is still ready.
- name: renewal | workers | Wait until the nodes are NotReady
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  register: __renewal_nodes
  until: >-
    __renewal_nodes is success
    and __renewal_nodes.cluster.nodes | selectattr('name', 'in', ansible_play_hosts) | selectattr('ready') | length == 0
  retries: "{{ 90 * kube_timeout_factor | default(1) | int }}"
  delay: 2
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: renewal | workers | Rejoin the cluster
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_worker
    tasks_from: join
    rolespec_validate: false
  vars:
    kube_worker_ca_pem: "{{ __renewal_look.ca_pem }}"
    kube_worker_token: "{{ __renewal_token.token }}"

- name: renewal | workers | Remove the old certificate
  quorum.kubeadm.certificate_renewal:
    roles: [worker]
    address: "{{ kube_node_address }}"
    stages: [proof]

- name: renewal | workers | Delete the join token
  quorum.kubeadm.bootstrap_token:
    state: absent
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  delegate_to: "{{ kube_api_via }}"
  run_once: true
