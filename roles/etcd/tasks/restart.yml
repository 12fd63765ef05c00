---
- name: restart | Check whether the running configuration is outdated
  quorum.kubeadm.host_config:
    units: ["{{ __etcd_unit | combine({'reads': __etcd_unit.reads + etcd_restart_reads | quorum.kubeadm.as_list}) }}"]
  register: __etcd_restart
  changed_when: false # this call only reads

- name: restart | Restart after a safety check
  when: __etcd_stale_units | length > 0
  block:
    - name: restart | Prepare etcd to lose the member
      ansible.builtin.import_tasks: prepare_stop.yml
      vars:
        etcd_stop_has_peers: "{{ etcd_member_urls | quorum.kubeadm.as_list | length > 1 }}"

    - name: restart | Request the restart
      ansible.builtin.debug:
        msg: etcd restarts, because it runs with an outdated configuration.
      changed_when: true
      notify: Restart etcd

    - name: restart | Restart now, before the next member
      ansible.builtin.meta: flush_handlers

    - name: restart | Wait until the member is healthy
      quorum.kubeadm.etcd_info:
        endpoints: "{{ etcd_member_urls }}"
      register: __etcd_seen
      until: __etcd_seen.etcd.members | selectattr('name', 'equalto', inventory_hostname) | selectattr('healthy') | length == 1
      retries: "{{ etcd_wait_seconds | int * kube_timeout_factor | default(1) | int }}"
      delay: 1
