---
# Starts the static pods that an interrupted restart has stopped, because a plan may need them for the API and for quorum.
# Include it after check_unfinished.yml, if that has found any.
- name: cluster | recover_pods | Start the static pods that an interrupted run has stopped
  quorum.kubeadm.static_pods_hold:
    state: recovered
  when: inventory_hostname in __unfinished.interrupted_restarts
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports a control plane that is still down

- name: cluster | recover_pods | Read the host's facts again
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    rolespec_validate: false
