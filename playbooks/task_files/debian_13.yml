---
# Upgrades a machine from Debian 12 to 13. See docs/maintenance.md.
#   ansible-playbook quorum.kubeadm.reboot -i INVENTORY -e roll_drained_tasks=quorum.kubeadm.debian_13
- name: debian_13 | Upgrade to Debian 13
  quorum.kubeadm.debian_upgrade:
