---
# An upgrade cannot run these two checks, because the new kubeadm and kubelet are not installed yet.
- name: restart | checks | Check that kubeadm accepts the configuration
  quorum.kubeadm.static_pods:
    config: "{{ __kube_control_plane_init_documents }}"
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    __kube_control_plane_kept_etcd: "{{ __plan.plan.kept_etcd }}"
  check_mode: true
  changed_when: false # a dry run
  when: inventory_hostname in __plan.plan.control_planes
  any_errors_fatal: true

- name: restart | checks | Check that the kubelets accept their settings
  ansible.builtin.import_tasks: ../kubelet/drop_ins.yml
  check_mode: true
  any_errors_fatal: true
