---
- name: software | install_binaries | Install the binaries from the bundle, or from packages and downloads
  ansible.builtin.include_tasks:
    file: "{{ 'bundle' if kube_source | default('public') == 'bundle' else 'published' }}_programs.yml"
