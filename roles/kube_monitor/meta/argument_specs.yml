---
argument_specs:
  main:
    short_description: (Internal) Monitor the cluster from this host
    description:
      - Writes configuration, targets, rules and dashboards to C(/etc/quorum-kubeadm/monitoring), and starts the distribution's
        Prometheus and Alertmanager. Their web interfaces listen only on loopback. With two monitors, Alertmanager also listens on
        port 9094 of the host's address, which only the monitors can reach.
      - The entry points C(certificate) and C(machine) must run first.
    options:
      kube_monitor_hosts:
        description: Address and roles of every host, from the C(monitoring_plan) module.
        type: dict
        required: true
      kube_monitor_ca: &ca
        description: The cluster's CA certificate (PEM, public).
        type: str
        required: true
      kube_monitor_peers:
        description: Addresses of the other monitors. Their Alertmanagers form a cluster on port 9094, which is closed to all other addresses.
        type: list
        elements: str
        default: []
      kube_monitor_installed_packages: &installed_packages
        description: Packages that are already installed, as reported by node_info.
        type: list
        elements: str
        default: []
      kube_monitor_http2_option:
        description:
          - Whether Prometheus supports the C(enable_http2) option, which was added in 2.35. On older versions, such as the one
            in Ubuntu 22.04, HTTP/2 is disabled with an environment variable instead.
        type: bool
        default: true
      kube_monitor_server:
        description:
          - Run Prometheus and Alertmanager on this host. If V(false), the host gets only the files and the client
            certificate, for use with your own Prometheus.
        type: bool
        default: true
      kube_monitor_retention:
        description: How long Prometheus retains samples, as a duration such as V(30d) or V(1y).
        type: str
        default: 30d
      kube_monitor_receivers:
        description:
          - Alert receivers by severity. V(page) needs attention now, V(ticket) can wait for working hours, and V(none) always
            fires, for a dead man's switch. Each value is an Alertmanager receiver without its name. If no receiver is set,
            alerts appear only on the dashboard. Mark Alertmanager's own templates with C(!unsafe).
        type: dict
        default: {}
        no_log: true
      kube_monitor_rule_files:
        description: Absolute paths of Prometheus rule files on the Ansible host. Ansible does not expand the templates in them.
        type: list
        elements: str
        default: []
      kube_monitor_extra_metrics:
        description:
          - More metrics to keep, as a list of names for each job. C(*) is a wildcard. The jobs are C(kube-api), C(kube-vip),
            C(kube-controller-manager), C(kube-scheduler), C(kube-etcd), C(kube-kubelet) and C(kube-haproxy).
        type: dict
        default: {}
      kube_monitor_gossip_tls: &gossip_tls
        description:
          - Protect the connection between the monitors' Alertmanagers with mutual TLS. Set it for all monitors. It needs
            Alertmanager 0.24 or newer, which Ubuntu 22.04 does not have.
        type: bool
        default: false
      kube_monitor_thanos: &thanos
        description:
          - Run Thanos on the monitors. It keeps samples in S3, and merges those of both monitors in one query endpoint on
            port 10904 of the loopback interface. Setting it back to V(false) removes Thanos and leaves the bucket as it is.
        type: bool
        default: false
      kube_monitor_thanos_s3:
        description:
          - The bucket for Thanos. C(bucket) must exist. Set C(endpoint) to the service's URL, or only C(region) for Amazon S3.
            Optional keys are C(access_key) and C(secret_key), C(path) for a prefix of the object names, C(ca) for the
            endpoint's CA certificate (PEM), and C(options) for other keys of Thanos' S3 configuration.
        type: dict
        default: {}
        no_log: true
      kube_monitor_thanos_retention:
        description:
          - How long the bucket retains samples, by resolution. The keys are C(raw), C(5m) and C(1h). C(raw) defaults to V(1y),
            and each of the others to the one before it. V(0d) keeps samples forever.
        type: dict
        default: {}
      kube_monitor_thanos_file:
        description: Absolute path of a Thanos binary on the Ansible host, to install instead of downloading the upstream release.
        type: str
        default: ""
      kube_monitor_thanos_setup:
        description: Set by the playbooks. The result of the step C(thanos_plan), or empty without Thanos.
        type: dict
        default: {}
  certificate:
    short_description: (Internal) Create or renew the client certificate of a monitor
    description:
      - The certificate is issued for the group C(system:monitoring), which can read only metrics and health endpoints. Its key never leaves
        the host.
    options:
      kube_monitor_ca_host:
        description: The control plane node that signs the certificate.
        type: str
        required: true
      kube_monitor_renew_within_days:
        description: Renew a certificate that expires within this many days, but only after two thirds of its lifetime.
        type: float
        default: 90.0
      kube_monitor_thanos: *thanos
      kube_monitor_gossip_tls: *gossip_tls
  machine:
    short_description: (Internal) Expose this host's metrics to the monitors
    description:
      - Starts the distribution's node_exporter, a timer that writes the host's own metrics, and relays for components that
        listen on loopback only. Only the monitors can reach them.
      - On the control plane nodes of a cluster with add-ons, a second timer writes the health of the add-ons.
      - Removes Thanos from a host that should no longer run it.
    options:
      kube_monitor_thanos: *thanos
      kube_monitor_host_roles:
        description: Roles of the host in the cluster.
        type: list
        elements: str
        choices: [control_plane, worker, etcd, load_balancer, monitor]
        required: true
      kube_monitor_readers:
        description: Addresses of the monitors.
        type: list
        elements: str
        required: true
      kube_monitor_installed_packages: *installed_packages
      kube_monitor_haproxy_port:
        description: Loopback port on which HAProxy serves its metrics.
        type: int
        default: 8405
      kube_monitor_exporter:
        description:
          - Install and start node_exporter. If V(false), your own node_exporter must listen on port 9100, with
            C(--collector.netdev.address-info) and the directory C(/var/lib/quorum-kubeadm-metrics) for its textfile
            collector.
        type: bool
        default: true
