---
- name: ca | Install the CA from the variables
  quorum.kubeadm.own_ca:
    purposes: [etcd]
  when: etcd_ca_cert is truthy or etcd_ca_key is truthy

- name: ca | Create the CA
  quorum.kubeadm.kubeadm:
    action: etcd_ca
    config: "{{ __etcd_documents }}"
  register: __etcd_ca
