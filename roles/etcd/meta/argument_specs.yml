---
argument_specs:
  main:
    short_description: Configure the etcd service, its user and its settings
    description:
      - Writes everything that does not depend on other members, and restarts nothing. If the service is running with an outdated
        configuration, it is listed in C(__etcd_config.stale_units); use the C(restart) entry point to restart it.
    options:
      etcd_profile:
        description:
          - Heartbeat interval and election timeout. V(default) is 100 and 1000 ms, for members a few milliseconds apart.
            V(high_latency) is 500 and 2500 ms, for members in several sites. It must be the same on all members.
        type: str
        default: default
        choices: [default, high_latency]
      etcd_heartbeat_ms:
        description:
          - Heartbeat interval in milliseconds, roughly the round-trip time between members. V(0) uses the value from
            O(etcd_profile).
        type: int
        default: 0
      etcd_election_ms:
        description: Election timeout in milliseconds, at least five heartbeats. V(0) uses the value from O(etcd_profile).
        type: int
        default: 0
      etcd_quota_mib:
        description: Maximum size of the database in MiB, from 64 to 8192. A full database accepts no more writes.
        type: int
        default: 2048
      etcd_max_request_kib:
        description: Maximum size of a request in KiB, from 1536 to 10240. It limits the size of an API object.
        type: int
        default: 1536
      etcd_compaction_mode:
        description: Whether O(etcd_compaction_retention) is a time or a number of revisions.
        type: str
        default: periodic
        choices: [periodic, revision]
      etcd_compaction_retention:
        description: How much history etcd keeps, for example V(8h). With V(0) only the API servers compact etcd, every 5 minutes.
        type: str
        default: "0"
      etcd_metrics_urls:
        description:
          - URLs at which etcd serves metrics and health without a client certificate. Add the machine's own address, for
            example V(http://192.0.2.31:2381), to let Prometheus reach them. If empty, clients need a certificate.
        type: list
        elements: str
        default: ["http://127.0.0.1:2381"]
      etcd_extra_env:
        description:
          - Additional settings of an external etcd as environment variables, such as C(ETCD_LOG_LEVEL). For stacked etcd, use
            C(kube_control_plane_etcd_args).
        type: dict
        default: {}
      etcd_limit_nofile:
        description: Open file limit of the service.
        type: int
        default: 65536
      etcd_oom_score_adjust:
        description: OOM score adjustment of the service. With a low value the kernel kills other processes first.
        type: int
        default: -999
      etcd_started: &started
        description: Set by the playbooks. Whether the host is already a member, in which case a stopped service is started.
        type: bool
        default: false
  ca:
    short_description: Create the etcd CA on one host
    description: Creates a CA, or installs the given one. Fails if the host already has a different CA.
    options: &ca
      etcd_ca_cert:
        description: Certificate of the etcd CA, in PEM format, for external or stacked etcd. If empty, kubeadm creates a CA.
        type: str
        default: ""
      etcd_ca_key: &ca_key
        description: Private key of O(etcd_ca_cert), in PEM format and without a passphrase.
        type: str
        default: ""
        no_log: true
      etcd_encryption_algorithm:
        description: Key algorithm for the etcd certificates.
        type: str
        default: ECDSA-P256
        choices: [ECDSA-P256, ECDSA-P384, RSA-2048, RSA-3072, RSA-4096]
      etcd_cert_sans:
        description: Additional names and addresses in the server and peer certificates. Adding one later needs no restart.
        type: list
        elements: str
        default: []
      kube_certificate_valid_days:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
      kube_ca_valid_days:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
      kube_ignore_preflight_errors:
        description: Shared variable. See the C(kube_inputs) role.
        type: list
        elements: str
  pki:
    short_description: Create a member's certificates
    description:
      - Copies the CA from C(etcd_ca_host) without writing it to the Ansible host's disk. Then
        creates the host's certificates, including C(healthcheck-client) and C(apiserver-etcd-client).
    options:
      <<: *ca
      etcd_ca_host:
        description: Host on which the CA was created.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_started: *started
  bootstrap:
    short_description: Start a new etcd cluster
    description: Run this on all members of the new cluster at the same time.
    options:
      etcd_initial_members:
        description: All members of the new cluster, with their names as keys and their peer URLs as values.
        type: dict
        required: true
      etcd_cluster_token:
        description: Token of the new cluster. It prevents members of different clusters from joining each other.
        type: str
        default: "{{ kube_cluster_name }}"
      etcd_wait_seconds: &wait
        description: Seconds to wait for a member to start or catch up, or for a step to become safe.
        type: int
        default: 120
  join:
    short_description: Join an existing etcd cluster
    description: After a safety check, adds the member as a learner, starts it, and promotes it when it has caught up.
    options:
      etcd_member_urls: &urls
        description: Client URLs of the cluster's members. One member that responds is enough.
        type: list
        elements: str
        default: ["https://127.0.0.1:2379"]
      etcd_joining:
        description: Hosts that are joining in this run. Their members are not mistaken for leftovers of a failed join and removed.
        type: list
        elements: str
        default: []
      etcd_wait_seconds: *wait
  restart:
    short_description: Restart a member whose configuration is outdated
    description:
      - Transfers leadership, checks that a restart is safe, restarts the member and waits until it is healthy. Does nothing if
        the service already runs with the current configuration. Run it on one host at a time, with the leader last.
    options:
      etcd_member_urls: *urls
      etcd_allow_downtime: &downtime
        description: Allow etcd to be unavailable during a restart (clusters of one or two members only).
        type: bool
        default: false
      etcd_wait_seconds: *wait
      etcd_restart_reads:
        description: Additional files to watch, such as certificates. The service is restarted if any of them changed after it started.
        type: list
        elements: str
        default: []
  prepare_stop:
    short_description: (Internal) Prepare etcd to lose a member
    description: Transfers leadership, and fails unless it is then safe to stop the member. It also serves stacked members.
    options:
      etcd_member_urls: *urls
      etcd_allow_downtime: *downtime
      etcd_wait_seconds: *wait
      etcd_stop_member:
        description: Name of the member.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_stop_from:
        description: Host that connects to etcd, if it is not this one.
        type: str
        default: ""
      etcd_stop_has_peers:
        description: Whether there is another member to take over leadership.
        type: bool
        default: true
      etcd_stop_enforced:
        description: If false, leadership stays, and the result of the check is only shown.
        type: bool
        default: true
  renewal_check:
    short_description: (Internal) Check which certificates of this machine must be renewed
    description: Changes nothing. The result is in C(__etcd_renewal), for the step C(renewal_plan).
    options: &renewal
      <<: *ca
      etcd_renew_within_days:
        description:
          - Renew certificates that expire within this many days. A certificate is not due before two thirds of its lifetime have
            passed.
        type: int
        default: 90
      etcd_renew_valid_days:
        description: Lifetime of the new certificates in days. V(0) uses C(kube_certificate_valid_days).
        type: int
        default: 0
      etcd_renew_all:
        description: Renew all certificates, due or not.
        type: bool
        default: false
      etcd_renew_stages:
        description: Renewal stages to run. See the C(stages) option of M(quorum.kubeadm.certificate_renewal).
        type: list
        elements: str
        default: [files]
  renew:
    short_description: (Internal) Renew this machine's certificates
    description:
      - Renews the certificates with kubeadm and the CA key, which every etcd machine has. The old files are kept until the
        C(proof) stage has checked the served certificates. Before that stage, restart the service with the C(restart) entry
        point.
    options: *renewal
  snapshot:
    short_description: Take a snapshot and verify it
    description:
      - Takes the snapshot from the member on this host, which may also be a stacked member. The file name contains
        C(kube_cluster_name), the revision and the time. The result is registered as C(__etcd_snapshot).
    options:
      etcd_snapshot_directory:
        description: Directory for snapshots. If it is missing, it is created with mode 0700.
        type: str
        default: /var/backups/etcd
      etcd_snapshot_verify:
        description:
          - How the snapshot is verified. V(none) only compares the checksum, V(status) also runs C(etcdutl snapshot status),
            V(restore) also restores it into a temporary directory, which needs 2.5 times the size of the database.
        type: str
        default: restore
        choices: [none, status, restore]
      etcd_snapshot_keep:
        description: Number of this cluster's snapshots to keep. V(0) keeps all.
        type: int
        default: 3
  defrag_timer:
    short_description: (Internal) Install the defragmentation timer on a control plane node
    description:
      - Installs the defragmentation tool, and starts or stops its timer.
    options:
      etcd_defrag_timer:
        description: Enable the defragmentation timer on the control plane nodes. If the inventory does not set this, C(site) leaves it unchanged.
        type: bool
        default: false
      etcd_defrag_schedule:
        description: Schedule of the defragmentation timer, in systemd C(OnCalendar) format.
        type: str
        default: "*-*-* 03:30:00 UTC"
      etcd_defrag_api_urls:
        description: URLs of the API, the VIP first. The timer takes the run lock there.
        type: list
        elements: str
        default: []
  remove:
    short_description: Remove a member
    description:
      - After a safety check, removes the member through O(etcd_seed), then stops and disables the service. The data is
        renamed, not deleted.
    options:
      etcd_member_urls: *urls
      etcd_seed:
        description: Host that sends the requests to etcd. Choose one that remains a member.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_confirm_no_tolerance:
        description: Allow removing a healthy voter even if the cluster cannot tolerate another failure afterwards.
        type: bool
        default: false
      etcd_wait_seconds: *wait
  stop:
    short_description: (Internal) Stop a member permanently
    description: Stops and disables the service, and keeps its data. Used during recovery, when safety checks are no longer possible.
  archive_data:
    short_description: (Internal) Archive a removed member's data
    description: Renames the data directory so that the machine can join again. Nothing is deleted.
  recover:
    short_description: (Internal) Start a single-member cluster from this member's data or a snapshot
    description:
      - For an etcd cluster that has permanently lost quorum. All other members must be stopped, and no client may be connected to
        this one. The old data is renamed, not deleted. An interrupted run can be repeated.
    options:
      etcd_recover_snapshot:
        description: Path of a snapshot on this host. If empty, the host's own data is used.
        type: str
        default: ""
      etcd_recover_token:
        description: Token of the new cluster, in the form quorum-UNIXTIME-RANDOM. If empty, it is generated from the host's clock.
        type: str
        default: ""
      etcd_recover_service:
        description: Whether etcd runs as a service on this host. On a control plane node it is a static pod.
        type: bool
        default: true
  restore_prepare:
    short_description: (Internal) Restore a snapshot next to the current data, for a new cluster
    description:
      - Does not stop etcd, and does not touch the current data. Run this on all members of the new cluster, with the same
        snapshot and the same values, before any of them is stopped.
    options:
      etcd_initial_members:
        description: All members of the new cluster, with their names as keys and their peer URLs as values.
        type: dict
        required: true
      etcd_restore_token: &restore_token
        description: Token of the new cluster, preferably in the form quorum-UNIXTIME-RANDOM. Every restore needs a new one.
        type: str
        required: true
      etcd_restore_snapshot:
        description: Path of the snapshot on this host.
        type: str
        required: true
      etcd_restore_sha256:
        description: Expected SHA-256 checksum of the snapshot. If empty, it is not checked.
        type: str
        default: ""
  restore_activate:
    short_description: (Internal) Activate the restored data and start etcd
    description:
      - Every member of the old cluster must be stopped. The old data is renamed, not deleted. Does not wait until etcd is
        healthy, because that needs a majority of the members.
      - Restored data that etcd has already started on is left alone, so an interrupted run can be repeated.
    options:
      etcd_restore_token: *restore_token
      etcd_restore_service:
        description: Whether etcd runs as a service on this host. On a control plane node it is a static pod.
        type: bool
        default: true
