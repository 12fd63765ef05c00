---
# Renews files or the kubelet's certificate without stopping anything, see kube_control_plane_renew_stages.
- name: renewal | control_plane_files | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: renewal | control_plane_files | Renew the files
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: renew
    rolespec_validate: false

# The administrator's certificate may have expired, too.
- name: renewal | control_plane_files | Copy the kubeconfig to the Ansible host
  quorum.kubeadm.kubeconfig:
    dest: "{{ kube_kubeconfig }}"
    servers: "{{ __cluster.client_servers }}"
    ca_pem: "{{ '' if 'admin.conf' in __kube_control_plane_renewal.plan.renew else __kube_control_plane_renewal.ca_pem }}"
    endpoints: "{{ __cluster.api_urls }}"
  no_log: true
