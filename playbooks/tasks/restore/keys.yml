---
# The key that encrypts new data stays the same, so an interrupted run does no harm. API servers read the file when
# they start. A key passes through the controller's memory only if this host has no copy of it.
- name: restore | keys | Read the keys that only other control plane nodes have
  ansible.builtin.slurp:
    src: "{{ __key.source_path }}"
  loop: "{{ __added_keys }}"
  loop_control:
    loop_var: __key
  register: __restore_key_files
  delegate_to: "{{ __key.source_host }}"
  when: __key.source_host != inventory_hostname
  no_log: true

- name: restore | keys | Add the keys to the encryption configuration
  quorum.kubeadm.encryption_key:
    state: present
    path: "{{ __key.path }}"
    keys: "{{ __key.order }}"
    source: "{{ __key.source_path if __key.source_host == inventory_hostname else omit }}"
    source_b64: "{{ __restore_key_files.results[__index].content | default(omit) }}"
  loop: "{{ __added_keys }}"
  loop_control:
    loop_var: __key
    index_var: __index
    label: "{{ __key.name }}"
