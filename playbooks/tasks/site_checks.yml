---
# Refuse what a later stage of site would refuse. Needs the plan. Changes nothing.
- name: site_checks | Check etcd's membership changes, backups, the renewal timer and monitoring
  ansible.builtin.import_tasks: check_stages.yml
  vars:
    __present: "{{ __plan.hosts | dict2items | rejectattr('value', 'equalto', 'unreachable') | map(attribute='key') | difference(__plan.idle) }}"
    __configured: "{{ __present | intersect(site_new | default(__present)) | difference(__plan.etcd_leave) }}"
    later_stages:
      etcd_members: "{{ __present | intersect(__cluster.etcd_hosts) }}"
      backups: >-
        {{ __configured | intersect(__cluster.control_planes + __cluster.etcd_hosts) | map('extract', hostvars)
           | selectattr('etcd_backup_enabled', 'defined') | map(attribute='inventory_hostname') | sort }}
      renewal_timer: "{{ __configured | intersect(__cluster.control_planes) }}"
      monitoring: "{{ __present | union(groups['kube_monitor']) if groups['kube_monitor'] | default([]) else [] }}"
    later_stages_replaced: "{{ site_removed_first | default('') }}"

# Not while the VIP is down: this run may be the repair, and webhooks may be failing until then.
- name: site_checks | Check that the API accepts the pod network and the add-ons
  ansible.builtin.include_tasks: site_dry_run.yml
  when:
    - __plan.state == 'existing' and __plan.vip_live
    - __plan.joined | length > 0 or __plan.etcd_leave | length > 0 or __plan.prepared | length < __plan.hosts | length
  run_once: true
