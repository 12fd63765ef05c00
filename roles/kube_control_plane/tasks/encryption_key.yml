---
- name: encryption_key | Read the encryption keys of another control plane node
  ansible.builtin.slurp:
    src: /etc/kubernetes/encryption/config.yaml
  register: __kube_control_plane_keys_source
  delegate_to: "{{ kube_control_plane_keys_source_host or inventory_hostname }}"
  when: kube_control_plane_keys_source_host not in ['', inventory_hostname]
  no_log: true

# The file is written only while the API server is stopped, so a running one always has the keys that are in the file.
- name: encryption_key | Stop the API server
  quorum.kubeadm.static_pods_hold:
    state: stopped
    temporary: true
    components: [kube-apiserver]
    timeout: "{{ kube_control_plane_pods_timeout }}"

- name: encryption_key | Write the encryption keys in their new order
  quorum.kubeadm.encryption_key:
    state: present
    keys: "{{ kube_control_plane_keys }}"
    make: "{{ kube_control_plane_keys_make }}"
    unused: "{{ kube_control_plane_keys_unused }}"
    source_b64: "{{ __kube_control_plane_keys_source.content | default('') }}"
  register: __kube_control_plane_keys

- name: encryption_key | Start the API server with these keys
  quorum.kubeadm.static_pods_hold:
    state: started
    components: [kube-apiserver]
    timeout: "{{ kube_control_plane_pods_timeout }}"
