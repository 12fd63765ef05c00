---
- name: join | Check whether etcd can accept another member
  quorum.kubeadm.etcd_gate:
    action: add_learner
    name: "{{ inventory_hostname }}"
    peer_url: "https://{{ kube_node_address | quorum.kubeadm.host_port(2380) }}"
    resumes: "{{ kube_control_plane_resumes }}"
    wait_seconds: 60
  delegate_to: "{{ kube_control_plane_seed }}"
  when: __kube_control_plane_etcd_external | length == 0

# Earlier joins can take a long time, during which the Secrets can expire or be deleted.
- name: join | Check whether the token and the uploaded CAs are still valid
  quorum.kubeadm.certificate_key:
    state: verified
    kubeconfig: "{{ kube_control_plane_kubeconfig }}"
    endpoints: "{{ kube_control_plane_api_urls }}"
    key: "{{ (__kube_control_plane_key | mandatory(__kube_control_plane_join_hint)).key }}"
    token_id: "{{ (__kube_control_plane_token | mandatory(__kube_control_plane_join_hint)).token_id }}"
    ttl_minutes: "{{ kube_control_plane_credentials_minutes }}"
    least_minutes: 5
  register: __kube_control_plane_shared
  delegate_to: "{{ kube_api_via }}"
  failed_when: false # if they are not valid, the next task creates them again

- name: join | Recreate the expired credentials
  ansible.builtin.include_tasks: credentials.yml
  when: __kube_control_plane_shared.expires is not defined

- name: join | Read the files of a running control plane node
  quorum.kubeadm.component_files_info:
  register: __kube_control_plane_seed_files
  delegate_to: "{{ kube_control_plane_seed }}"
  no_log: true

- name: join | Write the audit policy, the encryption configuration and the components' files
  quorum.kubeadm.host_config:
    users: "{{ __kube_control_plane_etcd_users }}"
    directories: "{{ __kube_control_plane_directories + __kube_control_plane_etcd_directories + __kube_control_plane_joining.directories }}"
    files: >-
      {{ (__kube_control_plane_joining.files + __kube_control_plane_files + __kube_control_plane_secret_files)
         | unique(case_sensitive=true, attribute='path') }}

- name: join | Join the cluster, or report why it failed
  block:
    - name: join | Join the cluster as a control plane node
      quorum.kubeadm.kubeadm:
        action: join
        config: >-
          {{ __kube_control_plane_node | quorum.kubeadm.join_documents(
               __kube_control_plane_endpoint, kube_control_plane_ca_pem, control_plane=true) }}
        files_b64:
          - "{{ __kube_control_plane_seed_files.host_files | default('') }}"
          - "{{ __kube_control_plane_components.host_files }}"
        token: "{{ __kube_control_plane_token.token }}"
        certificate_key: "{{ __kube_control_plane_key.key }}"
        timeout: "{{ kube_control_plane_timeout }}"
  rescue:
    # kubeadm reports that etcd did not promote the new member, but not how far behind that member is.
    - name: join | Read the state of the new etcd member
      quorum.kubeadm.etcd_gate:
        action: promote
        name: "{{ inventory_hostname }}"
      register: __kube_control_plane_promotion
      delegate_to: "{{ kube_control_plane_seed }}"
      failed_when: false # only the message is used
      ignore_unreachable: true
      when: __kube_control_plane_etcd_external | length == 0

    # Only the join's next step applies.
    - name: join | Report both errors
      ansible.builtin.fail:
        msg: |-
          {{ ansible_failed_result.msg }}
          --- State of the new etcd member
          {{ __kube_control_plane_promotion.msg | default('No problem found') | regex_replace('(?s)\s*Next: .*', '') }}
