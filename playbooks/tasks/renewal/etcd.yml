---
- name: renewal | etcd | Take the machine out of service
  ansible.builtin.include_tasks: ../service/leave.yml
  vars:
    service_stops: [] # the etcd role checks the quorum and moves the leader, if the member has to restart

- name: renewal | etcd | Renew the certificates, unless an earlier play already did
  ansible.builtin.include_tasks: etcd_files.yml
  when: __renewal.plan.mode != 'expired'

- name: renewal | etcd | Restart the member when it is safe
  ansible.builtin.import_role:
    name: quorum.kubeadm.etcd
    tasks_from: restart
    rolespec_validate: false
  vars:
    etcd_member_urls: "{{ __cluster.etcd_urls }}"
    etcd_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    etcd_restart_reads: [/etc/kubernetes/pki/etcd/server.crt, /etc/kubernetes/pki/etcd/peer.crt]

- name: renewal | etcd | Check the served certificates
  ansible.builtin.include_tasks: etcd_files.yml
  vars:
    renew_etcd_stages: [proof]

- name: renewal | etcd | Return the machine to service
  ansible.builtin.include_tasks: ../service/return.yml
  vars:
    service_stops: []
