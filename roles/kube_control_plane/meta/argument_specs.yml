---
argument_specs:
  inputs:
    short_description: Load the role's variables without validation
    description:
      - Provides the settings of control planes to a play, and runs nothing. Preflight compares them with what runs.
  ca:
    short_description: Create the cluster's CA
    description:
      - Creates the CA on the first control plane before kubeadm runs there, so that the load balancers can verify the
        API servers from the start.
    options: &options
      kube_control_plane_endpoint:
        description:
          - Host and port at which clients reach the API, for example a DNS name that leads to C(kube_vip). It is in the API servers'
            certificates. Set it for all machines, which have to resolve it, before the first run.
        type: str
        default: "{{ kube_vip | quorum.kubeadm.host_port(kube_api_port) }}"
      kube_control_plane_cert_sans:
        description: More names and addresses for the API servers' certificate.
        type: list
        elements: str
        default: []
      kube_control_plane_schedulable:
        description:
          - Whether ordinary pods may run on control planes. If the inventory does not set it, C(site) allows them on
            control planes that are also in the group C(kube_node).
        type: bool
        default: false
      kube_control_plane_coredns:
        description:
          - Whether kubeadm installs CoreDNS, and upgrades it. Counts when the cluster is made. Without it, bring another DNS
            server for the tenth address of C(kube_service_cidr).
        type: bool
        default: true
      kube_control_plane_api_server_args:
        description: More command-line flags of kube-apiserver.
        type: dict
        default: {}
      kube_control_plane_controller_manager_args:
        description: More command-line flags of kube-controller-manager.
        type: dict
        default: {}
      kube_control_plane_scheduler_args:
        description: More command-line flags of kube-scheduler.
        type: dict
        default: {}
      kube_control_plane_kubelet_config:
        description: Fields of KubeletConfiguration, for all nodes.
        type: dict
        default: {}
      kube_control_plane_kube_proxy_config:
        description: Fields of KubeProxyConfiguration.
        type: dict
        default: {}
      kube_control_plane_etcd_image_tag:
        description: Tag of etcd's image, when etcd runs on the control planes.
        type: str
        default: "{{ kube_version | quorum.kubeadm.release_component('etcd') }}-0"
      kube_control_plane_etcd_endpoints:
        description: Set by the playbooks. Client URLs of the machines in the group C(etcd). Empty when etcd runs on the control planes.
        type: list
        elements: str
        default: []
      kube_control_plane_etcd_external:
        description:
          - Connection to an etcd that this collection does not manage, as in kubeadm's C(etcd.external) (endpoints,
            caFile, certFile, keyFile).
          - If it is empty, etcd runs on the machines of the group C(etcd), or on the control planes.
        type: dict
        default: {}
      kube_control_plane_encryption_algorithm:
        description: Algorithm of the keys for the cluster's certificates. ECDSA keys are created and verified much faster than RSA keys.
        type: str
        default: ECDSA-P256
        choices: [ECDSA-P256, ECDSA-P384, RSA-2048, RSA-3072, RSA-4096]
      kube_control_plane_encryption_at_rest:
        description: Whether Secrets are encrypted in etcd.
        type: bool
        default: true
      kube_control_plane_audit:
        description:
          - Limits for the audit logs, as maximum age in days, number of files and megabytes per file. An empty
            dictionary turns the audit log off.
        type: dict
        default:
          max_age_days: 30
          max_backups: 10
          max_size_mb: 100
      kube_control_plane_timeout:
        description: Seconds that kubeadm may take.
        type: int
        default: 300
      kube_control_plane_resumes:
        description: Set by the playbooks. Whether this host continues a join that was interrupted after its etcd had started.
        type: bool
        default: false
      kube_control_plane_credentials_minutes:
        description:
          - Minutes after which the token and the uploaded CAs for joining control planes expire. They are deleted
            earlier, after the last join.
        type: int
        default: 30
  init:
    short_description: Create the cluster on the first control plane
    description: Writes the audit policy, creates the key for encryption at rest, and runs C(kubeadm init). Run it on only one host.
    options: *options
  credentials:
    short_description: Create the credentials for joining control planes
    description:
      - Creates a token and a certificate key, uploads the CAs encrypted with that key, and reads the encryption
        configuration.
      - Run it once, on all hosts that join, shortly before they join. Delete the token and the upload after the last
        join.
    options: &credentials
      <<: *options
      kube_control_plane_seed:
        description: Name of a running control plane, through which the others join.
        type: str
        required: true
      kube_control_plane_seed_address:
        description: Address of that control plane.
        type: str
        required: true
      kube_control_plane_kubeconfig:
        description: Path of an administrator's kubeconfig on the host C(kube_api_via).
        type: path
        required: true
      kube_control_plane_api_urls:
        description: URLs of the API servers, tried in this order.
        type: list
        elements: str
        required: true
  join:
    short_description: Join another control plane to the cluster
    description:
      - Checks that etcd can accept another member, and runs C(kubeadm join) with the cluster's CA pinned. It uses what
        the entry point C(credentials) has registered, and creates it again if it has expired.
    options:
      <<: *credentials
      kube_control_plane_ca_pem:
        description: The cluster's CA certificate (PEM, public).
        type: str
        required: true
  etcd_client:
    short_description: Copy the client certificate for an external etcd
    description: Copies etcd's CA certificate and the API servers' client certificate from an etcd machine, through the controller's memory.
    options:
      kube_control_plane_etcd_host:
        description: Name of the etcd machine to copy them from.
        type: str
        required: true
  etcd_config:
    short_description: Store etcd's members in the cluster's configuration
    description: Run it once, on a running control plane, before the entry point C(etcd_servers).
    options: *options
  etcd_servers:
    short_description: Configure the API server with etcd's members
    description:
      - Rewrites the API server's manifest if the members have changed, and waits until the API server is ready. Run it
        on one host at a time.
    options: *options
  gate:
    short_description: Check whether it is safe to stop this control plane
    description:
      - Checks the other control planes, the load balancers and etcd, and fails with the numbers if it is not safe.
        Changes nothing. Run it before every restart of a control plane.
    options: &gate
      kube_control_plane_peers:
        description: Names of the other control planes.
        type: list
        elements: str
        default: []
      kube_control_plane_balancers:
        description: Names of the load balancers.
        type: list
        elements: str
        default: []
      kube_control_plane_gate_host:
        description: Host that runs the check. It needs etcd's client certificates. Use another control plane, if there is one.
        type: str
        default: "{{ inventory_hostname }}"
      kube_control_plane_gate_seconds:
        description: Seconds to wait until it is safe, for example while a restarted member catches up.
        type: int
        default: 60
      kube_control_plane_etcd_urls:
        description: Client URLs of all etcd members.
        type: list
        elements: str
        default: []
      kube_control_plane_allow_downtime:
        description: Whether the API and etcd may be interrupted. Needed with one control plane, or two with stacked etcd.
        type: bool
        default: false
  restart:
    short_description: Update and restart the static pods
    description:
      - Replaces the manifests that kubeadm would write differently now, and restores them if the new pods do not start.
        Restarts etcd only if that is safe, after its leadership has moved to another member.
    options:
      <<: [*options, *gate]
      kube_control_plane_renew_certificates:
        description: Whether kubeadm renews the certificates while the pods are stopped.
        type: bool
        default: true
      kube_control_plane_restart_pods:
        description: Components to restart even if their manifests do not change.
        type: list
        elements: str
        default: []
      kube_control_plane_pods_timeout: &pods_timeout
        description: Seconds to wait until the pods have ended, and again until they are healthy.
        type: int
        default: 120
  upgrade:
    short_description: Upgrade what kubeadm keeps in the cluster or on this node
    description: Run it with the new version's kubeadm, after the static pods have been upgraded.
    options:
      <<: *options
      kube_control_plane_first:
        description: Whether this is the control plane on which C(kubeadm upgrade apply) runs. The others run C(kubeadm upgrade node).
        type: bool
        default: false
  addons:
    short_description: Upgrade CoreDNS and kube-proxy
    description: Run it once, on a control plane, after all control planes have been upgraded. kubeadm does nothing before.
    options: *options
  renewal_check:
    short_description: Find the certificates of this control plane that are due
    description: Changes nothing. Registers the result as C(__kube_control_plane_renewal), for M(quorum.kubeadm.renewal_plan).
    options: &renewal
      <<: *options
      kube_control_plane_renew_within_days:
        description:
          - Renew certificates that expire within this number of days. Short-lived ones are not renewed before two
            thirds of their lifetime are over.
        type: int
        default: 90
      kube_control_plane_renew_valid_days:
        description: Lifetime of the new certificates in days. V(0) uses kubeadm's default of a year.
        type: int
        default: 0
      kube_control_plane_renew_all:
        description: Whether all certificates are renewed, even if they are not due.
        type: bool
        default: false
      kube_control_plane_renew_stages:
        description: Stages to run, see C(stages) of M(quorum.kubeadm.certificate_renewal).
        type: list
        elements: str
        default: [files, pods, proof]
      kube_control_plane_pods_timeout: *pods_timeout
  renew:
    short_description: Renew the certificates of this control plane
    description:
      - Renews them with kubeadm, restarts the static pods, and checks that they serve the new certificates. Restarts
        etcd only if that is safe, after its leadership has moved to another member.
      - Run the entry point C(renewal_check) before, and this one on one host at a time.
    options:
      <<: [*renewal, *gate]
      kube_control_plane_renew_from:
        description: With an external etcd, name of the etcd machine that has the API servers' client certificate.
        type: str
        default: "{{ inventory_hostname }}"
      kube_control_plane_renew_gated:
        description: Set by the playbooks. Whether an API server works. If none does, etcd is restarted without a safety check.
        type: bool
        default: true
  stop_static_pods:
    short_description: Stop static pods until they are started again
    description:
      - Moves their manifests away from the kubelet, and waits until their processes have ended. They also stay stopped
        after a reboot. For recoveries, when no safety check is possible any more.
    options: &static_pods
      kube_control_plane_static_pods:
        description: Components to stop or start.
        type: list
        elements: str
        default: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
      kube_control_plane_pods_timeout: *pods_timeout
  start_static_pods:
    short_description: Start the stopped static pods
    description: Starts them one after the other, etcd first, and waits for each one to be healthy.
    options:
      <<: *static_pods
      kube_control_plane_pods_wait:
        description: Whether to wait until they are healthy. Not possible for etcd members that must start at the same time.
        type: bool
        default: true
  encryption_key:
    short_description: Change the keys for encryption at rest
    description:
      - Stops the API server of this control plane, writes its encryption configuration, and starts it again. For the
        playbook C(rotate_encryption_key), which first checks that this is safe, and takes the API server out of the
        load balancers.
    options:
      kube_control_plane_keys:
        description: Set by the playbook. Names of the keys in their order. The first one encrypts, and all of them decrypt.
        type: list
        elements: str
        default: []
      kube_control_plane_keys_make:
        description: Set by the playbook. Name of the key that may be created on this host.
        type: str
        default: ""
      kube_control_plane_keys_unused:
        description: Set by the playbook. Names of keys that may be deleted, because nothing in etcd is encrypted with them.
        type: list
        elements: str
        default: []
      kube_control_plane_keys_source_host:
        description: Set by the playbook. Name of a control plane that has the keys missing on this host.
        type: str
        default: ""
      kube_control_plane_pods_timeout: *pods_timeout
