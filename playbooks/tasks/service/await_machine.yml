---
- name: service | await_machine | Wait until the machine is back and healthy
  quorum.kubeadm.machine_wait:
    state: healthy
    rebooting: "{{ service_rebooted | default(false) }}"
    roles: "{{ __service.roles }}"
    node: "{{ inventory_hostname }}"
    version: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
    stable_seconds: "{{ service_stable_seconds | default(omit) }}"
    timeout: "{{ service_timeout | default(omit) }}"
  register: __service_wait
