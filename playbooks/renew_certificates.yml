---
# Renews certificates that are due, one control plane node at a time, with the same safety checks as an upgrade. Restarts the
# components that use them, and checks that the new certificates are served. Works with expired certificates and without the API.
# Changes: Certificates that are due, and components that still use older ones.
#   --check                      Print the plan
#   -e renew_within_days=DAYS    Renew certificates that expire within this many days (90)
#   -e renew_all=true            Renew all certificates, due or not
#   -e renew_valid_days=DAYS     Lifetime of the new certificates, or 0 for kube_certificate_valid_days (0)
#   -e allow_downtime=true       Accept API downtime on a cluster with one control plane node, or two with stacked etcd
#   -e serving_deny_others=true  Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from renew_certificates.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: renew_certificates

- name: Check | Find certificates that are due
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  any_errors_fatal: true
  vars: &control_plane
    kube_control_plane_peers: "{{ __cluster.control_planes | difference([inventory_hostname]) }}"
    kube_control_plane_gate_host: "{{ __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ __cluster.etcd_urls }}"
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    kube_control_plane_renew_from: "{{ __renewal.plan.etcd_source }}"
    kube_control_plane_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    kube_control_plane_gate_seconds: "{{ __renewal.plan.gate_seconds }}"
    kube_control_plane_renew_gated: "{{ not __renewal.plan.api_down }}"
    kube_control_plane_renew_within_days: "{{ lookup('quorum.kubeadm.option', 'renew_within_days') }}"
    kube_control_plane_renew_valid_days: "{{ lookup('quorum.kubeadm.option', 'renew_valid_days') }}"
    kube_control_plane_renew_all: "{{ lookup('quorum.kubeadm.option', 'renew_all') }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Check | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Check | Find static pods that are stopped
      quorum.kubeadm.static_pods_hold:
        state: queried
      register: __renewal_pods
      when: inventory_hostname in __cluster.control_planes
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the plan reports a host that cannot be read

    - name: Check | Start those that an interrupted restart has stopped
      quorum.kubeadm.static_pods_hold:
        state: recovered
      when: __renewal_pods.held | default([]) is truthy

    - name: Check | Read the certificates, and plan the renewal
      ansible.builtin.import_tasks: tasks/renewal/plan.yml

    - name: Check | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: "{{ __renewal.plan.restarting }}"
        proxies_have_facts: false
      when: __cluster.local_proxies is truthy and proxies_stopping is truthy

    - name: Check | Check that it is safe to restart each control plane node and etcd member
      ansible.builtin.include_tasks: tasks/service/check.yml
      vars:
        service_stops: [api_server, etcd]
      when: inventory_hostname in __renewal.plan.checked_first

- name: Run lock | Lock the hosts, because the API is down
  hosts: "{{ groups['kube_renew_dead'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run lock | Lock the host
      quorum.kubeadm.run_lock:
        state: host_locked

- name: Files | Replace expired certificates on the etcd machines
  hosts: "{{ groups['kube_renew_etcd_files'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Files | Renew the files
      ansible.builtin.include_tasks: tasks/renewal/etcd_files.yml

- name: Files | Replace expired certificates on the control plane nodes
  hosts: "{{ groups['kube_renew_files'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *control_plane
    kube_control_plane_renew_stages: [files]
  tasks:
    - name: Files | Renew the files
      ansible.builtin.include_tasks: tasks/renewal/control_plane_files.yml

- name: Etcd | Renew one machine at a time, the leader last
  hosts: "{{ groups['kube_renew_etcd'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Etcd | Renew one machine
      ansible.builtin.include_tasks: tasks/renewal/etcd.yml

- name: Control plane nodes | Renew one at a time, the etcd leader last
  hosts: "{{ groups['kube_renew_control_plane'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *control_plane
    kube_control_plane_renew_stages: "{{ __renewal.plan.stages }}"
    # The control plane leaves HAProxy during a restart, unless the API is already down.
    renew_drained: "{{ __kube_control_plane_renewal.plan.restarts | length > 0 and not __renewal.plan.api_down }}"
  tasks:
    - name: Control plane nodes | Renew one control plane node
      ansible.builtin.include_tasks: tasks/renewal/control_plane.yml

- name: Kubelets | Renew expired kubelet certificates on the control plane nodes
  hosts: "{{ groups['kube_renew_kubelet'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *control_plane
    kube_control_plane_renew_stages: [kubelet, proof]
  tasks:
    - name: Kubelets | Recreate kubelet.conf
      ansible.builtin.include_tasks: tasks/renewal/control_plane_files.yml

- name: Workers | Rejoin the workers whose kubelet certificate has expired
  hosts: "{{ groups['kube_renew_worker'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Workers | Join with a new token
      ansible.builtin.include_tasks: tasks/renewal/workers.yml

- name: Monitors | Renew the client certificates
  hosts: "{{ groups['kube_monitor'] | default([]) if not ansible_check_mode else [] }}"
  gather_facts: false
  vars:
    kube_monitor_ca_host: "{{ __responding.host | default('localhost') }}" # Ansible resolves it even in a skipped playbook
    kube_monitor_renew_within_days: "{{ lookup('quorum.kubeadm.option', 'renew_within_days') }}"
  tasks:
    - name: Monitors | Find a control plane node that can sign
      ansible.builtin.import_tasks: tasks/cluster/responding_host.yml
      vars:
        responding_candidates: "{{ __cluster.control_planes }}"

    - name: Monitors | Renew the client certificate
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_monitor
        tasks_from: certificate

- name: Approve the kubelets' serving certificates
  ansible.builtin.import_playbook: phases/approve_serving.yml
  vars:
    serving_hosts: "{{ groups['kube_renew'] | default([]) }}"
    serving_restarted: "{{ groups['kube_renew_kubelet'] | default([]) + groups['kube_renew_worker'] | default([]) }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_renew'] is undefined }}"
    verify_running_version: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e renew_allow_downtime=true  Old name of allow_downtime
