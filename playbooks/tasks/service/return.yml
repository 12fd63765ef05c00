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

- name: service | return | Return the machine to service
  ansible.builtin.import_tasks: return_steps.yml
