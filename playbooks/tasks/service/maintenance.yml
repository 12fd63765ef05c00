---
# Registers as __service what it takes to stop these parts of the host. Changes nothing.
#   service_stops, service_balancers   as for leave.yml
- name: service | maintenance | Find out what the machine's roles require
  quorum.kubeadm.step:
    name: maintenance_plan
    args:
      cluster: "{{ __cluster.layout }}"
      stops: "{{ service_stops + __roll_options.stops | default([]) }}"
      balancers: "{{ service_balancers | default(omit) }}"
  register: __service
