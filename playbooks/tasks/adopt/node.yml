---
# Gives a running node the files that site would have written. Containers keep running while the two services restart.
- name: adopt | node | Check that the node keeps its settings
  ansible.builtin.import_tasks: compare.yml

- name: adopt | node | Prepare the host
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_host
    rolespec_validate: false

- name: adopt | node | Install the binaries
  ansible.builtin.import_tasks: ../software/install_binaries.yml

# This comes before containerd's new configuration, which names a sandbox image.
- name: adopt | node | Load the images
  ansible.builtin.import_tasks: ../software/load_images.yml
  vars:
    __kube_bundle_has_joined: true
    # The add-ons are left to site.
    kube_addons: []

- name: adopt | node | Configure and restart containerd
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: adopt | node | Configure the kubelet
  ansible.builtin.import_tasks: ../kubelet/configure.yml

- name: adopt | node | Leave only the flags of a join in kubeadm's file, with the node's address
  quorum.kubeadm.adopt_node:
    state: joined
    node_ip: "{{ kube_node_ip | quorum.kubeadm.as_list }}"

- name: adopt | node | Restart the kubelet
  ansible.builtin.meta: flush_handlers

- name: adopt | node | Wait until the node is stable
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    tasks_from: settle
    rolespec_validate: false

- name: adopt | node | Take over the local proxy
  ansible.builtin.include_tasks: proxy.yml
  when: inventory_hostname in __cluster.local_proxies

- name: adopt | node | Prepare the control plane node
  when: inventory_hostname in __cluster.control_planes
  block:
    - name: adopt | node | Write the default audit policy, which is unused until the audit log is enabled
      quorum.kubeadm.host_config:
        directories:
          - path: /etc/kubernetes/audit
            mode: "0700"
        files:
          - path: /etc/kubernetes/audit/policy.yaml
            mode: "0600"
            content: "{{ lookup('ansible.builtin.template', playbook_dir ~ '/../roles/kube_control_plane/templates/audit-policy.yaml.j2') }}"
      when: not __adopt_survey.survey.cluster.has_audit_policy | default(false)

    - name: adopt | node | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: adopt | node | Store the patches that the manifests have
      quorum.kubeadm.kubeadm:
        action: files
        config: "{{ __kube_control_plane_init_documents }}"
      when: kube_control_plane_patches | default({}) | quorum.kubeadm.as_dict is truthy

    - name: adopt | node | Keep etcd from starting without its data, without a restart
      quorum.kubeadm.etcd_guard:

    - name: adopt | node | Install the eviction guard
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: eviction_guard
        rolespec_validate: false

- name: adopt | node | Record that the node is taken over
  quorum.kubeadm.adopt_node:
    state: taken
