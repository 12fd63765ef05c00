---
# The last steps of leave.yml: stops the machine's API server, etcd member and load balancer from serving clients.
# A drain can take an hour, during which another machine may have failed.
- name: service | withdraw | Check again that it is safe to stop the machine
  ansible.builtin.include_tasks: safety_checks.yml
  when: >-
    __service.has_checks
    and (__service.drains or service_after_drain | default('') is truthy or __roll_options.drained_tasks | default([]) is truthy)

- name: service | withdraw | Drain the API server in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: drain
    apply:
      delegate_to: "{{ __service_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
    # A removal does not stop the API server before its etcd member, so requests on open connections would hang.
    kube_lb_close_sessions: "{{ inventory_hostname in __cluster.leaving }}"
  loop: "{{ __service.drain_on }}"
  loop_control:
    loop_var: __service_balancer

- name: service | withdraw | Transfer etcd leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ service_etcd_member | default(inventory_hostname) }}"
    endpoints: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
  register: __service_step
  when: __service.moves_leader

- name: service | withdraw | Check that etcd is ready to lose the member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ service_etcd_member | default(inventory_hostname) }}"
    endpoints: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    wait_seconds: 60
  register: __service_step
  when: __service.moves_leader

- name: service | withdraw | Move the VIP away
  ansible.builtin.import_tasks: release_vip.yml
