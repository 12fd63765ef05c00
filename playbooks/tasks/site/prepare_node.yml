---
- name: site | prepare_node | Install the binaries
  ansible.builtin.import_tasks: ../software/install_binaries.yml

- name: site | prepare_node | Configure the container runtime
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: site | prepare_node | Configure the kubelet
  ansible.builtin.import_tasks: ../kubelet/configure.yml

# On running nodes, upgrade_cni does this.
- name: site | prepare_node | Prepare a new node for Calico
  ansible.builtin.include_tasks: ../pod_network/calico_host.yml
  when: kube_cni == 'calico' and __site.restarts
