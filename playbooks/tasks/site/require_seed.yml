---
# A host that fails only drops out of the run, but a new cluster cannot do without its first control plane.
- name: site | require_seed | Stop if the first control plane node has failed
  quorum.kubeadm.step:
    name: message
    args:
      what: The first control plane node, {{ __site.seed }}, has failed, see above
      next: ["Fix this, then ", {rerun: {}}]
  when: __site.seed not in ansible_play_hosts
  run_once: true
