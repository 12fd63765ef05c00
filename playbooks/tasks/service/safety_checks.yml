---
# Stops unless the cluster can do without the parts that maintenance.yml has selected. Changes nothing.
#   service_awaits_proxies   true to also wait until every local proxy has checked the other API servers
# An external etcd with one member down can still do without a control plane.
- name: service | safety_checks | Find a host that can query the external etcd
  ansible.builtin.include_tasks: ../cluster/responding_host.yml
  vars:
    responding_candidates: "{{ __cluster.etcd_hosts }}"
  when: __service.checks_control_plane and __cluster.external_etcd and inventory_hostname not in __cluster.leaving

- name: service | safety_checks | Check that it is safe to stop the control plane
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false
  vars:
    kube_control_plane_peers: "{{ __service.other_control_planes }}"
    kube_control_plane_balancers: "{{ __service.restore_on if __cluster.local_proxy_url else __cluster.load_balancers }}"
    kube_control_plane_gate_host: "{{ __responding.host if __cluster.external_etcd else __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    kube_control_plane_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
  when: __service.checks_control_plane and inventory_hostname not in __cluster.leaving

# The quorum that must remain after a removal is checked when the member is removed.
- name: service | safety_checks | Check that the API outlives the control plane
  when: __service.checks_control_plane and inventory_hostname in __cluster.leaving
  block:
    - name: service | safety_checks | Probe the control planes that stay
      quorum.kubeadm.control_plane_info:
        name: "{{ __service_peer }}"
      loop: "{{ __service.other_control_planes }}"
      loop_control:
        loop_var: __service_peer
      register: __service_staying
      delegate_to: "{{ __service_peer }}"
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the check below counts a host without a result as down

    - name: service | safety_checks | Stop if none of their API servers responds
      quorum.kubeadm.step:
        name: last_api_server_check
        args:
          others: "{{ __service_staying.results | map(attribute='control_plane', default={}) }}"

# Another control plane may have returned a moment ago. Asking each proxy would take a call to every worker.
- name: service | safety_checks | Let the local proxies notice the healthy API servers
  ansible.builtin.pause:
    seconds: "{{ __service.proxy_seconds }}"
  when: __service.proxy_seconds > 0 and service_awaits_proxies | default(false)

- name: service | safety_checks | Check that it is safe to stop the etcd member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ service_etcd_member | default(inventory_hostname) }}"
    endpoints: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    moves_leader: true
    wait_seconds: "{{ kube_control_plane_gate_seconds | default(60) }}"
  register: __service_step
  when: __service.checks_etcd

- name: service | safety_checks | Check that another load balancer can take the VIP
  when: __service.vip_peers is truthy
  block:
    - name: service | safety_checks | Read the state of the other load balancers
      quorum.kubeadm.machine_info:
        roles: [load_balancer]
      loop: "{{ __service.vip_peers }}"
      loop_control:
        loop_var: __service_peer
      register: __service_peers
      delegate_to: "{{ __service_peer }}"
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the check below counts a host without a result as down

    - name: service | safety_checks | Stop if none of them can serve the VIP
      quorum.kubeadm.machine_step:
        step: check_peers
        peers: "{{ __service_peers.results | map(attribute='machine', default={}) }}"
      register: __service_step
