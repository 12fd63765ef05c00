---
# Runs on a control plane, after the restore of a snapshot from before migrate_cni.
- name: restore | cilium | Replace the pod network
  vars:
    # The controller may not have a kubeconfig for a rebuilt cluster yet.
    kube_api_via: "{{ inventory_hostname }}"
    kube_cni_kubeconfig: "{{ __kube_api_kubeconfig }}"
    kube_cni_api_urls: "{{ __cluster.api_urls }}"
    kube_cni_nodes: "{{ __cluster.nodes | length }}"
  block:
    - name: restore | cilium | Install Cilium
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_cni
        rolespec_validate: false
      vars:
        kube_cni_upgrades: true
      when: __reconcile.plan.installs

    - name: restore | cilium | Remove flannel
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_cni
        tasks_from: remove
        rolespec_validate: false
      vars:
        kube_cni_removed: flannel
        kube_cni_restored: true
      # A dry run has not installed Cilium.
      when: not ansible_check_mode
