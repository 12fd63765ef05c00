---
- name: Host | Install the packages that Kubernetes needs
  quorum.kubeadm.host_packages:
    names: "{{ __kube_host_packages + kube_host_kernel_packages | quorum.kubeadm.as_list }}"
    installed: "{{ kube_host_installed_packages }}"
    manager: "{{ __kube_host_os.kube_host_package_module }}"
  # The filter fails on an invalid file before the role's first change. Without preflight, nothing else would.
  when: kube_host_files | quorum.kubeadm.as_host_files is sequence

- name: Host | Set kernel modules, sysctls, swap and hostname
  quorum.kubeadm.host_config:
    receipt: {name: kube_host, known: "{{ kube_receipts }}"}
    packages: "{{ __kube_host_packages }}"
    hostname: "{{ inventory_hostname if kube_host_set_hostname | bool else omit }}"
    swap: "{{ kube_host_swap }}"
    kernel_modules: "{{ __kube_host_modules }}"
    sysctls: "{{ __kube_host_all_sysctls }}"
    directories:
      - path: /etc/modules-load.d
      - path: /etc/sysctl.d
      - path: /etc/tmpfiles.d
    files: "{{ __kube_host_own_files + kube_host_files | quorum.kubeadm.as_host_files }}"
    create_parents: true
    # Earlier releases used this file name.
    absent: [/etc/sysctl.d/99-quorum-kubeadm.conf]
    # After a switch to a bundle or to the release binaries, no task maintains the repository's key and login.
    prune: "{{ ['package_repository'] if kube_source == 'bundle' or not kube_source_packages | bool else [] }}"
  register: __kube_host_config
