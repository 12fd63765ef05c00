---
__kube_host_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ kube_host_os_family ~ '.yml') | from_yaml }}"
__kube_host_packages: "{{ (__kube_host_os.kube_host_packages + kube_host_extra_packages | quorum.kubeadm.as_list) | unique }}"
__kube_host_base_modules: [overlay, br_netfilter, nf_conntrack]
__kube_host_modules: "{{ (__kube_host_base_modules + kube_host_addon_modules | quorum.kubeadm.as_list) | unique }}"
__kube_host_sysctls:
  net.ipv4.ip_forward: "1"
  net.bridge.bridge-nf-call-iptables: "1"
  net.bridge.bridge-nf-call-ip6tables: "1"
  fs.inotify.max_user_instances: "8192"
  fs.inotify.max_user_watches: "524288"
  vm.overcommit_memory: "1"
  kernel.panic: "10"
  kernel.panic_on_oops: "1"
# Write image layers to disk continuously. By default the kernel buffers up to a tenth of memory before it flushes, and
# etcd then stalls on the disk.
__kube_host_writeback: "{{ {} if 'vm.dirty_background_ratio' in kube_host_sysctls else {'vm.dirty_background_bytes': '67108864'} }}"
# This is applied last. Enabling forwarding drops routes from router advertisements, unless accept_ra was raised first.
__kube_host_ipv6: "{{ {'net.ipv6.conf.all.forwarding': '1'} if ':' in kube_pod_cidr else {} }}"
__kube_host_all_sysctls: >-
  {{ __kube_host_sysctls | combine(__kube_host_writeback, kube_host_sysctls | quorum.kubeadm.as_dict, __kube_host_ipv6) }}
__kube_host_own_files:
  - path: /etc/tmpfiles.d/quorum-kubeadm.conf
    content: |
      # Kept by quorum.kubeadm.
      {% if kube_cni == 'flannel' %}
      # No pod keeps its network across a boot. A power cut can leave these files empty, and an empty one reserves
      # its address forever, or keeps its pod from starting.
      r! /var/lib/cni/flannel/*
      r! /var/lib/cni/networks/cbr0/[0-9a-f]*
      {% endif %}
  - path: /etc/modules-load.d/quorum-kubeadm.conf
    content: "{{ lookup('ansible.builtin.template', 'modules.conf.j2') }}"
  # At boot the last file wins, and 99-sysctl.conf is a link to /etc/sysctl.conf on many systems.
  - path: /etc/sysctl.d/99-zz-quorum-kubeadm.conf
    content: "{{ lookup('ansible.builtin.template', 'sysctl.conf.j2') }}"
