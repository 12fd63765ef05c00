---
# Runs after all checks, so that a refused run leaves no silence behind.
- name: removal | silence | Silence the machines' alerts
  when: groups['kube_monitor'] | default([]) | length > 0 and not ansible_check_mode
  run_once: true
  block:
    - name: removal | silence | Create the silences
      ansible.builtin.import_tasks: ../service/silence.yml
      vars:
        silence_hosts: "{{ __removal.schedule.silenced }}"

    - name: removal | silence | Remember which host must expire the silences
      ansible.builtin.add_host:
        name: "{{ inventory_hostname }}"
        groups: [kube_removal_silences]
      changed_when: false # changes only the in-memory inventory
