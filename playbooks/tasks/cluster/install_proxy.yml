---
# Installs HAProxy on a running node that gets a local proxy. site does this while it prepares a machine.
- name: cluster | install_proxy | Install HAProxy
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: install
    rolespec_validate: false
  vars:
    kube_lb_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_lb_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"
    kube_lb_serves_vip: false
