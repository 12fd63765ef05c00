---
# Changes the packet filters of the play's hosts. A host that is down is reported, and stops the run only if it is required.
#   packet_filter_plan   `change` has this host's module arguments. `required` and `leaving` are options of packet_filter_report
- name: cluster | packet_filter | Change the packet filter
  quorum.kubeadm.packet_filter:
    state: "{{ packet_filter_plan.change.state }}"
    config: "{{ packet_filter_plan.change.config | default(omit) }}"
    admit: "{{ packet_filter_plan.change.admit | default(omit) }}"
    forget: "{{ packet_filter_plan.change.forget | default(omit) }}"
  register: __packet_filter
  ignore_unreachable: true
  # Preflight has not checked these hosts, and the next task names them.
  ignore_errors: "{{ packet_filter_plan.change.state == 'updated' }}" # noqa: ignore-errors - see above

- name: cluster | packet_filter | Report the hosts that were missed
  quorum.kubeadm.step:
    name: packet_filter_report
    args:
      required: "{{ packet_filter_plan.required | default(omit) }}"
      leaving: "{{ packet_filter_plan.leaving | default(omit) }}"
  run_once: true
  any_errors_fatal: true
