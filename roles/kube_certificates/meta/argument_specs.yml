---
argument_specs:
  main:
    short_description: Read every certificate of a host
    description:
      - Runs M(quorum.kubeadm.certificate_info) and registers the result as C(__kube_certificates_info). It does not use
        the Kubernetes API.
      - If a host is unreachable, the run continues, and the C(report) entry point lists that host.
    options:
      kube_certificates_host_roles:
        description: Roles of the host in the cluster. They determine which certificates it should have.
        type: list
        elements: str
        choices: [control_plane, worker, etcd, load_balancer, monitor]
        required: true
      kube_certificates_address:
        description: The host's own address. Its ports are checked there, and its certificates must be valid for it.
        type: str
        default: ""
      kube_certificates_api_names:
        description: Names and addresses that the API server's certificate must be valid for, for example the VIP.
        type: list
        elements: str
        default: []
      kube_certificates_timeout:
        description: Seconds to wait for a port to respond. All ports are probed in parallel.
        type: float
        default: 3.0
      kube_certificates_metrics_dir:
        description:
          - Directory that node_exporter's textfile collector reads, for example C(/var/lib/prometheus/node-exporter).
            It must exist on every host. If it is empty, no metrics are written.
          - The file is C(quorum_kubeadm_certificates.prom) with mode 0644. It is replaced atomically, and only when its
            content changes.
        type: str
        default: ""
      kube_api_bind_port:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
  timer:
    short_description: (Internal) Let a host renew its certificates automatically
    description:
      - Installs a tool and a systemd timer that renew certificates with the same code and safety checks as C(renew_certificates),
        but without Ansible. The timer changes nothing while another run holds the cluster lock. It is stopped if
        O(kube_certificates_renewal_timer=false).
      - With C(kube_kubelet_serving_certificates), it also approves the kubelets' requests that match a known node.
      - Expired certificates, and certificates that another host's CA must sign, still need the playbook. They are listed in the
        journal of C(quorum-kubeadm-certificates).
    options:
      kube_certificates_host_roles:
        description: Roles of the host in the cluster. They determine which certificates it should have.
        type: list
        elements: str
        choices: [control_plane, worker, etcd, load_balancer, monitor]
        required: true
      kube_certificates_metrics_dir:
        description:
          - Directory that node_exporter's textfile collector reads, for example C(/var/lib/prometheus/node-exporter).
            It must exist on every host. If it is empty, no metrics are written.
          - The file is C(quorum_kubeadm_certificates.prom) with mode 0644. It is replaced atomically, and only when its
            content changes.
        type: str
        default: ""
      kube_certificates_renewal_timer:
        description: Enable the renewal timer. If the inventory does not set this, C(site) leaves the timer unchanged.
        type: bool
        default: false
      kube_certificates_renewal_schedule:
        description: Timer schedule, in systemd C(OnCalendar) format. All hosts can share one schedule, because they take turns.
        type: str
        default: "*-*-* 01:00:00 UTC"
      kube_certificates_renewal_within_days:
        description:
          - Renew certificates that expire within this many days. A certificate is not due before two thirds of its lifetime have
            passed.
        type: int
        default: 60
      kube_certificates_renewal_allow_downtime:
        description: Whether the timer may interrupt the API and etcd, unattended, when the host is the only control plane node.
        type: bool
        default: false
      kube_certificates_renewal_endpoints:
        description: API server URLs, with the local proxy or the VIP first. The cluster lock is stored in the API.
        type: list
        elements: str
        default: []
      kube_certificates_renewal_balanced:
        description: Whether HAProxy serves the first of these URLs. Two API servers must then be in service.
        type: bool
        default: true
  report:
    short_description: Report on the certificates of all hosts in the play
    description:
      - Prints one table with the certificates of all hosts, followed by any problems. Fails if a certificate is broken or about
        to expire. Changes nothing.
      - Run it once per play, after C(main).
    options:
      kube_certificates_hosts:
        description: All hosts of the cluster. The report names those that are missing from the play.
        type: list
        elements: str
        default: []
      kube_certificates_warn_days:
        description: Warn about certificates that expire within this number of days.
        type: float
        default: 30.0
      kube_certificates_fail_days:
        description: Fail if a certificate expires within this many days. This also applies to C(verify).
        type: float
        default: 7.0
      kube_certificates_output:
        description: V(table) prints a table. V(json) prints one JSON document, on a line that begins with C({"certificates":).
        type: str
        choices: [table, json]
        default: table
      kube_certificates_output_file:
        description: File on the Ansible host for the JSON document. If it is empty, no file is written.
        type: str
        default: ""
