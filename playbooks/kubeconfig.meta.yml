---
short_description: Issue, list and revoke short-lived credentials
description: >-
  Writes a kubeconfig with a short-lived token for a named user and role, in the whole cluster or in one namespace. Also lists
  the credentials that it has issued, and revokes them.
argument_specs:
  kubeconfig:
    short_description: Options of the kubeconfig playbook
    topic: User access
    position: 1
    guide: teams.md#give-a-user-access
    changes: One ServiceAccount and one role binding per credential, and the kubeconfig on the Ansible host.
    check_mode: Print what would be issued or revoked.
    notes: Every run issues a new credential. It takes no run lock, so access can be revoked during an upgrade.
    one_stage: one action, which checks the role and the file before it creates anything
    without_run_lock: touches no machine, and must revoke access while another run holds the lock
    examples: ansible-playbook quorum.kubeadm.kubeconfig -i cluster -e kubeconfig_user=alice -e kubeconfig_role=view
    options:
      kubeconfig_action:
        description: What to do. When listing or revoking, the user, role and namespace select the credentials.
        type: str
        choices: [issue, list, revoke]
        default: issue
        metavar: list
      kubeconfig_user:
        description: The person or pipeline. Required, except when listing.
        type: str
        metavar: alice
      kubeconfig_role:
        description: A ClusterRole such as V(view), V(edit), V(admin) or V(cluster-admin), or a Role in the namespace. Required when issuing.
        type: str
        metavar: view
      kubeconfig_namespace:
        description: Grant the role only in this namespace.
        type: str
        default_text: the whole cluster
        metavar: NAME
      kubeconfig_duration:
        description: The lifetime of a new credential, from V(10m) to V(90d).
        type: str
        default: 8h
        metavar: 8h
      kubeconfig_file:
        description: The kubeconfig to write on the Ansible host.
        type: path
        default_text: C(.kube/USER.kubeconfig) next to the inventory
        metavar: FILE
      kubeconfig_merge:
        description: Add a context to a file that has other entries, and keep its current context.
        type: bool
        default: false
