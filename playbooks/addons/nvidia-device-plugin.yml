---
name: nvidia-device-plugin
version: 0.20.0
description: Lets pods request NVIDIA GPUs. The nodes need the driver, the container toolkit and the label nvidia.com/gpu.present=true.
untested: true
namespace: nvidia-device-plugin
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
kubernetes: {oldest: "1.34"}

settings:
  runtime:
    type: string
    format: name
    default: nvidia
    description: >-
      The name of NVIDIA's runtime in containerd_runtimes, for the RuntimeClass nvidia. To change it, delete that RuntimeClass first.
  mig_strategy:
    type: string
    choices: [none, single, mixed]
    default: none
    description: How Multi-Instance GPUs are offered to pods.

images:
  nvcr.io/nvidia/k8s-device-plugin:v0.20.0: null

steps:
  - name: Runtime class
    objects:
      - apiVersion: node.k8s.io/v1
        kind: RuntimeClass
        metadata: {name: nvidia}
        handler: {$setting: runtime}

  - name: Device plugin
    chart: https://nvidia.github.io/k8s-device-plugin/stable/nvidia-device-plugin-0.20.0.tgz
    sha256: 9e5642bcdd3805c6e931f9d3ca542677d1f714d68c14c1364892011e67d9a606
    values:
      runtimeClassName: nvidia
      migStrategy: {$setting: mig_strategy}
      nodeSelector: {nvidia.com/gpu.present: "true"}
      # GPU pools are usually tainted.
      tolerations: [{operator: Exists}]
      resources: {requests: {cpu: 10m, memory: 64Mi}}

health:
  - name: The device plugin runs on at least one node
    path: /apis/apps/v1/namespaces/nvidia-device-plugin/daemonsets/nvidia-device-plugin
    expect: (status.desiredNumberScheduled || `0`) > `0`
    hint: "Add nvidia.com/gpu.present: 'true' to kube_node_labels of the GPU nodes"

removable:
  - name: No pod uses the RuntimeClass nvidia
    path: /api/v1/pods?fieldSelector=metadata.namespace!=nvidia-device-plugin,status.phase!=Succeeded,status.phase!=Failed
    expect: "!(items[?spec.runtimeClassName == 'nvidia'])"
    show: "items[?spec.runtimeClassName == 'nvidia'].join('/', [metadata.namespace, metadata.name])"
    hint: Delete these pods and the workloads that own them

proofs:
  # A pod that requests a GPU would stay Pending whenever all of them are in use.
  - type: objects
    name: Every GPU node offers GPUs
    expect:
      - name: Each node with the label nvidia.com/gpu.present=true has allocatable GPUs
        path: /api/v1/nodes?labelSelector=nvidia.com/gpu.present=true
        expect: >-
          items && !(items[?(status.allocatable."nvidia.com/gpu" || '0') == '0'
          && !(keys(status.allocatable || `{}`)[?starts_with(@, 'nvidia.com/mig-')])])
        show: "items[].join(': ', [metadata.name, status.allocatable.\"nvidia.com/gpu\" || '0'])"
        hint: Run nvidia-smi on the node, and read the log of its pod in the namespace nvidia-device-plugin
