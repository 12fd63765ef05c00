---
# kubeadm replaces the CoreDNS Deployment. With the patch, no pod ever runs with its default memory limit.
- name: addons | Write the patch for CoreDNS
  quorum.kubeadm.host_config:
    directories:
      - path: &directory /run/quorum-kubeadm-coredns
        mode: "0700"
    files:
      - path: /run/quorum-kubeadm-coredns/corednsdeployment+json.json
        content: "{{ kube_control_plane_coredns_patch | quorum.kubeadm.as_list | to_json }}\n"
  when: kube_control_plane_coredns_patch | quorum.kubeadm.as_list is truthy

- name: addons | Upgrade CoreDNS and kube-proxy
  quorum.kubeadm.kubeadm:
    action: upgrade_addons
    config: >-
      {{ __kube_control_plane_upgrade_documents
         | map('combine', __kube_control_plane_patched if kube_control_plane_coredns_patch | quorum.kubeadm.as_list else {},
               recursive=true) }}
  vars:
    __kube_control_plane_patched:
      node:
        patches:
          directory: *directory
