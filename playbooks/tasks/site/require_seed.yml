---
# A host that fails only drops out of the run, but a new cluster cannot do without its first control plane.
- name: site | require_seed | Stop if the first control plane has failed
  ansible.builtin.assert:
    that: __site.seed in ansible_play_hosts
    fail_msg: "The first control plane, {{ __site.seed }}, has failed, see above. Next: Fix this, then run site again"
    quiet: true
  run_once: true
