---
# Starts an API server that an interrupted run has stopped, and re-enables its HAProxy backends.
- name: encryption | resume | Find an API server that an interrupted run has stopped
  quorum.kubeadm.static_pods_hold:
    state: queried
  register: __rotate_pods
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # the plan reports this with everything else

- name: encryption | resume | Lock the host of the only API server
  quorum.kubeadm.run_lock:
    state: host_locked
  when: __cluster.control_planes | length == 1 and __rotate_pods.held | default([]) == ['kube-apiserver']

- name: encryption | resume | Start the API server with its current keys, and wait until it is healthy
  quorum.kubeadm.static_pods_hold:
    state: started
    components: [kube-apiserver]
  when: (__rotate_pods.held | default([]) or __rotate_pods.starting | default([])) == ['kube-apiserver']

- name: encryption | resume | Undo an interrupted run's drain in HAProxy
  ansible.builtin.import_tasks: ../service/undo_drain.yml
  vars:
    service_undo_seconds: 60
