---
# Takes this machine out of service, if that is safe. Every operation uses these steps, and return.yml afterwards.
#   service_stops         what the operation stops: a list of pods, kubelet, api_server, etcd and vip, or [machine]
#   service_evicts        false to only cordon a node whose kubelet cannot stop its pods
#   service_gated         false not to wait for the add-ons' gates
#   service_before_drain  a task file, relative to tasks/, to run once the first safety check has passed
#   service_after_drain   a task file to run after the drain, while the API server and etcd still serve
#   service_etcd_urls     etcd's endpoints, if they differ from the inventory's
#   service_etcd_member   the name of the machine's etcd member, if it differs from the inventory's
#   service_balancers     the load balancers to drain the API server on, if some are known to be down
#   service_on_abort      as for abort.yml
# service_after_drain registers a task that changes the machine as __service_change. Other remote tasks register __service_step, so
# that abort.yml can tell why a host was unreachable.
- name: service | leave | Plan the maintenance
  ansible.builtin.import_tasks: maintenance.yml

- name: service | leave | Take the machine out of service
  ansible.builtin.import_tasks: leave_steps.yml
