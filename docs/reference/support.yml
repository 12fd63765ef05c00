---
# The claims in the version table of docs/requirements.md. A claim appears once its step has passed, under the
# Kubernetes version with which that step ended.
#   from  a campaign in tests/faults/catalog.py
#   step  the number of the step that supports the claim
- {text: installed, from: restore, step: 1}
- {text: installed, from: operations, step: 1}
- {text: "upgraded from {before}", from: upgrade, step: 3}
- {text: "upgraded from {before}", from: operations, step: 80}
- {text: upgrade target, from: upgrade, step: 102}
- {text: backed up, from: secrets, step: 3}
- {text: backed up, from: released, step: 8}
- {text: restored, from: restore, step: 2}
- {text: restored, from: released, step: 5}
- {text: certificates renewed, from: rotation, step: 21}
- {text: control plane node replaced, from: operations, step: 82}
- {text: control plane node replaced, from: losses, step: 6}
- {text: control plane node replaced, from: released, step: 6}
- {text: external etcd, from: external-etcd, step: 9}
- {text: external etcd, from: conformance, step: 3}
- {text: upgraded with an external etcd, from: external-etcd, step: 104}
- {text: "[conformance tests](test-status.md#platforms)", from: conformance, step: 1}
- {text: "[conformance tests](test-status.md#platforms)", from: conformance, step: 2}
- {text: adopted, from: adoption, step: 4}
- {text: VIP added, from: adoption, step: 5}
- {text: containerd upgraded from 1.7, from: adoption, step: 9}
- {text: upgraded from 1.32.3, from: adoption, step: 10}
- {text: upgraded from 1.33.4, from: adoption, step: 11}
- {text: control plane node lost, from: adoption, step: 13}
