---
argument_specs:
  main:
    short_description: Schedule backups of etcd and the PKI
    description:
      - Installs a timer on every etcd host. One host takes each backup, preferably not the etcd leader. The others see a record
        of it in etcd and skip their turn.
      - The backup tool on the hosts is a single Python file from this collection, with no dependencies.
    options:
      etcd_backup_enabled:
        description:
          - Take scheduled backups. C(site) then sets up the timer, and C(verify) checks the backups. Set this in the inventory.
          - If it is disabled, no timer runs, but C(backup_etcd) can still take a single backup.
        type: bool
        default: false
      etcd_backup_os_family:
        description: Operating system family of the host.
        type: str
        default: Debian
        choices: [Debian, RedHat]
      etcd_backup_installed_packages:
        description: Packages that are already installed. The role installs only the missing ones.
        type: list
        elements: str
        default: []
      etcd_backup_snapshot:
        description: Set by the playbooks. Whether the host has an etcd member. A control plane node with an external etcd backs up only its PKI.
        type: bool
        default: true
      etcd_backup_endpoints:
        description: Client URLs of etcd, tried in this order. The host's own member comes first, if it has one.
        type: list
        elements: str
        default: ["https://127.0.0.1:2379"]
      etcd_backup_ca:
        description: Path of etcd's CA certificate.
        type: str
        default: /etc/kubernetes/pki/etcd/ca.crt
      etcd_backup_cert:
        description: Path of a client certificate for etcd.
        type: str
        default: /etc/kubernetes/pki/etcd/healthcheck-client.crt
      etcd_backup_key:
        description: Path of the client certificate's key.
        type: str
        default: /etc/kubernetes/pki/etcd/healthcheck-client.key
      etcd_backup_interval_hours:
        description: Hours between backups. V(24) is daily at 00:00 UTC, and V(168) every Sunday.
        type: int
        default: 6
        choices: [1, 2, 3, 4, 6, 8, 12, 24, 168]
      etcd_backup_delay_minutes:
        description: Maximum delay of a host's timer, in minutes. Each host has a fixed random delay, and the etcd leader goes last.
        type: int
        default: 15
      etcd_backup_directory:
        description: Directory for the backups that the host takes. It is created with mode 0700 if it does not exist.
        type: str
        default: /var/backups/kubernetes
      etcd_backup_verify:
        description:
          - How a snapshot is verified before it counts as a backup. See C(verify) in M(quorum.kubeadm.etcd_snapshot).
            V(drill) starts a temporary etcd from it, which needs as much memory as an etcd member, and free disk space
            of 2.5 times the size of the database.
        type: str
        default: drill
        choices: [status, restore, drill]
      etcd_backup_pki_paths:
        description: Files and directories to archive as the PKI. Missing ones are skipped. An empty list archives none.
        type: list
        elements: str
        default: [/etc/kubernetes/pki, /etc/kubernetes/encryption]
      etcd_backup_recipient:
        description:
          - An X.509 certificate (PEM) for which the PKI archive is encrypted, with C(openssl cms) and AES-256-GCM. Only
            its private key can decrypt the archive, so keep that key away from the cluster's hosts.
          - If it is empty, the archive is not encrypted. It then contains the private key of every CA, protected only
            by its mode 0600.
        type: str
        default: ""
      etcd_backup_allow_unencrypted_pki:
        description:
          - Allow destinations outside the cluster without O(etcd_backup_recipient). Anyone who can read such a
            destination can administer the cluster and decrypt the Secrets in the snapshots.
          - If false, the playbooks refuse a new destination of this kind and warn about an existing one.
        type: bool
        default: false
      etcd_backup_keep:
        description: Number of backups to keep at each destination.
        type: int
        default: 28
      etcd_backup_max_age_days:
        description: Age in days after which backups are deleted. V(0) disables the age limit. The newest one is always kept.
        type: int
        default: 30
      etcd_backup_old_after_hours:
        description:
          - C(verify) fails if the newest backup is older than this many hours. The default counts as 49 for daily backups, and as
            337 for weekly ones.
        type: int
        default: 13
      etcd_backup_minimum_free_mib:
        description: Disk space in MiB that must remain free after a backup. With less, no backup is taken.
        type: int
        default: 256
      etcd_backup_peers:
        description:
          - Whether the hosts keep copies of each other's backups, in C(/var/lib/etcd-backup/sets). Each host creates
            its own SSH key, which allows only SFTP in that directory. With an external etcd, control plane nodes copy
            only to control plane nodes, and etcd machines only to etcd machines.
        type: bool
        default: true
      etcd_backup_peer_hosts:
        description:
          - Set by the playbooks. The inventory hosts that may exchange copies with this host. All others are unpaired.
          - If it is empty, the host is paired with the other hosts of the play, and keeps its existing peers.
        type: list
        elements: str
        default: []
      etcd_backup_ssh_port:
        description: SSH port of the host.
        type: int
        default: 22
      etcd_backup_destinations:
        description: Additional destinations for copies. At least one should be off-site. Each copy is read back and verified.
        type: list
        elements: dict
        default: []
        options:
          name:
            description: Name of the destination in reports.
            type: str
            required: true
          type:
            description: Kind of destination.
            type: str
            required: true
            choices: [directory, ssh, s3]
          path:
            description:
              - With V(directory), an absolute path. With V(ssh), a directory on the remote machine. With V(s3), a prefix of
                the object names.
            type: str
          mounted:
            description:
              - With V(directory), whether a file system must be mounted there. Otherwise the copy can end up on the
                host's own disk.
            type: bool
          host:
            description: With V(ssh), name or address of the machine.
            type: str
          port:
            description: With V(ssh), port of the machine's SSH server.
            type: int
          user:
            description: With V(ssh), the account. It needs only SFTP.
            type: str
          key:
            description: With V(ssh), the account's private key (PEM), without a passphrase.
            type: str
            no_log: true
          host_keys:
            description: With V(ssh), the machine's accepted host keys, as C(ssh-keyscan) prints them, without the host name.
            type: list
            elements: str
          bucket:
            description: With V(s3), the bucket. It must exist.
            type: str
          endpoint:
            description: With V(s3), URL of the service.
            type: str
          region:
            description: With V(s3), region of the bucket.
            type: str
          provider:
            description: With V(s3), rclone's name for the provider.
            type: str
          access_key:
            description: With V(s3), ID of the access key.
            type: str
          secret_key:
            description: With V(s3), secret of the access key.
            type: str
            no_log: true
          options:
            description: With V(s3), additional rclone options, for example C(storage_class).
            type: dict
      etcd_backup_metrics_dir:
        description: Directory that node_exporter's textfile collector reads. It must exist. If it is empty, no metrics are written.
        type: str
        default: ""
  now:
    short_description: Take a backup now
    description: Takes a backup even if the newest one is recent. Fails if the backup or any copy fails. Run C(main) on the host first.
  status:
    short_description: (Internal) Read the state of the host's backups
    description: Registers the result of the host's last run as C(__etcd_backup_seen). Never fails.
