---
# Internal: approves the requests that restarted kubelets may have made. The closing verify reports what is still missing.
#   serving_hosts      the hosts of the operation, or none if it has changed nothing
#   serving_restarted  optional: the hosts whose kubelet may have no serving certificate

- name: Certificates | Approve the requests of restarted kubelets
  hosts: "{{ serving_hosts | default([]) }}"
  gather_facts: false
  run_once: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Certificates | Approve the requests
      ansible.builtin.include_tasks: ../tasks/cluster/approve_serving.yml
      vars:
        serving_expected: "{{ serving_restarted | default([]) | select('in', __cluster.nodes) | list }}"
        serving_optional: true
      when: kube_kubelet_serving_certificates | bool
