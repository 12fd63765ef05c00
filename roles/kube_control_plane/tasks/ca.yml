---
- name: ca | Install the cluster CA from the variables
  quorum.kubeadm.own_ca:
    purposes: [ca]
    restores: "{{ kube_control_plane_restores }}"
  when: kube_ca_cert is truthy

- name: ca | Create the cluster's CA
  quorum.kubeadm.kubeadm:
    action: ca
    config: "{{ __kube_control_plane_init_documents }}"
  register: __kube_control_plane_ca

# These come last: after an interruption, site would take an etcd CA without ca.crt for the remains of a cluster.
- name: ca | Install the other CAs from the variables
  quorum.kubeadm.own_ca:
    purposes: "{{ ['front-proxy'] + ([] if __kube_control_plane_etcd_external else ['etcd']) }}"
    restores: "{{ kube_control_plane_restores }}"
  when: kube_front_proxy_ca_cert is truthy or etcd_ca_cert | default('') is truthy
