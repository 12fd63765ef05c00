---
argument_specs:
  main:
    short_description: (Internal) Fail, because this role cannot be used alone
    description: Use the C(site) playbook instead.
  inputs:
    short_description: (Internal) Load the role's variables without validation
    description:
      - Makes the control plane settings available to a play, and runs no tasks. Preflight compares them with the running
        configuration.
  ca:
    short_description: (Internal) Create the cluster's CA
    description:
      - Creates the CA on the first control plane node before kubeadm runs there, so that the load balancers can verify the
        API servers from the start.
    options: &options
      kube_control_plane_endpoint:
        description:
          - Host and port at which clients reach the API, such as a DNS name that resolves to C(kube_vip). It is added to the API
            server certificates. Every machine must be able to resolve it. On a running cluster, apply it with C(change_endpoint).
        type: str
        default: "{{ kube_vip | quorum.kubeadm.host_port(kube_api_port) }}"
      kube_control_plane_cert_sans:
        description: Additional names and addresses for the API server certificate.
        type: list
        elements: str
        default: []
      kube_control_plane_schedulable:
        description:
          - Whether ordinary pods may run on control plane nodes. If the inventory does not set it, C(site) allows them on
            control plane nodes that are also in the group C(kube_node).
        type: bool
        default: false
      kube_control_plane_coredns:
        description:
          - Let kubeadm install and upgrade CoreDNS. If you disable it, provide another DNS server at the tenth address of
            C(kube_service_cidr). On a running cluster, the next C(rolling_restart) or C(upgrade) stores that choice.
        type: bool
        default: true
      kube_control_plane_coredns_replicas:
        description: Number of CoreDNS pods. If it is not set, the running number stays. kubeadm starts 2.
        type: raw
        default: ""
      kube_control_plane_coredns_resources:
        description: The C(requests) and C(limits) of CoreDNS, merged into the running ones. A null value removes one.
        type: dict
        default: {}
      kube_control_plane_coredns_forward_zones:
        description: DNS zones that CoreDNS forwards, each with a list of name server addresses.
        type: dict
        default: {}
      kube_control_plane_coredns_patch:
        description: Set by the playbooks. The JSON patch that keeps the resources and the scheduling of CoreDNS in an upgrade.
        type: list
        elements: dict
        default: []
      kube_control_plane_api_server_args:
        description:
          - Additional kube-apiserver flags, by name without dashes. A list is passed as C(a,b), and a mapping as C(a=1,b=2).
        type: dict
        default: {}
      kube_control_plane_controller_manager_args:
        description: Additional kube-controller-manager flags.
        type: dict
        default: {}
      kube_control_plane_scheduler_args:
        description: Additional kube-scheduler flags.
        type: dict
        default: {}
      kube_control_plane_etcd_args:
        description:
          - Additional flags for stacked etcd. Its quota, timing, request size and compaction come from C(etcd_quota_mib),
            C(etcd_profile) and the related variables.
        type: dict
        default: {}
      kube_control_plane_files:
        description:
          - Files for C(kube-apiserver), C(kube-controller-manager) and C(kube-scheduler). Each of these keys maps file names to
            text or structured content. A component finds its files in C(/etc/kubernetes/component-files/COMPONENT).
        type: dict
        default: {}
        no_log: true
      kube_control_plane_volumes:
        description:
          - Host paths to mount, as a list for each component. The fields are those of kubeadm's C(extraVolumes). C(mountPath)
            defaults to C(hostPath), and C(readOnly) to true.
        type: dict
        default: {}
      kube_control_plane_patches:
        description:
          - kubeadm patches for the static pods, as a list for each component. An entry is a strategic merge patch or a JSON
            patch operation. C(${node_name}) and C(${node_address}) stand for the name and the address of each control plane node.
        type: dict
        default: {}
      kube_control_plane_host_files:
        description:
          - Files to write on the control plane nodes, such as additional static pods and their configuration. Each has a C(path),
            a C(content) and optionally a C(mode), which defaults to V(0600).
        type: list
        elements: dict
        default: []
        no_log: true
      kube_control_plane_audit_policy:
        description: An audit Policy that replaces the default one.
        type: dict
        default: {}
      kube_control_plane_authentication:
        description: An AuthenticationConfiguration, with OIDC issuers under C(jwt) and limits for C(anonymous) requests.
        type: dict
        default: {}
      kube_control_plane_authorization:
        description: An AuthorizationConfiguration. Its C(authorizers) must include Node and RBAC.
        type: dict
        default: {}
      kube_control_plane_admission:
        description: An AdmissionConfiguration, with the settings of admission C(plugins).
        type: dict
        default: {}
      kube_control_plane_pod_security:
        description: The cluster-wide C(defaults) and C(exemptions) of Pod Security admission. C(kube-system) is always exempt.
        type: dict
        default: {}
      kube_control_plane_toleration_seconds:
        description:
          - Seconds that pods stay on a node that is marked unreachable or not ready, unless they have their own toleration.
            With V(0), new clusters use 45, and clusters that were created with Kubernetes' default of 300 keep that.
        type: int
        default: 0
      kube_control_plane_restores:
        description: Set by the playbooks. Whether the first control plane node starts from a backup, and so gets no defaults for new clusters.
        type: bool
        default: false
      kube_control_plane_kubelet_config:
        description: KubeletConfiguration fields, for all nodes.
        type: dict
        default: {}
      kube_control_plane_kube_proxy_config:
        description: KubeProxyConfiguration fields.
        type: dict
        default: {}
      kube_control_plane_etcd_image_tag:
        description: Image tag for stacked etcd.
        type: str
        default: "{{ kube_version | quorum.kubeadm.release_component('etcd', kube_etcd_version) }}-0"
      kube_control_plane_etcd_endpoints:
        description: Set by the playbooks. Client URLs of the machines in the group C(etcd). Empty when etcd runs on the control plane nodes.
        type: list
        elements: str
        default: []
      kube_control_plane_etcd_external:
        description:
          - Connection to an etcd that this collection does not manage, as in kubeadm's C(etcd.external) (endpoints,
            caFile, certFile, keyFile).
          - If it is empty, etcd runs on the machines of the group C(etcd), or on the control plane nodes.
        type: dict
        default: {}
      kube_control_plane_etcd_cert_sans:
        description: Additional names and addresses in the certificates of new stacked etcd members.
        type: list
        elements: str
        default: []
      kube_control_plane_coredns_repository:
        description: The repository from which nodes pull CoreDNS after an installation or upgrade, if it is not C(kube_image_repository).
        type: str
        default: ""
      kube_control_plane_encryption_algorithm:
        description: Key algorithm for the cluster's certificates. ECDSA keys are much faster to generate and verify than RSA keys.
        type: str
        default: ECDSA-P256
        choices: [ECDSA-P256, ECDSA-P384, RSA-2048, RSA-3072, RSA-4096]
      kube_control_plane_encryption_at_rest:
        description: Whether Secrets are encrypted in etcd.
        type: bool
        default: true
      kube_control_plane_audit:
        description:
          - Audit log retention, as maximum age in days, number of files and megabytes per file. An empty dictionary disables the
            audit log.
        type: dict
        default:
          max_age_days: 30
          max_backups: 10
          max_size_mb: 100
      kube_control_plane_timeout:
        description: Timeout for kubeadm, in seconds.
        type: int
        default: 300
      kube_control_plane_resumes:
        description: Set by the playbooks. Whether this host continues a join that was interrupted after its etcd had started.
        type: bool
        default: false
      kube_control_plane_credentials_minutes:
        description:
          - Lifetime in minutes of the token and the uploaded CAs that joining control plane nodes use. They are deleted as soon as the
            last join finishes.
        type: int
        default: 30
  init:
    short_description: (Internal) Create the cluster on the first control plane node
    description: Writes the audit policy, creates the key for encryption at rest, and runs C(kubeadm init). Run it on only one host.
    options: *options
  credentials:
    short_description: (Internal) Create the credentials for joining control plane nodes
    description:
      - Creates a token and a certificate key, uploads the CAs encrypted with that key, and reads the encryption
        configuration.
      - Run it once, on all hosts that join, shortly before they join. Delete the token and the upload after the last
        join.
    options: &credentials
      <<: *options
      kube_control_plane_seed:
        description: Name of a running control plane node, through which the others join.
        type: str
        required: true
      kube_control_plane_seed_address:
        description: Address of that control plane node.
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
    short_description: (Internal) Join another control plane node to the cluster
    description:
      - Checks that etcd can accept another member, and runs C(kubeadm join) with the cluster's CA pinned. Requires the
        C(credentials) entry point to have run first, and recreates the credentials if they have expired.
    options:
      <<: *credentials
      kube_control_plane_ca_pem:
        description: The cluster's CA certificate (PEM, public).
        type: str
        required: true
  etcd_client:
    short_description: (Internal) Copy the client certificate for an external etcd
    description: Copies etcd's CA certificate and the API servers' client certificate from an etcd machine, through the Ansible host's memory.
    options:
      kube_control_plane_etcd_host:
        description: Name of the etcd machine to copy them from.
        type: str
        required: true
  etcd_config:
    short_description: (Internal) Store the etcd members in the cluster configuration
    description: Run it once, on a running control plane node, before C(etcd_servers).
    options: *options
  etcd_servers:
    short_description: (Internal) Point the API server at the current etcd members
    description:
      - Rewrites the API server's manifest if the members have changed, and waits until the API server is ready. Run it
        on one host at a time.
    options: *options
  eviction_guard:
    short_description: (Internal) Install or remove the service that prevents evictions while the API endpoint is down
    description:
      - Also installs the service that starts, at boot, the static pods that an interrupted restart has stopped.
      - Restarts no Kubernetes component.
    options:
      kube_control_plane_eviction_guard:
        description:
          - Run the service that keeps workers Ready while the API endpoint is down. With V(false), C(site) stops and removes it.
        type: bool
        default: true
      kube_control_plane_eviction_guard_seconds:
        description:
          - Seconds for which the eviction guard keeps a silent worker Ready. At least 60.
        type: int
        default: 3600
  gate:
    short_description: (Internal) Check whether it is safe to stop this control plane node
    description:
      - Checks the other control plane nodes, the load balancers and etcd. If stopping is not safe, it fails and shows why. Changes
        nothing. Run it before every control plane restart.
    options: &gate
      kube_control_plane_peers:
        description: Names of the other control plane nodes.
        type: list
        elements: str
        default: []
      kube_control_plane_balancers:
        description: Names of the load balancers.
        type: list
        elements: str
        default: []
      kube_control_plane_backends_up:
        description: Number of API servers in service on each load balancer, in the same order, if the playbook has just read them.
        type: list
        elements: int
        default: []
      kube_control_plane_gate_host:
        description: Host that runs the check. It needs etcd's client certificates. Use another control plane node, if there is one.
        type: str
        default: "{{ inventory_hostname }}"
      kube_control_plane_gate_seconds:
        description: Seconds to wait for the step to become safe, for example while a restarted member catches up.
        type: int
        default: 60
      kube_control_plane_etcd_urls:
        description: Client URLs of all etcd members.
        type: list
        elements: str
        default: []
      kube_control_plane_allow_downtime:
        description: Whether the API and etcd may be interrupted. Needed with one control plane node, or two with stacked etcd.
        type: bool
        default: false
  restart:
    short_description: (Internal) Update and restart the static pods
    description:
      - Replaces outdated manifests, and rolls them back if the new pods do not start. Restarts etcd only if that is safe, after
        transferring leadership to another member.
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
        description: Seconds to wait for the static pods to exit, and again for them to become healthy.
        type: int
        default: 120
  upgrade:
    short_description: (Internal) Upgrade kubeadm's cluster-wide or node configuration
    description: Run it with the new version's kubeadm, after the static pods have been upgraded.
    options:
      <<: *options
      kube_control_plane_first:
        description: Whether this is the control plane node on which C(kubeadm upgrade apply) runs. The others run C(kubeadm upgrade node).
        type: bool
        default: false
  addons:
    short_description: (Internal) Upgrade CoreDNS and kube-proxy
    description: Run it once, on a control plane node, after all control plane nodes have been upgraded. Until then, kubeadm skips the add-ons.
    options: *options
  renewal_check:
    short_description: (Internal) Find the certificates of this control plane node that are due
    description: Changes nothing. Registers the result as C(__kube_control_plane_renewal), for the step C(renewal_plan).
    options: &renewal
      <<: *options
      kube_control_plane_renew_within_days:
        description:
          - Renew certificates that expire within this many days. A certificate is not due before two thirds of its lifetime have
            passed.
        type: int
        default: 90
      kube_control_plane_renew_valid_days:
        description: Lifetime of the new certificates in days. V(0) uses C(kube_certificate_valid_days).
        type: int
        default: 0
      kube_control_plane_renew_all:
        description: Whether all certificates are renewed, even if they are not due.
        type: bool
        default: false
      kube_control_plane_renew_stages:
        description: Renewal stages to run. See the C(stages) option of M(quorum.kubeadm.certificate_renewal).
        type: list
        elements: str
        default: [files, pods, proof]
      kube_control_plane_pods_timeout: *pods_timeout
  renew:
    short_description: (Internal) Renew the certificates of this control plane node
    description:
      - Renews the certificates with kubeadm, restarts the static pods, and checks that they serve the new certificates. Restarts
        etcd only if that is safe, after transferring leadership to another member.
      - Run C(renewal_check) first, then run this on one host at a time.
    options:
      <<: [*renewal, *gate]
      kube_control_plane_renew_from:
        description: With an external etcd, name of the etcd machine that has the API servers' client certificate.
        type: str
        default: "{{ inventory_hostname }}"
      kube_control_plane_renew_gated:
        description: Set by the playbooks. Whether any API server is healthy. If none is, etcd restarts even if the safety check fails.
        type: bool
        default: true
  stop_static_pods:
    short_description: (Internal) Stop static pods until they are started again
    description:
      - Moves the manifests out of the kubelet's manifest directory and waits for the processes to exit. The pods stay stopped
        across reboots. Used during recovery, when safety checks are no longer possible.
    options:
      kube_control_plane_pods_graceful:
        description: Give the pods time to hand over their work. Disable this only when the whole cluster stops.
        type: bool
        default: true
      kube_control_plane_static_pods: &static_pods
        description: Components to stop or start.
        type: list
        elements: str
        default: [etcd, kube-apiserver, kube-controller-manager, kube-scheduler]
      kube_control_plane_pods_timeout: *pods_timeout
  start_static_pods:
    short_description: (Internal) Start the stopped static pods
    description: Starts the pods one at a time, etcd first, and waits for each to become healthy.
    options:
      kube_control_plane_static_pods: *static_pods
      kube_control_plane_pods_timeout: *pods_timeout
      kube_control_plane_pods_wait:
        description: Wait until the pods are healthy. Disable this for etcd members that must start together.
        type: bool
        default: true
  encryption_key:
    short_description: (Internal) Change the keys for encryption at rest
    description:
      - Stops the API server of this control plane node, writes its encryption configuration, and starts it again. For the
        playbook C(rotate_encryption_key), which first checks that this is safe, and takes the API server out of the
        load balancers.
    options:
      kube_control_plane_keys:
        description: Set by the playbooks. Names of the keys in their order. The first one encrypts, and all of them decrypt.
        type: list
        elements: str
        default: []
      kube_control_plane_keys_make:
        description: Set by the playbooks. Name of the key that may be created on this host.
        type: str
        default: ""
      kube_control_plane_keys_unused:
        description: Set by the playbooks. Names of keys that may be deleted, because nothing in etcd is encrypted with them.
        type: list
        elements: str
        default: []
      kube_control_plane_keys_source_host:
        description: Set by the playbooks. Name of a control plane node that has the keys missing on this host.
        type: str
        default: ""
      kube_control_plane_pods_timeout: *pods_timeout
