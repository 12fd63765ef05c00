---
# The API is down, so a dead worker must not hold up the run. It starts its kubelet when it comes back.
- name: restore | restart_kubelet | Check whether the machine is down
  quorum.kubeadm.step:
    name: host_probe
    args:
      hosts: ["{{ inventory_hostname }}"]
  register: __restore_probe

- name: restore | restart_kubelet | Restart the kubelet
  ansible.builtin.systemd_service:
    name: kubelet.service
    state: restarted
    no_block: true # the next plays wait for the pods
  register: __kubelet_restart
  # A fresh machine in the place of a lost worker has no kubelet yet.
  failed_when: __kubelet_restart is failed and 'Could not find the requested service' not in __kubelet_restart.msg
  when: __restore_probe.down is falsy
  ignore_unreachable: true
