---
# These roles need a whole cluster, so they share one run of site: kube_control_plane, kube_worker, kube_cni,
# kube_certificates and kube_monitor. The load balancer is the monitor.
- name: Converge the cluster
  ansible.builtin.import_playbook: quorum.kubeadm.site
  vars:
    kube_preflight_allow_even: true
    verify_probe_pods: false

- name: Converge with a custom CNI manifest
  hosts: cp1
  gather_facts: false
  vars:
    kube_cni: manifest
    kube_cni_manifest: "{{ playbook_dir }}/files/own.yaml"
  tasks:
    - name: Pod network | Apply the custom manifest
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_cni

- name: Check the certificates
  ansible.builtin.import_playbook: quorum.kubeadm.certificates
