---
DOCUMENTATION:
  name: thanos_bucket_config
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.3.0
  short_description: (Internal) Render the object storage configuration of Thanos
  description:
    - The result contains the credentials.
  options:
    _input:
      description: The value of C(kube_monitor_thanos_s3).
      type: dict
      required: true

EXAMPLES: |
  - name: Monitoring | Write the bucket's settings
    quorum.kubeadm.host_config:
      files:
        - path: /etc/thanos/bucket.json
          secret_b64: "{{ kube_monitor_thanos_s3 | quorum.kubeadm.thanos_bucket_config | b64encode }}"

RETURN:
  _value:
    description: The configuration as JSON.
    type: str
