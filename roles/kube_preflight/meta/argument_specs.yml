---
argument_specs:
  main:
    short_description: (Internal) Read the facts of a host in one call
    description:
      - Runs M(quorum.kubeadm.node_info) and registers the result as C(__kube_preflight_node). Changes nothing.
      - Does not fail for a host that does not respond. The entry point C(plan) reports it with all other findings.
    options:
      kube_preflight_api_urls: &api_urls
        description:
          - API URLs, such as C(https://ADDRESS:PORT), at the VIP and at each control plane node.
          - Every host requests them, so that an existing cluster is found even if only some hosts can reach it.
        type: list
        elements: str
        default: []
      kube_preflight_upgrade:
        description: Also read the facts that an upgrade needs.
        type: bool
        default: false
      kube_preflight_etcd_disk:
        description: Measure the disk of C(/var/lib/etcd), unless the host is already a node or an etcd member.
        type: bool
        default: false
      kube_preflight_packages:
        description: Additional packages whose installed version is returned.
        type: list
        elements: str
        default: []
      kube_preflight_addon_modules:
        description: Set by the playbooks. The kernel modules that the add-ons need.
        type: list
        elements: str
        default: []
      kube_preflight_arp_address:
        description: The address to probe for a conflict with another machine, or empty for no probe. On load balancers, the playbooks default it to the VIP.
        type: str
        default: ""
      kube_preflight_vrrp_listen_seconds:
        description: Seconds to listen for other VRRP routers, or V(0) to skip this check. On load balancers, the playbooks default it to V(1).
        type: float
        default: 0.0
      kube_preflight_lb_health_port:
        description: Port on which HAProxy answers keepalived's health checks, on load balancers.
        type: int
        default: 8405
      kube_preflight_settle_seconds:
        description: Seconds to wait for kubeadm if an interrupted run has left it running on the host.
        type: float
        default: 300.0
      kube_preflight_min_free_mib: &min_free
        description: Free space in MiB that a new node needs, by absolute path.
        type: dict
        default:
          /var/lib/containerd: 4096
          /var/lib/etcd: 2048
          /var/lib/kubelet: 1024
  plan:
    short_description: (Internal) Check all hosts of the play, and plan what happens to them
    description:
      - Prints one report with all findings, then the plan. Fails if a finding is fatal. Changes nothing.
      - Use it with C(run_once). Registers the result as C(__kube_preflight_plan) on every host.
    options:
      kube_preflight_groups:
        description: All hosts of the cluster in lists named C(control_plane), C(worker), C(lb) and C(etcd).
        type: dict
        default: {}
      kube_preflight_min_free_mib: *min_free
      kube_preflight_min_memory_mib_control_plane:
        description: Minimum memory of a control plane node, in MiB.
        type: int
        default: 1700
      kube_preflight_min_memory_mib_worker:
        description: Minimum memory of a worker, in MiB.
        type: int
        default: 700
      kube_preflight_min_memory_mib_etcd:
        description: Minimum memory of an external etcd host, in MiB. Use 8192 or more in production.
        type: int
        default: 500
      kube_preflight_min_cpus_control_plane:
        description: Minimum number of CPUs of a control plane node.
        type: int
        default: 2
      kube_preflight_kubelet_config:
        description:
          - The nodes' KubeletConfiguration. Preflight checks C(evictionHard), C(imageGCHighThresholdPercent) and
            C(failSwapOn), and uses the kubelet's defaults for missing ones.
        type: dict
        default: {}
      kube_preflight_controller_manager_args:
        description: Controller manager flags. Preflight checks the size of the pod network with C(node-cidr-mask-size-ipv4).
        type: dict
        default: {}
      kube_preflight_max_clock_skew_seconds:
        description: Maximum clock skew between any two hosts, in seconds. The check allows for the measurement error.
        type: float
        default: 2.0
      kube_preflight_swap:
        description: The value of C(kube_host_swap).
        type: str
        default: "off"
        choices: ["off", keep]
      kube_preflight_allow_cgroup_v1:
        description:
          - Allow hosts with cgroup v1. Kubernetes 1.35 and newer also need C(failCgroupV1=false) in
            C(kube_control_plane_kubelet_config), and C(SystemVerification) in C(kube_ignore_preflight_errors).
        type: bool
        default: false
      kube_preflight_allow_even:
        description: Warn about an even number of etcd members instead of refusing it.
        type: bool
        default: false
      kube_preflight_allow_no_lb:
        description: Warn about an empty C(kube_lb) group instead of refusing it. Set this for an external load balancer.
        type: bool
        default: false
      kube_preflight_allow_unsupported_os:
        description: Allow unsupported distributions.
        type: bool
        default: false
      kube_preflight_etcd_remove:
        description: Machines to remove from an external etcd. The playbook C(scale_etcd) sets it.
        type: list
        elements: str
        default: []
      kube_preflight_restore_ca:
        description: Certificate (PEM) of the CA of the cluster that is restored. The playbook C(restore_cluster) sets it.
        type: str
        default: ""
      kube_preflight_changes_endpoint:
        description: Accept an API endpoint that differs from the running cluster's. The playbook C(change_endpoint) sets it.
        type: bool
        default: false
      kube_preflight_quiet:
        description: Print the findings only if one is fatal. The playbook C(change_endpoint) sets it for its second preflight.
        type: bool
        default: false
      kube_preflight_replaced:
        description:
          - A machine that will be removed and reset before it joins again. It is checked as if this had already
            happened. The playbook C(replace_node) sets it.
        type: str
        default: ""
      kube_preflight_restores:
        description: The control plane node on which a lost cluster is restored first. The playbook C(restore_cluster) sets it.
        type: str
        default: ""
