---
argument_specs:
  main:
    short_description: Prepare a host for Kubernetes
    description: Installs the packages that Kubernetes needs, and sets kernel modules, sysctls, swap and the hostname.
    options:
      kube_host_os_family:
        description: Operating system family of the host.
        type: str
        default: Debian
        choices: [Debian, RedHat]
      kube_host_installed_packages:
        description: Packages that are already installed. The role installs only the missing ones.
        type: list
        elements: str
        default: []
      kube_host_kernel_packages:
        description: Packages with kernel modules that the host lacks, such as C(kernel-modules-extra) for its running kernel.
        type: list
        elements: str
        default: []
      kube_host_extra_packages:
        description:
          - Additional packages, installed before a machine joins. For iSCSI and NFS volumes, use V([open-iscsi, nfs-common]), or
            V([iscsi-initiator-utils, nfs-utils]) on RHEL.
          - They come from the host's own repositories with every C(kube_source), and are never upgraded or removed.
        type: list
        elements: str
        default: []
      kube_host_swap:
        description: V(off) turns swap off, now and after a reboot. V(keep) does not change it.
        type: str
        default: "off"
        choices: ["off", keep]
      kube_host_set_hostname:
        description: Set the hostname to the inventory name, unless that is an IP address.
        type: bool
        default: true
      kube_host_addon_modules:
        description: Set by the playbooks. The kernel modules that the add-ons need, which are loaded now and at boot.
        type: list
        elements: str
        default: []
      kube_host_sysctls:
        description:
          - Additional sysctls, or other values for those that the role sets.
          - The kernel uses either V(vm.dirty_background_bytes), which the role sets, or V(vm.dirty_background_ratio). If
            you set the latter, the role does not set the former.
        type: dict
        default: {}
      kube_host_files:
        description:
          - Files to write before containerd and the kubelet start, such as systemd drop-ins or a credential provider's configuration.
          - Missing directories are created. No service is restarted, and a file stays when you remove it from the list.
        type: list
        elements: dict
        default: []
        options:
          path:
            description: Absolute path. Do not list a file that a role writes.
            type: str
            required: true
          content:
            description: Content of the file.
            type: str
          secret_b64:
            description: Base64-encoded content that is never logged. Use it instead of C(content).
            type: str
            no_log: true
          mode:
            description: Octal mode in quotes. Defaults to V(0644), or V(0600) for a secret.
            type: str
      kube_cni:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [flannel, cilium, calico, manifest, none]
      kube_source:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [public, mirror, bundle]
      kube_source_packages:
        description: Shared variable. See the C(kube_inputs) role.
        type: bool
  firewall:
    short_description: (Internal) Open the cluster's ports in the host firewall
    description: Uses the firewall that is active on the host, and preserves its other rules.
    options:
      kube_host_firewall:
        description:
          - How to handle closed ports.
          - V(check) detects them before anything changes, and prints the commands to open them.
          - V(manage) opens them in firewalld, ufw or nftables for the cluster's machines, and closes them when a machine leaves.
          - V(ignore) skips the check.
        type: str
        default: check
        choices: [check, manage, ignore]
      kube_host_firewall_clients:
        description:
          - Networks and addresses outside the cluster that may reach the API on the load balancers, with
            O(kube_host_firewall=manage).
          - Include the machines where you run Ansible and kubectl.
        type: list
        elements: str
        default: []
      kube_host_packet_filter:
        description:
          - Drop traffic from outside the cluster to etcd, the kubelet, kube-proxy's health check and the overlay. With flannel,
            also drop it to the pod and Service networks. SSH, the API, NodePorts and host ports are not affected.
          - The playbooks apply this, because the role alone does not know the other machines.
        type: bool
        default: false
      kube_host_packet_filter_trusted:
        description: Networks and addresses outside the cluster that pass the packet filter, such as your own Prometheus.
        type: list
        elements: str
        default: []
      kube_host_firewall_openings:
        description: Set by the playbooks. All traffic to allow, in the format of M(quorum.kubeadm.host_firewall).
        type: list
        elements: dict
        default: []
