---
kube_bundle_roles: [worker]
kube_bundle_file: ""
kube_bundle_key: ""
kube_bundle_share: false
kube_bundle_urls: []
kube_bundle_share_port: 8406
kube_bundle_share_seconds: 1800
kube_bundle_dest: kubernetes-{{ kube_version | quorum.kubeadm.as_version }}-{{ kube_bundle_arch }}.tar
kube_bundle_list: false
kube_bundle_skopeo_options: []
kube_bundle_signing_key_file: ""
