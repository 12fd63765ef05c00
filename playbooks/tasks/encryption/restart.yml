---
# Restarts one API server for enable_encryption.
#   __encryption_step   decrypting or encrypting
- name: encryption | restart | Read the key of another control plane node
  ansible.builtin.slurp:
    src: /etc/kubernetes/encryption/config.yaml
  register: __encryption_source
  delegate_to: "{{ __enable.plan.donor }}"
  when: __encryption_step == 'decrypting' and inventory_hostname != __enable.plan.donor
  no_log: true

- name: encryption | restart | Restart the API server
  quorum.kubeadm.encryption_enable:
    state: "{{ __encryption_step }}"
    source_b64: "{{ __encryption_source.content | default('') }}"
    timeout: "{{ kube_control_plane_pods_timeout | default(omit) }}"
