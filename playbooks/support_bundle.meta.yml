---
short_description: Collect logs and configuration in one archive
description: >-
  Writes one archive with the status, journals, system pod logs, events and configuration of the hosts, without secrets.
  Works while the API or any machine is down.
argument_specs:
  support_bundle:
    short_description: Options of the support_bundle playbook
    topic: Build and inspect
    position: 9
    guide: diagnosis.md#collect-a-support-bundle
    changes: Nothing on the hosts. The archive is written on the Ansible host.
    check_mode: Collect everything, but write no archive.
    one_stage: only reads
    without_run_lock: changes no cluster
    imports: [status]
    examples: ansible-playbook quorum.kubeadm.support_bundle -i cluster -e support_since=6h
    options:
      support_since:
        description: Start of the time span, as an age such as V(30m), V(6h) or V(2d), or a time such as V(2026-01-31T12:00:00Z).
        type: str
        default: 2h
        metavar: AGE
      support_end:
        description: End of the time span, in the same format.
        type: str
        default_text: now
        metavar: AGE
      support_max_mib:
        description: Size limit before compression. The largest logs lose their oldest lines.
        type: int
        default: 50
        minimum: 1
        metavar: MIB
      support_namespaces:
        description: Also collect the pod logs of these namespaces.
        type: list
        elements: str
        metavar: NAME,NAME
      support_directory:
        description: Directory for the archive on the Ansible host.
        type: path
        format: output_directory
        default_text: the current directory
        metavar: DIR
