---
# The deprecated names of the drain options. The old name wins, because an inventory may have set one value for upgrades
# and another for removals. New playbooks do not include this set.
options:
  drain_policy:
    aliases: [upgrade_drain_policy]
    alias_wins: true
  drain_seconds:
    aliases: [upgrade_drain_seconds]
    alias_wins: true
  drain_wait_seconds:
    aliases: [upgrade_drain_wait_seconds]
    alias_wins: true
  drain_unmanaged:
    aliases: [upgrade_drain_unmanaged]
    alias_wins: true
