---
- name: service | first_checks | Check that it is safe to stop the machine
  ansible.builtin.import_tasks: safety_checks.yml
  vars:
    # undo_drain.yml has just read HAProxy. Its reading is current unless it has also enabled the API server.
    service_backends_read: "{{ __service_backends.results if 'undo_drain' in __service.steps and __service_enabled is skipped else [] }}"
