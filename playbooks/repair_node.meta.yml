---
short_description: Apply the light repairs that verify recommends
description: >-
  Diagnoses the machines as C(verify) does, prints a plan, and repairs one machine at a time. It drains nothing, and works
  while the API or other machines are down.
argument_specs:
  repair_node:
    short_description: Options of the repair_node playbook
    topic: Backup and recovery
    position: 7
    guide: diagnosis.md#light-repairs
    changes: >-
      Starts stopped services, restarts a hung containerd, kubelet or kube-proxy, turns forwarding back on, releases
      leaked pod addresses, and writes a broken manifest of the scheduler or controller manager again.
      If a node's local proxy has missed a change of the control plane nodes, it updates the proxy.
      It deletes a kubelet's damaged checkpoint or serving certificate.
      On a full disk, it deletes rotated container logs and old journal files, if that frees enough space.
    check_mode: Print what was found, and its repair.
    one_stage: one plan, and then one module call on each machine
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.repair_node -i cluster -e nodes=w2
    unused_options:
      [addon_gate_seconds, addon_gates_skip, daemon_set_seconds, drain_policy, drain_seconds, drain_unmanaged, drain_wait_seconds,
       roll_after_tasks, roll_batch, roll_batches, roll_before_tasks, roll_drained_tasks, roll_only, roll_pools]
    option_sets: [serving]
    options:
      nodes:
        description: Repair only these machines, separated by commas.
        default_text: all
        source: extra_vars
      repair_files:
        description: Instead, undo manual changes to these files, separated by commas, and restart what reads them.
        type: str
        metavar: PATHS
        source: extra_vars
      repair_source:
        description: Copy the files from this machine.
        type: str
        metavar: HOST
        source: extra_vars
