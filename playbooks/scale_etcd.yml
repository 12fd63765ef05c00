---
# Makes an external etcd cluster match the etcd group: new machines join, and the members that you name leave.
# Changes: Everything that site changes, and the machines that leave.
#   --check                     Print all findings and the plan
#   -e etcd_remove=etcd4,etcd5  Members to remove, separated by commas
# It also accepts the options of site.
# `make docs` generates this comment from scale_etcd.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: scale_etcd
    site_etcd_remove: "{{ lookup('quorum.kubeadm.option', 'etcd_remove') }}"

- name: Scale etcd
  ansible.builtin.import_playbook: site.yml
  vars:
    __imported: true
    site_etcd_remove: "{{ lookup('quorum.kubeadm.option', 'etcd_remove') }}"
