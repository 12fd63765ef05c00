---
short_description: List the playbooks, or explain one
description: Lists the playbooks by task, or shows one playbook's options and an example. It needs no inventory.
argument_specs:
  help:
    short_description: Options of the help playbook
    topic: Build and inspect
    changes: Nothing.
    one_stage: only prints text
    without_run_lock: changes no cluster
    examples: |-
      ansible-playbook quorum.kubeadm.help
      ansible-playbook quorum.kubeadm.help -e playbook=upgrade
    options:
      playbook:
        description: The playbook to explain. For any other word, similar playbooks are suggested.
        type: str
        metavar: NAME
