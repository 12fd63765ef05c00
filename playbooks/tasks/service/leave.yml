---
# Takes this machine out of service, if that is safe. Every operation uses this file, and return.yml afterwards.
#   service_stops         what the operation stops: a list of pods, kubelet, api_server, etcd and vip, or [machine]
#   service_evicts        false to only cordon a node whose kubelet cannot stop its pods
#   service_gated         false not to wait for the add-ons' gates
#   service_before_drain  a task file, relative to tasks/, to run once the first safety check has passed
#   service_after_drain   a task file to run after the drain, while the API server and etcd still serve
#   service_etcd_urls     etcd's endpoints, if they differ from the inventory's
#   service_etcd_member   the name of the machine's etcd member, if it differs from the inventory's
#   service_balancers     the load balancers to drain the API server on, if some are known to be down
#   service_on_abort      as for abort.yml
# service_after_drain registers a task that changes the machine as __service_change. Other remote tasks register __service_step, so
# that abort.yml can tell why a host was unreachable.
- name: service | leave | Plan the maintenance
  ansible.builtin.import_tasks: maintenance.yml

- name: service | leave | Wait for the add-ons
  ansible.builtin.import_tasks: ../addons/gates.yml
  when: __service.drains and service_gated | default(true)

# Ansible runs no rescue for an unreachable host. With ignore_unreachable, the play's any_errors_fatal turns it into a failure.
- name: service | leave | Take the machine out of service, or put it back
  ignore_unreachable: true
  block:
    # A removal silences its machines earlier, together with the dead ones.
    - name: service | leave | Silence the machine's alerts
      ansible.builtin.include_tasks: silence.yml
      when: __cluster.monitors is truthy and inventory_hostname not in __cluster.leaving

    - name: service | leave | Run roll_before_tasks
      ansible.builtin.include_tasks: before_tasks.yml
      when: __roll_options.before_tasks | default([]) + __roll_options.after_tasks | default([]) != []

    - name: service | leave | Undo an interrupted run's drain in HAProxy
      ansible.builtin.include_tasks: undo_drain.yml
      when: __service.drain_on is truthy and inventory_hostname not in __cluster.leaving

    - name: service | leave | Check that it is safe to stop the machine
      ansible.builtin.include_tasks: safety_checks.yml
      vars:
        service_awaits_proxies: true
      when: __service.has_checks

    - name: service | leave | Run the operation's tasks before the drain
      ansible.builtin.include_tasks: "../{{ service_before_drain }}.yml"
      when: service_before_drain is defined

    # This comes before HAProxy, so that the API server stays in service if a PodDisruptionBudget blocks the drain.
    - name: service | leave | Cordon and drain
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        state: "{{ 'drained' if service_evicts | default(true) else 'cordoned' }}"
        policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
        drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
        drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
        unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
        record_daemon_sets: true
        variable_prefix: drain_
      register: __service_drain
      delegate_to: "{{ kube_api_via }}"
      when: __service.drains

    - name: service | leave | Run the operation's tasks after the drain
      ansible.builtin.include_tasks: "../{{ service_after_drain }}.yml"
      when: service_after_drain | default('') is truthy

    - name: service | leave | Withdraw the machine from HAProxy, etcd's leadership and the VIP
      ansible.builtin.import_tasks: withdraw.yml

    - name: service | leave | Run roll_drained_tasks
      ansible.builtin.include_tasks: drained_tasks.yml
      when: __roll_options.drained_tasks | default([]) is truthy
  rescue:
    - name: service | leave | Put the machine back, and stop
      ansible.builtin.include_tasks: abort.yml
      vars:
        service_changes: ["{{ __service_change | default({}) }}"]
        service_rebooted: false
