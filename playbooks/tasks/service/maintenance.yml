---
# Registers as __service what it takes to stop these parts of the host, and which steps apply. Changes nothing.
# Its variables are those of leave.yml and return.yml.
- name: service | maintenance | Find out what the machine's roles require
  quorum.kubeadm.step:
    name: maintenance_plan
    args:
      stops: "{{ service_stops }}"
      balancers: "{{ service_balancers | default(omit) }}"
      # Read here, because a role's variable can be an old name of this option.
      allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
      gated: "{{ service_gated | default(true) }}"
      keeps_silence: "{{ service_keeps_silence | default(false) }}"
      hooks:
        before_drain: "{{ service_before_drain | default('') }}"
        after_drain: "{{ service_after_drain | default('') }}"
        before_uncordon: "{{ service_before_uncordon | default('') }}"
  register: __service
