---
argument_specs:
  main:
    short_description: Configure the etcd service, its user and its settings
    description:
      - Writes everything that does not depend on other members, and restarts nothing. If the service still runs with an
        older configuration, it is listed in C(stale_units) of C(__etcd_config). The entry point C(restart) restarts it.
    options:
      etcd_profile:
        description:
          - Heartbeat interval and election timeout. V(default) is 100 and 1000 ms, for members a few milliseconds apart.
            V(high_latency) is 500 and 2500 ms, for members in several sites. It must be the same on all members.
        type: str
        default: default
        choices: [default, high_latency]
      etcd_heartbeat_ms:
        description: Heartbeat interval in milliseconds, about the round trip between members. V(0) takes it from O(etcd_profile).
        type: int
        default: 0
      etcd_election_ms:
        description: Election timeout in milliseconds, at least five heartbeats. V(0) takes it from O(etcd_profile).
        type: int
        default: 0
      etcd_quota_mib:
        description: Maximum size of the database in MiB, from 64 to 8192. A full database accepts no more writes.
        type: int
        default: 2048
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
        description: Additional settings of etcd as environment variables, for example C(ETCD_LOG_LEVEL).
        type: dict
        default: {}
      etcd_limit_nofile:
        description: Maximum number of open files of the service.
        type: int
        default: 65536
      etcd_oom_score_adjust:
        description: OOM score adjustment of the service. With a low value the kernel kills other processes first.
        type: int
        default: -999
      etcd_started: &started
        description: Whether the host is already a member, so that a stopped service is started. The playbooks set it.
        type: bool
        default: false
  ca:
    short_description: Create the CA of etcd on one host
    description: Creates a CA, or installs the given one. Fails if the host already has a different CA.
    options: &ca
      etcd_ca_cert:
        description: Certificate of etcd's own CA, in PEM format. If empty, a CA is created on C(etcd_ca_host).
        type: str
        default: ""
      etcd_ca_key: &ca_key
        description: Private key of O(etcd_ca_cert), in PEM format and without a passphrase.
        type: str
        default: ""
        no_log: true
      etcd_encryption_algorithm:
        description: Algorithm of the keys of etcd's certificates.
        type: str
        default: ECDSA-P256
        choices: [ECDSA-P256, ECDSA-P384, RSA-2048, RSA-3072, RSA-4096]
      etcd_cert_sans:
        description: Additional names and addresses in the server and peer certificates. Adding one later needs no restart.
        type: list
        elements: str
        default: []
  pki:
    short_description: Create the certificates of a member
    description:
      - Copies the CA from C(etcd_ca_host) through the controller's memory, unless it is given, and creates the host's own
        certificates, including C(healthcheck-client) and C(apiserver-etcd-client).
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
        description: How long to wait for a member to start or catch up, or until a step is safe, in seconds.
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
        description: Names of the hosts that are joining now. Their members are not removed as leftovers of failed joins.
        type: list
        elements: str
        default: []
      etcd_wait_seconds: *wait
  restart:
    short_description: Restart a member that runs with an older configuration
    description:
      - Moves the leadership away, checks that a restart is safe, restarts the member and waits until it is healthy. Does
        nothing if the service runs with the current configuration. Run this on one host at a time, on the leader last.
    options:
      etcd_member_urls: *urls
      etcd_allow_downtime:
        description: Allow etcd to be unavailable during a restart (clusters of one or two members only).
        type: bool
        default: false
      etcd_wait_seconds: *wait
      etcd_restart_reads:
        description: Additional files, such as certificates. The service is restarted if one of them is newer than its start.
        type: list
        elements: str
        default: []
  renewal_check:
    short_description: Check which certificates of this machine must be renewed
    description: Changes nothing. The result is in C(__etcd_renewal), for M(quorum.kubeadm.renewal_plan).
    options: &renewal
      <<: *ca
      etcd_renew_within_days:
        description:
          - Renew certificates that expire within this number of days. Short-lived ones are not renewed before two
            thirds of their lifetime are over.
        type: int
        default: 90
      etcd_renew_valid_days:
        description: Lifetime of the new certificates in days. V(0) is kubeadm's default, one year.
        type: int
        default: 0
      etcd_renew_all:
        description: Whether all certificates are renewed, even if they expire much later.
        type: bool
        default: false
      etcd_renew_stages:
        description: Stages of the renewal to run, as in the option C(stages) of M(quorum.kubeadm.certificate_renewal).
        type: list
        elements: str
        default: [files]
  renew:
    short_description: Renew the certificates of this machine
    description:
      - Renews them with kubeadm and the CA's key, which every etcd machine has. The old files are kept until the stage
        C(proof) has checked the served certificates. Restart the service before that stage with the entry point C(restart).
    options: *renewal
  snapshot:
    short_description: Take a snapshot and verify it
    description:
      - Takes the snapshot from the member on this host, also if kubeadm runs it on a control plane. The file name contains
        C(kube_cluster_name), revision and time. The result is in C(__etcd_snapshot).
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
        description: How many of this cluster's newest snapshots are kept. V(0) keeps all.
        type: int
        default: 3
  remove:
    short_description: Remove a member
    description:
      - After a safety check, removes the member through O(etcd_seed), then stops and disables the service. The data is
        renamed, not deleted.
    options:
      etcd_member_urls: *urls
      etcd_seed:
        description: Host that sends the requests to etcd. Choose one that stays a member.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_confirm_no_tolerance:
        description: Allow the removal of a healthy voter even if no other member may fail afterwards.
        type: bool
        default: false
      etcd_wait_seconds: *wait
  stop:
    short_description: Stop a member for good
    description: Stops and disables the service and keeps its data. For a recovery, when no safety check is possible any more.
  archive_data:
    short_description: Move the data of a removed member out of the way
    description: Renames the data, so that the machine can join again. Nothing is deleted.
  recover:
    short_description: Start a new cluster of this member alone, from its own data or from a snapshot
    description:
      - For an etcd that has lost its quorum for good. Every other member must be stopped, and no client may be connected to
        this one. The old data is renamed, not deleted. An interrupted run can be repeated.
    options:
      etcd_recover_snapshot:
        description: Path of a snapshot on this host. If empty, the host's own data is used.
        type: str
        default: ""
      etcd_recover_token:
        description: Token of the new cluster, as quorum-UNIXTIME-RANDOM. If empty, it is made from the host's clock.
        type: str
        default: ""
      etcd_recover_service:
        description: Whether etcd runs as a service on this host. On a control plane it is a static pod.
        type: bool
        default: true
  restore_prepare:
    short_description: Restore a snapshot next to the current data, for a new cluster
    description:
      - Does not stop etcd, and does not touch the current data. Run this on all members of the new cluster, with the same
        snapshot and the same values, before any of them is stopped.
    options:
      etcd_initial_members:
        description: All members of the new cluster, with their names as keys and their peer URLs as values.
        type: dict
        required: true
      etcd_restore_token: &restore_token
        description: Token of the new cluster. Every restore needs its own, best as quorum-UNIXTIME-RANDOM.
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
    short_description: Activate the restored data and start etcd
    description:
      - Every member of the old cluster must be stopped. The old data is renamed, not deleted. Does not wait until etcd is
        healthy, because that needs a majority of the members.
      - Does not change data of the new cluster on which etcd was started already, so an interrupted run can be repeated.
    options:
      etcd_restore_token: *restore_token
      etcd_restore_service:
        description: Whether etcd runs as a service on this host. On a control plane it is a static pod.
        type: bool
        default: true
