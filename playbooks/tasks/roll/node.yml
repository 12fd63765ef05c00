---
# Keeps the upgrade record around machine.yml. If a step fails or the host becomes unreachable, the error lists the
# unfinished nodes.
- name: roll | node | Process the node
  ignore_unreachable: true
  vars:
    __time_results: true # each result gets its time, so one task can record all steps
  block:
    - name: roll | node | Change the node while it is out of service
      ansible.builtin.import_tasks: machine.yml

    - name: roll | node | Record the steps, and that the node is finished
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: step
          path: "{{ __upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          since: "{{ __service.planned_at }}"
          step: finished
          summary: back in service
          results: ["{{ __service_uncordon }}"]
  rescue:
    - name: roll | node | Stop and report the unfinished nodes
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: failed
          path: "{{ __upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          since: "{{ __service.planned_at | default(omit) }}"
          step: "{{ ansible_failed_result.failed_task | default(ansible_failed_task.name) | default('a task') }}"
          # If the host became unreachable in an included task, Ansible provides no result here.
          results: >-
            {{ [ansible_failed_result
                | default({'unreachable': true, 'msg': inventory_hostname ~ ' became unreachable: see the error above'})] }}
          availability_file: "{{ lookup('quorum.kubeadm.option', 'upgrade_availability_file') }}"
