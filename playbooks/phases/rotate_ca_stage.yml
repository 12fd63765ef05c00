---
# Internal: one pass of rotate_ca over the hosts. It brings each part to the stage that the plan has chosen, and proves it.
#   rotate_ca_pass   trust, sign or drop. The plays have hosts only if the plan uses this pass

- name: Load balancers | Update the CA of HAProxy
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_load_balancer'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  module_defaults: &host
    quorum.kubeadm.ca_rotation_host:
      roles: "{{ __cluster.host_roles[inventory_hostname] }}"
      stage: "{{ __rotation.plan.stages[rotate_ca_pass] }}"
  tasks:
    - name: Load balancers | Replace the file, and reload HAProxy
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: load_balancer

- name: Local proxies | Update the CA of HAProxy
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_local_proxy'] | default([]) }}"
  gather_facts: false
  serial: &batches
    - 1
    - "{{ lookup('quorum.kubeadm.option', 'roll_batch', playbook='rotate_ca') }}"
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Local proxies | Replace the file, and reload HAProxy
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: load_balancer

- name: Monitors | Update the certificates of the monitors
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_monitor'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Monitors | Replace the files
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: monitor

- name: Etcd | Restart one external member at a time
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_etcd'] | default([]) }}"
  gather_facts: false
  # With an expired CA, no member can rejoin the others until they have all restarted.
  serial: &pace "{{ '100%' if 'kube_rotate_outage' in groups else 1 }}"
  any_errors_fatal: true
  module_defaults: *host
  vars:
    service_stops: "{{ [] if __rotation.plan.outage else ['etcd'] }}"
  tasks:
    - name: Etcd | Take the member out of service
      ansible.builtin.include_tasks: ../tasks/service/leave.yml

    - name: Etcd | Replace the files, and restart the member
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: etcd

    - name: Etcd | Return the member to service
      ansible.builtin.include_tasks: ../tasks/service/return.yml

- name: Control plane nodes | Restart one at a time
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_control_plane'] | default([]) }}"
  gather_facts: false
  serial: *pace
  any_errors_fatal: true
  module_defaults: *host
  vars:
    __is_serving: "{{ inventory_hostname not in __rotation.plan.down[rotate_ca_pass] }}"
    service_stops: "{{ ['api_server', 'etcd'] if __is_serving and __rotation.plan.restarts_etcd else ['api_server'] }}"
    service_balancers: "{{ __rotation.plan.balancers }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Control plane nodes | Take the control plane node out of service
      ansible.builtin.include_tasks: ../tasks/service/leave.yml
      when: __is_serving

    # An interrupted run may have stopped only some of its static pods.
    - name: Control plane nodes | Point the Ansible host's kubeconfig at another control plane node
      ansible.builtin.import_tasks: ../tasks/service/release_kubeconfig.yml
      when: not (__is_serving or __rotation.plan.outage) and __cluster.local_proxy_url is truthy

    - name: Control plane nodes | Replace the files, and restart the static pods
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: control_plane

    - name: Control plane nodes | Return the control plane node to service
      ansible.builtin.include_tasks: ../tasks/service/return.yml

# The kubelets come after all control planes, so that the tokens that they request for their pods have the right signer.
- name: Kubelets | Restart the kubelets
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_kubelet'] | default([]) }}"
  gather_facts: false
  serial: *batches
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Kubelets | Replace the files, and restart the kubelet
      quorum.kubeadm.ca_rotation_host:
        step: apply
        part: kubelet

- name: Cluster | Update the CAs and tokens in the cluster
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_api'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Cluster | Update the kubeconfig on the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ __rotation.plan.kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
      no_log: true

    - name: Cluster | Update the objects
      quorum.kubeadm.ca_rotation_host:
        step: cluster
        reissue_secrets: "{{ __rotation.plan.token_secrets }}"
        api_down: "{{ __rotation.plan.outage }}"
      register: __rotation_cluster

    - name: Cluster | Show what was reissued and restarted
      ansible.builtin.debug:
        msg: "{{ __rotation_cluster.notes }}"
      when: __rotation_cluster.notes is truthy

- name: Proof | Check which keys every server accepts
  hosts: "{{ groups['kube_rotate_' ~ (rotate_ca_pass | default('trust')) ~ '_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Proof | Try the old and the new keys
      quorum.kubeadm.ca_rotation_host:
        step: prove
        address: "{{ kube_node_address }}"
