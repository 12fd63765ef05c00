---
# The purpose of each directory, for playbooks/README.md and plugins/README.md. `make docs` fails if one is missing.
playbooks:
  addons: The add-on catalog, with one data file for each add-on
  options: Sets of options that several playbooks share
  phases: Internal playbooks that the public ones import
  task_files: Task files that users can name in `roll_drained_tasks`, as `quorum.kubeadm.NAME`
  tasks: Task files by topic. `service/` takes a machine out of service and returns it
plugins:
  action: Controller-side wrappers. `step.py` runs the steps, and `run_module.py` checks the run lock before a module
  callback: The output of a run
  doc_fragments: Documentation that several plugins share
  filter: Filters. One Python file defines several, and each filter has a YAML file with its documentation
  lookup: Lookups, such as `option`, through which playbooks read their options
  module_utils: Decisions as pure functions, and the code that runs on hosts
  modules: Thin wrappers that parse arguments, build a plan and apply it
  plugin_utils: Code that runs only on the Ansible host
# The layers, lowest first. A package may import only lower layers, which tests/consistency/test_layers.py checks.
module_utils:
  - common: Findings, next steps, polling, parsers and other helpers
  - load_balancer: HAProxy, the VIP and local proxies
  - host: A host's files, services, kernel and facts, and the table of unfinished operations
    kube: The Kubernetes client, drains and Node objects
    releases: Supported versions, checksums and the version skew policy
  - addons: Applying, pruning and recording add-ons
    etcd: The etcd client, membership, quorum checks and maintenance
    firewall: Reading and opening firewalld, ufw, nftables and iptables
    kubeadm: kubeadm's configuration and commands, static pods and the eviction guard
    pod_network: flannel, Calico and Cilium, with their upgrades and migration
    run_lock: The lock that allows one run at a time
    software: Downloads, packages, images and bundles
  - cluster: "The model of a cluster: the inventory's layout and inputs, and the parsed facts of its hosts"
  - site: The plan of `site`
  - operation: The cluster snapshot, the planner of all rolling playbooks, and a machine's maintenance
  - certificates: Inspecting and renewing certificates
    defrag: The timer that defragments etcd
    encryption: Encryption at rest and key rotation
    reset: Wiping a machine
    snapshot: Taking, checking and test-restoring etcd snapshot files
    verify: The health checks of `verify`
  - backup: Scheduled backups and their destinations
    core_addons: The settings of CoreDNS and kube-proxy
    node_facts: The facts that `node_info` reads on a host
    preflight: The checks that run before `site` changes anything
    removal: Removing and replacing machines
    repair: The light repairs of `repair_node`
    status: The overview of `status`
    support: Collecting and redacting a support bundle
    upgrade: Upgrades of Kubernetes and containerd, and rolling restarts
  - ca_rotation: Replacing the certificate authorities
    drift: The differences from the inventory that `diff` reports
    drills: Failure drills, their prober and their reports
    endpoint: Changing the API endpoint
    monitoring: The configuration of the monitors, and the exporters on hosts
    move: Changing a node's address
    power: Reboots, shutdown and startup
    restore: Restoring snapshots and recovering quorum
  - adoption: Taking over a cluster that another tool built
    compare: Finding unknown faults by comparing hosts and objects
    interrupted: Finishing an interrupted restart of static pods
    os_release: The upgrade from Debian 12 to 13
    reconcile: Bringing a restored cluster's objects in line with its hosts
plugin_utils:
  access: Kubeconfigs for users
  actions: Base classes of actions and steps, the module table and old names
  addons: The add-on catalog and upstream's files
  adoption: The inventory that `adopt` writes
  ca_rotation: Keys and certificates for a CA rotation
  call_budget: Counting and estimating remote calls
  certificates: Parsing and issuing certificates
  drift: Reading the results of the check run behind `diff`
  drills: The inputs of a drill's plan
  encryption: The inputs of the encryption plans
  init: The inventory that `init` writes
  monitoring: Alert rules, dashboards and checks of the monitoring settings
  operation: "`OperationStep`, and reading the cluster snapshot from task results"
  pages: HTML pages
  playbooks: Playbook specifications, and reading and checking options
  pod_network: Upstream's files for the pod networks
  progress: The output of the `progress` callback
  restore: Backup files on the Ansible host, and the inputs of the restore plans
  run_lock: The process that holds the run lock
  site: The inputs of the plan of `site`
  software: Building bundles, and running Helm and skopeo
  steps: One file for each task that `quorum.kubeadm.step` runs, by topic
  support: The archive of a support bundle
  verify: The report of `verify`
steps:
  adoption: The plans of `adopt` and `adopt_vip`
  common: "What many playbooks need: options, the layout, the route to the API, and early refusals"
  drills: The plan and the report of a drill
  health: The plans and reports of `verify`, `status` and `diff`
  init: Logging in to new machines, and proposing an inventory
  legacy: Kept only for callers of their released names. No playbook uses them
  monitoring: The inputs of the monitors and of Thanos
  network: The pod network, the API endpoint, node addresses and local proxies
  power: Reboots, shutdown and startup
  recovery: Backups, restores, quorum recovery and freeing etcd's space
  removal: Removing, replacing and resetting machines
  rolling: Taking a machine out of service and returning it, and light repairs
  security: Certificates, CA rotation and encryption at rest
  site: The plan, schedule and report of `site`, its port checks, and bundles
  support: Support bundles
  upgrade: Upgrades and rolling restarts
