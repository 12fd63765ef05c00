---
# Runs on a host with an etcd member. etcd rejects writes while either alarm is active, and a snapshot restores its alarms too.
- name: restore | free_etcd_space | Clear the CORRUPT alarm if all members have the same data
  quorum.kubeadm.etcd_maintenance:
    action: disarm
    alarm: CORRUPT

- name: restore | free_etcd_space | Compact, defragment and clear the NOSPACE alarm
  quorum.kubeadm.etcd_maintenance:
    action: auto
    allow_downtime: true # nothing can be written anyway
    wait_seconds: 900 # a large database on a slow disk
  register: __etcd_space
  # A restored cluster must start even if etcd is still full, so that the operator can delete objects.
  ignore_errors: "{{ __is_restored | default(false) }}" # noqa: ignore-errors - the end of the restore names the next command
