---
- name: thanos_install | Create the directories, and write the bucket's CA
  quorum.kubeadm.host_config:
    directories:
      - path: /usr/local/lib/quorum-kubeadm
      - path: "{{ __kube_monitor_thanos_programs }}"
      - path: /etc/quorum-kubeadm
      - path: "{{ __kube_monitor_directory }}"
      - path: "{{ __kube_monitor_thanos_directory }}"
    files: "{{ [{'path': __kube_monitor_path, 'content': __kube_monitor_pem}] if __kube_monitor_pem else [] }}"
  vars:
    __kube_monitor_path: "{{ __kube_monitor_thanos_directory }}/bucket-ca.crt"
    __kube_monitor_pem: "{{ (kube_monitor_thanos_s3 | quorum.kubeadm.as_dict).ca | default('') }}"

- name: thanos_install | Download the release
  quorum.kubeadm.release_files:
    dest: "{{ __kube_monitor_thanos_programs }}"
    # The module only records this version, to notice a change.
    kube_version: "{{ __kube_monitor_thanos.download.file.version }}"
    arch: "{{ __kube_monitor_thanos.download.arch }}"
    files: ["{{ __kube_monitor_thanos.download.file }}"]
    ca_pem: "{{ kube_source_ca }}"
    logins: "{{ kube_source_logins | quorum.kubeadm.release_logins }}"
    proxy: "{{ (kube_source_proxy | quorum.kubeadm.source_proxy(__kube_monitor_direct)).option }}"
  vars:
    __kube_monitor_direct:
      urls: ["{{ kube_source_files }}"]
      own: "{{ kube_source_no_proxy | quorum.kubeadm.as_list }}"
  when: __kube_monitor_thanos.download | length > 0

- name: thanos_install | Copy the binary from the Ansible host
  ansible.builtin.copy:
    src: "{{ kube_monitor_thanos_file | expanduser }}"
    dest: "{{ __kube_monitor_thanos.binary }}"
    mode: "0755"
  when: __kube_monitor_thanos.download | length == 0

- name: thanos_install | Check that Thanos can list the bucket
  quorum.kubeadm.thanos_bucket:
    binary: "{{ __kube_monitor_thanos.binary }}"
    secret_b64: "{{ __kube_monitor_thanos_bucket }}"
