---
# The default of an optional task file. Unlike a skipped include, importing it costs no fork on each host.
# Ansible warns about an imported file that is empty, but not about an empty block.
- name: Plan | Do nothing
  block: []
