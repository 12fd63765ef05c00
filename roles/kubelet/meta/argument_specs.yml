---
argument_specs:
  main:
    short_description: Configure the kubelet service
    description: Installs and enables the service, but leaves starting it to kubeadm. Changes nothing in the cluster.
    options:
      kubelet_os_family:
        description: Operating system family of the host.
        type: str
        default: Debian
        choices: [Debian, RedHat]
      kubelet_restarts:
        description:
          - Whether the kubelet is restarted after its configuration has changed. Playbooks that restart nodes one at a
            time turn this off.
        type: bool
        default: true
      kubelet_config:
        description:
          - KubeletConfiguration fields for a pool or a host, merged over C(kube_control_plane_kubelet_config).
            C(rolling_restart) applies a change to a running node.
        type: dict
        default: {}
      kubelet_reserve_resources:
        description:
          - Whether to reserve CPU and memory for the system, in proportion to the machine. V(true), V(false) or V(auto).
          - V(auto) is on in new clusters, and off in clusters that were created before this variable existed.
        type: raw
        default: auto
      kubelet_graceful_shutdown:
        description:
          - Whether the kubelet delays a shutdown by up to 45 seconds to stop its pods. V(true), V(false) or V(auto).
          - V(auto) is on in new clusters, and off in clusters that were created before this variable existed.
        type: raw
        default: auto
      kubelet_cloud_provider:
        description:
          - With V(external), a new node is tainted until a cloud controller manager has initialized it. Install one with
            C(kube_addons).
        type: str
        default: none
        choices: [none, external]
      kubelet_cluster_config:
        description: Set by the playbooks. The fields that kubeadm distributes to all nodes. Defaults never override them.
        type: dict
        default: {}
      kubelet_cluster_defaults:
        description:
          - Set by the playbooks. What V(auto) turns on for a node that has not joined yet, V(reserve_resources) and
            V(graceful_shutdown). A node that has joined keeps its record.
        type: list
        elements: str
        default: []
      kubelet_extra_args:
        description: Command-line flags, for settings that KubeletConfiguration does not have.
        type: list
        elements: str
        default: []
      kubelet_oom_score_adjust:
        description: OOM score adjustment of the service. The lower the value, the later the kernel kills the kubelet when memory runs out.
        type: int
        default: -999
      kubelet_limit_nofile:
        description: Open file limit of the service.
        type: int
        default: 1048576
      kube_node_labels:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
  config:
    short_description: (Internal) Write only the drop-in files of the KubeletConfiguration
    description: Does not restart the kubelet. Does not connect to a node that has neither settings nor drop-in files.
    options:
      kubelet_drop_ins:
        description: Set by the playbooks. The drop-in files that the node has now.
        type: list
        elements: str
        default: []
  compare:
    short_description: (Internal) Compare another tool's configuration with the role's
    description: Fails if the role would change a field or a flag of the running kubelet. Leaves the node as it is.
    options: {}
  settle:
    short_description: (Internal) Restart an outdated kubelet and wait until the node is stable
    description:
      - Restarts the kubelet if it does not run the installed version and configuration. Then waits until everything on
        the node has been healthy for a while.
    options:
      kubelet_restart:
        description: Whether the kubelet is restarted even if it is up to date.
        type: bool
        default: false
      kubelet_stable_seconds:
        description: How long everything on the node must stay healthy, in seconds. The kubelet starts static pods with a delay.
        type: int
        default: 15
      kubelet_settle_timeout:
        description: Seconds to wait for the node to become stable after an upgrade or a restart.
        type: int
        default: 180
      kubelet_settle_version:
        description: The version that the kubelet must report.
        type: str
        default: "{{ kube_version | quorum.kubeadm.as_version }}"
