---
short_description: Write the inventory of a new cluster
description: >-
  Reads the machines that you list with C(-i), and writes an inventory for them, with the reason for each value. It keeps the
  collection's groups and variables from C(-e) or an inventory file, except for secrets.
argument_specs:
  init:
    short_description: Options of the init playbook
    topic: Build and inspect
    position: 0
    guide: install.md#write-an-inventory
    changes: >-
      Nothing on any machine. It writes a new directory, and ansible.cfg in the current directory if no such file is in effect.
      With O(init_add), it adds lines to hosts.yml instead.
    check_mode: Print the proposal, and write nothing.
    notes: A single machine needs a comma after it, or Ansible takes it for the name of a file.
    one_stage: writes only files on the Ansible host
    without_run_lock: changes no machine
    examples: ansible-playbook quorum.kubeadm.init -i 192.0.2.21,192.0.2.22,192.0.2.23 -u ubuntu
    options:
      init_dir:
        description: The inventory directory to write. It must be missing or empty.
        type: path
        default: cluster
        metavar: PATH
      init_network:
        description: The network of the nodes' addresses.
        type: str
        default_text: one that all machines share
        metavar: CIDR
      init_control_planes:
        description: The machines that become control plane nodes, separated by commas.
        type: str
        default_text: three, chosen by group, hostname and size
        metavar: HOST
      init_add:
        description: Add these machines to the inventory in C(-i), instead of writing a new one.
        type: str
        metavar: HOST
      kube_vip:
        description: An unused address in the machines' subnet, for the API.
        type: str
        default_text: only local proxies
        metavar: ADDRESS
