---
# Waits until this machine is healthy, and returns it to service. It also finishes a machine that an interrupted run left out.
#   service_stops            as for leave.yml
#   service_rebooted         true if this run has asked the machine to reboot
#   service_version          the kubelet version to expect (kube_version)
#   service_stable_seconds, service_timeout   for a [machine]: how long it must stay healthy, and may take to get there
#   service_before_uncordon  a task file, relative to tasks/, to run once the node is stable
#   service_keeps_silence    true if the playbook expires the silence later, with silence_end.yml
#   service_incomplete, service_on_abort   as for abort.yml
# The result in leave.yml cannot be reused: a resumed run skips that file, and an operation may await more than it stopped.
- name: service | return | Plan the maintenance
  ansible.builtin.import_tasks: maintenance.yml

# A healthy machine must not stay out because a load balancer or another machine of its batch has failed.
- name: service | return | Wait for the machine, and send it API requests again
  ignore_unreachable: true # as in leave.yml
  block:
    - name: service | return | Start keepalived on a machine that does not reboot
      quorum.kubeadm.machine_step:
        step: start_keepalived
      register: __service_step
      when: __service.vip_peers is truthy and not service_rebooted | default(false)

    - name: service | return | Wait until the machine is back and healthy
      quorum.kubeadm.machine_wait:
        state: healthy
        rebooting: "{{ service_rebooted | default(false) }}"
        roles: "{{ __service.roles }}"
        node: "{{ inventory_hostname }}"
        version: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
        stable_seconds: "{{ service_stable_seconds | default(omit) }}"
        timeout: "{{ service_timeout | default(omit) }}"
      register: __service_wait
      when: __service.awaits == 'machine'

    - name: service | return | Restart the kubelet if it is outdated, and wait until the node is stable
      ansible.builtin.include_role:
        name: quorum.kubeadm.kubelet
        tasks_from: settle
        rolespec_validate: false
      vars:
        kubelet_settle_version: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
      when: __service.awaits == 'kubelet'

    - name: service | return | Wait until the etcd member is healthy
      quorum.kubeadm.etcd_info:
        endpoints: "{{ __cluster.etcd_urls }}"
        hashes: false
      register: __service_etcd
      until: inventory_hostname in __service_etcd.etcd.members | default([]) | selectattr('healthy') | map(attribute='name')
      retries: "{{ 60 * kube_timeout_factor | default(1) | int }}"
      delay: 2
      when: __service.stops_etcd

    - name: service | return | Re-enable the API server in HAProxy
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_lb
        tasks_from: restore
        apply:
          delegate_to: "{{ __service_balancer }}"
        rolespec_validate: false
      vars:
        kube_lb_server: "{{ inventory_hostname }}"
      loop: "{{ __service.restore_on }}"
      loop_control:
        loop_var: __service_balancer
  rescue:
    - name: service | return | Put the machine back if it is healthy, and stop
      ansible.builtin.include_tasks: abort.yml
      vars:
        service_changes:
          - "{{ __service_wait | default({}) }}"
          - "{{ __kubelet_settled | default({}) }}"
          - "{{ __service_etcd | default({}) }}"
        service_expects: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
        service_daemon_set_seconds: "{{ lookup('quorum.kubeadm.option', 'daemon_set_seconds') }}"

- name: service | return | Run the operation's tasks before the uncordon
  ansible.builtin.include_tasks: "../{{ service_before_uncordon }}.yml"
  when: service_before_uncordon is defined

- name: service | return | Wait for the DaemonSet pods, and uncordon
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: uncordoned
    daemon_set_seconds: "{{ lookup('quorum.kubeadm.option', 'daemon_set_seconds') }}"
    rebooted: "{{ service_rebooted | default(false) }}"
  register: __service_uncordon
  delegate_to: "{{ kube_api_via }}"
  when: __service.drains

- name: service | return | Run roll_after_tasks
  ansible.builtin.include_tasks: after_tasks.yml
  when: __roll_options.after_tasks | default([]) is truthy

- name: service | return | Expire the silence
  ansible.builtin.include_tasks: silence_end.yml
  when: __cluster.monitors is truthy and not service_keeps_silence | default(false)
