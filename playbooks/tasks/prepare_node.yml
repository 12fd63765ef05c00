---
- name: prepare_node | Install the binaries
  ansible.builtin.import_tasks: install_binaries.yml

- name: prepare_node | Configure the container runtime
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: prepare_node | Configure the kubelet
  ansible.builtin.import_tasks: configure_kubelet.yml

# On running nodes, upgrade_cni does this.
- name: prepare_node | Prepare a new node for Calico
  ansible.builtin.include_tasks: calico_host.yml
  when: kube_cni == 'calico' and __site.restarts
