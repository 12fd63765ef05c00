---
# Reads everything that the plan of a rolling operation needs. Changes nothing. The plan's step turns the results into a
# ClusterSnapshot, and reports whatever did not respond. Each part lists its variables.
#   inspect_balancers   optional: false if the plan does not need the state of HAProxy
#   inspect_drains      optional: false if the operation evicts no pod
#   inspect_pools       optional: whether pools and task files apply (inspect_drains)
- name: inspect | Read the hosts
  ansible.builtin.import_tasks: inspect/hosts.yml

- name: inspect | Read the API, etcd and the add-ons
  ansible.builtin.import_tasks: inspect/cluster.yml

- name: inspect | Read the state of HAProxy
  quorum.kubeadm.lb_backend:
    state: queried
  loop: "{{ __cluster.load_balancers if inspect_balancers | default(true) else [] }}"
  loop_control:
    loop_var: __balancer
  delegate_to: "{{ __balancer }}"
  register: __inspected_balancers
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # the plan reports this with everything else

- name: inspect | Check which pods can be evicted
  ansible.builtin.import_tasks: inspect/drains.yml
  vars:
    inspect_drained: "{{ __inspection.drainable if inspect_drains | default(true) else [] }}"

# These tasks run on every host, so they are included only if the user has set one of their options.
- name: inspect | Check the pools and task files
  ansible.builtin.include_tasks: roll/options.yml
  vars:
    roll_default_batch: "{{ lookup('quorum.kubeadm.option', 'roll_batch') }}"
  when: __inspection.has_pool_options and inspect_pools | default(inspect_drains) | default(true)
