---
# Internal: registers the cluster's layout as __cluster on every host. Changes nothing.
# Import it again wherever the set of leaving hosts changes, and never with `when`: a skipped task would overwrite __cluster.
#   removal_nodes      hosts that are leaving the cluster
#   site_etcd_remove   machines that are leaving an external etcd

- name: Start | Derive the cluster's layout
  hosts: >-
    {{ [] if __imported | default(false)
       else ['kube_control_plane', 'kube_lb', 'kube_node', 'etcd', 'kube_monitor'] | select('in', groups) | list }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Start | Derive the layout
      ansible.builtin.import_tasks: ../tasks/cluster/layout.yml
