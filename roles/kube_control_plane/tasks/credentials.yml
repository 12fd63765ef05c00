---
- name: credentials | Create a bootstrap token
  quorum.kubeadm.bootstrap_token:
    kubeconfig: "{{ kube_control_plane_kubeconfig }}"
    endpoints: "{{ kube_control_plane_api_urls }}"
    ttl_minutes: "{{ kube_control_plane_credentials_minutes }}"
  register: __kube_control_plane_token
  delegate_to: "{{ kube_api_via }}"
  no_log: true

- name: credentials | Create a certificate key
  quorum.kubeadm.certificate_key:
    state: present
  register: __kube_control_plane_key
  delegate_to: "{{ kube_api_via }}"
  no_log: true

- name: credentials | Upload the CAs, encrypted with the certificate key
  quorum.kubeadm.kubeadm:
    action: upload_certs
    config: "{{ __kube_control_plane_seed_documents }}"
    certificate_key: "{{ __kube_control_plane_key.key }}"
  delegate_to: "{{ kube_control_plane_seed }}"

- name: credentials | Check the uploaded CAs and shorten their lifetime
  quorum.kubeadm.certificate_key:
    state: verified
    kubeconfig: "{{ kube_control_plane_kubeconfig }}"
    endpoints: "{{ kube_control_plane_api_urls }}"
    key: "{{ __kube_control_plane_key.key }}"
    ttl_minutes: "{{ kube_control_plane_credentials_minutes }}"
  delegate_to: "{{ kube_api_via }}"

- name: credentials | Read the cluster's encryption configuration
  ansible.builtin.slurp:
    src: /etc/kubernetes/encryption/config.yaml
  register: __kube_control_plane_encryption
  delegate_to: "{{ kube_control_plane_seed }}"
  when: kube_control_plane_encryption_at_rest | bool
  no_log: true

# A snapshot from before enable_encryption brings back a configuration with which a new API server could not read Secrets.
- name: credentials | Make sure that kubeadm's stored configuration enables encryption
  quorum.kubeadm.encryption_enable:
    state: stored
  delegate_to: "{{ kube_control_plane_seed }}"
  when: kube_control_plane_encryption_at_rest | bool
