---
__kube_control_plane_default_taint:
  key: node-role.kubernetes.io/control-plane
  effect: NoSchedule
# The etcd_client entry point writes these files. Control planes that join later get them from kubeadm's upload.
__kube_control_plane_etcd_files:
  caFile: /etc/kubernetes/pki/etcd/ca.crt
  certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
  keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key
__kube_control_plane_etcd_external: >-
  {{ kube_control_plane_etcd_external | quorum.kubeadm.as_dict
     or (__kube_control_plane_etcd_files | combine({'endpoints': kube_control_plane_etcd_endpoints | quorum.kubeadm.as_list})
         if kube_control_plane_etcd_endpoints | quorum.kubeadm.as_list else {}) }}
# Kubelets request their serving certificate from the cluster's CA, and API servers verify it.
__kube_control_plane_serving: >-
  {{ {'api_server': {'kubelet-certificate-authority': '/etc/kubernetes/pki/ca.crt'},
      'kubelet': {'serverTLSBootstrap': true}} if kube_kubelet_serving_certificates | bool
     else {'api_server': {}, 'kubelet': {}} }}
# The endpoint of the nodes. The user may omit the port.
__kube_control_plane_endpoint: "{{ __kube_local_endpoint or kube_control_plane_endpoint | quorum.kubeadm.host_port(kube_api_port) }}"
# kubeadm adds only the name of the nodes' endpoint to the certificate.
__kube_control_plane_client_names: >-
  {{ [kube_vip, __kube_local_endpoint and ('//' ~ kube_control_plane_endpoint | quorum.kubeadm.host_port(kube_api_port)) | urlsplit('hostname')]
     | select | list }}
__kube_control_plane_component_inputs:
  kube_version: "{{ kube_version | quorum.kubeadm.as_version | string }}"
  files: "{{ kube_control_plane_files | quorum.kubeadm.as_dict }}"
  volumes: "{{ kube_control_plane_volumes | quorum.kubeadm.as_dict }}"
  host_files: "{{ kube_control_plane_host_files | quorum.kubeadm.as_list }}"
  audit_policy: "{{ kube_control_plane_audit_policy | quorum.kubeadm.as_dict }}"
  authentication: "{{ kube_control_plane_authentication | quorum.kubeadm.as_dict }}"
  authorization: "{{ kube_control_plane_authorization | quorum.kubeadm.as_dict }}"
  admission: "{{ kube_control_plane_admission | quorum.kubeadm.as_dict }}"
  pod_security: "{{ kube_control_plane_pod_security | quorum.kubeadm.as_dict }}"
__kube_control_plane_components: "{{ __kube_control_plane_component_inputs | quorum.kubeadm.control_plane_components }}"
__kube_control_plane_component_files: "{{ __kube_control_plane_components.files }}"
# A joining control plane starts from the cluster's stored configuration, so it needs the files of a running one. Pending
# changes reach it with the next rolling_restart.
__kube_control_plane_joining: >-
  {{ __kube_control_plane_component_inputs | quorum.kubeadm.control_plane_components(__kube_control_plane_seed_files.files | default({})) }}
# Stacked etcd shares these variables with the etcd role, whose defaults are not loaded here.
__kube_control_plane_etcd_tuning:
  profile: "{{ etcd_profile | default(none) }}"
  heartbeat_ms: "{{ etcd_heartbeat_ms | default(none) }}"
  election_ms: "{{ etcd_election_ms | default(none) }}"
  quota_mib: "{{ etcd_quota_mib | default(none) }}"
  max_request_kib: "{{ etcd_max_request_kib | default(none) }}"
  compaction_mode: "{{ etcd_compaction_mode | default(none) }}"
  compaction_retention: "{{ etcd_compaction_retention | default(none) }}"
__kube_control_plane_cluster:
  version: "{{ kube_version | quorum.kubeadm.as_version }}"
  vip: "{{ kube_vip }}"
  api_port: "{{ kube_api_port | int }}"
  endpoint: "{{ __kube_control_plane_endpoint }}"
  pod_cidr: "{{ kube_pod_cidr }}"
  service_cidr: "{{ kube_service_cidr }}"
  cert_sans: "{{ __kube_control_plane_client_names + ['localhost', '127.0.0.1'] + kube_control_plane_cert_sans | quorum.kubeadm.as_list }}"
  cluster_name: "{{ kube_cluster_name }}"
  dns_domain: "{{ kube_dns_domain }}"
  coredns: "{{ kube_control_plane_coredns | bool }}"
  image_repository: "{{ kube_image_repository }}"
  # rolling_restart passes the version that the cluster keeps.
  etcd_image_tag: >-
    {{ __kube_control_plane_kept_etcd ~ '-0' if __kube_control_plane_kept_etcd | default('') else kube_control_plane_etcd_image_tag }}
  etcd_external: "{{ __kube_control_plane_etcd_external }}"
  encryption_algorithm: "{{ kube_control_plane_encryption_algorithm }}"
  certificate_days: "{{ kube_certificate_valid_days }}"
  ca_days: "{{ kube_ca_valid_days }}"
  coredns_repository: "{{ kube_control_plane_coredns_repository }}"
  etcd_cert_sans: "{{ kube_control_plane_etcd_cert_sans | quorum.kubeadm.as_list }}"
  encryption_at_rest: "{{ kube_control_plane_encryption_at_rest | bool }}"
  audit: "{{ kube_control_plane_audit | quorum.kubeadm.as_dict }}"
  api_server_args: "{{ __kube_control_plane_serving.api_server | combine(kube_control_plane_api_server_args | quorum.kubeadm.as_dict) }}"
  controller_manager_args: "{{ kube_control_plane_controller_manager_args | quorum.kubeadm.as_dict }}"
  scheduler_args: "{{ kube_control_plane_scheduler_args | quorum.kubeadm.as_dict }}"
  kubelet: "{{ __kube_control_plane_serving.kubelet | combine(kube_control_plane_kubelet_config | quorum.kubeadm.as_dict) }}"
  kube_proxy: "{{ kube_control_plane_kube_proxy_config | quorum.kubeadm.as_dict }}"
  volumes: "{{ __kube_control_plane_components.volumes }}"
  file_flags: "{{ __kube_control_plane_components.file_flags }}"
  etcd_args: "{{ __kube_control_plane_etcd_tuning | quorum.kubeadm.stacked_etcd_flags(kube_control_plane_etcd_args | quorum.kubeadm.as_dict) }}"
  toleration_seconds: "{{ kube_control_plane_toleration_seconds }}"
  proxy_disabled: "{{ not (kube_proxy | bool) }}"
__kube_control_plane_node:
  name: "{{ inventory_hostname }}"
  address: "{{ kube_node_ip }}"
  bind_port: "{{ kube_api_bind_port | int }}"
  labels: "{{ kube_node_labels | quorum.kubeadm.as_dict }}"
  taints: >-
    {{ kube_node_taints | quorum.kubeadm.as_taints
       + ([] if kube_control_plane_schedulable | bool else [__kube_control_plane_default_taint]) }}
  ignore_preflight_errors: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
  patches: "{{ kube_control_plane_patches | quorum.kubeadm.as_dict }}"
__kube_control_plane_init_documents: >-
  {{ __kube_control_plane_cluster | quorum.kubeadm.init_documents(__kube_control_plane_node) }}
__kube_control_plane_first_documents: >-
  {{ __kube_control_plane_cluster | combine({'new_cluster': not kube_control_plane_restores | bool})
     | quorum.kubeadm.init_documents(__kube_control_plane_node) }}
# The seed control plane runs commands on behalf of joining hosts. These documents have its address, not theirs.
__kube_control_plane_seed_documents: >-
  {{ __kube_control_plane_cluster | quorum.kubeadm.init_documents(
       {'name': kube_control_plane_seed, 'address': kube_control_plane_seed_address,
        'bind_port': kube_api_bind_port | int}) }}
__kube_control_plane_directories:
  - path: /etc/kubernetes/audit
    mode: "0700"
  - path: /etc/kubernetes/encryption
    mode: "0700"
  - path: /var/log/kubernetes
    mode: "0700"
  - path: /var/log/kubernetes/audit
    mode: "0700"
# Stacked etcd runs as root. The etcd user exists only to own the data directory, which must be private even when it is a
# separate disk (CIS benchmark 1.1.11 and 1.1.12).
__kube_control_plane_etcd_users: "{{ [] if __kube_control_plane_etcd_external else ['etcd'] }}"
__kube_control_plane_etcd_directories: >-
  {{ [] if __kube_control_plane_etcd_external
     else [{'path': '/var/lib/etcd', 'mode': '0700', 'owner': 'etcd', 'group': 'etcd'}] }}
__kube_control_plane_files:
  - path: /etc/kubernetes/audit/policy.yaml
    mode: "0600"
    content: "{{ lookup('ansible.builtin.template', 'audit-policy.yaml.j2') }}"
# A restore has written a custom audit policy from the backup, possibly to the default one's path.
__kube_control_plane_first_files: >-
  {{ [] if kube_control_plane_restores | bool and 'audit-policy-file' in kube_control_plane_api_server_args | quorum.kubeadm.as_dict
     else __kube_control_plane_files }}
__kube_control_plane_secret_files: >-
  {{ [{'path': '/etc/kubernetes/encryption/config.yaml', 'secret_b64': __kube_control_plane_encryption.content}]
     if kube_control_plane_encryption_at_rest | bool else [] }}
# With an external etcd, the host has no etcd member.
__kube_control_plane_renew_roles: "{{ ['control_plane'] + ([] if __kube_control_plane_etcd_external else ['etcd']) }}"
__kube_control_plane_renew_touches_etcd: >-
  {{ 'pods' in kube_control_plane_renew_stages and 'etcd' in __kube_control_plane_renewal_plan.restarts }}
# The join and renew entry points need the results of earlier ones.
__kube_control_plane_renewal_plan: "{{ (__kube_control_plane_renewal | mandatory(__kube_control_plane_renew_hint)).plan }}"
__kube_control_plane_renew_hint: >-
  The renew entry point cannot be used alone. It needs the result of renewal_check.
  Next: ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY
__kube_control_plane_join_hint: >-
  The join entry point cannot be used alone. It needs the result of credentials.
  Next: ansible-playbook quorum.kubeadm.site -i INVENTORY
# The static pods are upgraded before this step, and the add-ons after all control planes. kubeadm's preflight is skipped: it
# would run with the node already out of service, and it must create a Job. The plan runs those checks before any change.
__kube_control_plane_upgrade_documents:
  - apiVersion: kubeadm.k8s.io/v1beta4
    kind: UpgradeConfiguration
    # kubeadm reads the API server's address from its mirror pod. After a restart, the kubelet can take up to 90 s to
    # update that pod.
    timeouts:
      kubernetesAPICall: 4m0s
    apply:
      kubernetesVersion: v{{ kube_version | quorum.kubeadm.as_version }}
      # The plan has already warned about a pre-release. kubeadm would refuse it only now, with its static pods running.
      allowExperimentalUpgrades: true
      etcdUpgrade: false
      certificateRenewal: false
      ignorePreflightErrors: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
      imagePullPolicy: IfNotPresent
      skipPhases: [preflight, control-plane, addon]
    node:
      etcdUpgrade: false
      certificateRenewal: false
      ignorePreflightErrors: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
      imagePullPolicy: IfNotPresent
      skipPhases: [preflight, control-plane, addon]
# The settings that preflight compares with the running control plane.
__kube_control_plane_desired:
  documents: "{{ __kube_control_plane_init_documents | default([]) }}"
  files: "{{ __kube_control_plane_component_files }}"
  host_files: "{{ kube_control_plane_host_files | quorum.kubeadm.as_list | map(attribute='path') | list }}"
  join_endpoint: "{{ kube_control_plane_endpoint | default('') }}"
  local_endpoint: "{{ __kube_local_endpoint }}"
  vip: "{{ kube_vip | default('') }}"
__kube_control_plane_guard_program: /usr/local/lib/quorum-kubeadm/eviction-guard.pyz
__kube_control_plane_recovery_program: /usr/local/lib/quorum-kubeadm/static-pods.pyz
