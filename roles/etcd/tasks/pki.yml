---
# A CA from the variables is copied too, so that all members have the same file.
- name: pki | Read the CA
  ansible.builtin.slurp:
    src: "/etc/kubernetes/pki/etcd/{{ __etcd_file }}"
  loop: [ca.crt, ca.key]
  loop_control:
    loop_var: __etcd_file
  register: __etcd_ca_files
  delegate_to: "{{ etcd_ca_host }}"
  when: not (etcd_started | bool or etcd_ca_host == inventory_hostname)
  no_log: true

- name: pki | Install the CA from the variables
  quorum.kubeadm.own_ca:
    purposes: [etcd]
  when: __etcd_ca_files is skipped and etcd_ca_key is truthy

- name: pki | Create the certificates of this member
  quorum.kubeadm.kubeadm:
    action: etcd_certs
    config: "{{ __etcd_documents }}"
    key_group: "{{ __etcd_key_group }}"
    ca_cert: "{{ __etcd_ca_pair[0] or omit }}"
    ca_key: "{{ __etcd_ca_pair[1] or omit }}"
  register: __etcd_certs
