---
# The rows of docs/measurements.md.
#   from      the source and the name of a section in its results/details.md
#   take      columns to read; with several matching rows, the median is used
#   row       the start of the first cell of those rows
#   pattern   a regular expression to apply to the section's text, if there is no `take`
#   show      the format of the result
#   target    the goal, if the row has no `goal` column; "-" if it has none
#   headline  the row's text in the README, which shows only clusters with local proxies. It must name its conditions
The quick start's cluster:
  intro: |-
    This cluster has local proxies and no VIP. It is installed on three control plane nodes, from packages on a local server. For the
    other rows, it also has a worker.

    During planned operations, a new `kubectl get nodes` starts every 0.5 s with the [unedited kubeconfig](teams.md#the-admin-kubeconfig).
    A *gap* is the longest time between two successful commands, so it cannot be shorter than that. kubectl has CPU priority, as do etcd,
    the API servers and the proxies. The long-running client is the official Python client, which reads the kubeconfig only once. The DNS
    name is in `/etc/hosts`, with the affected machine's address first. The host is otherwise idle.

    `recover_quorum` starts 10 s after the machines are lost. Without quorum, the surviving API server and etcd keep more than one of the
    two cores busy, so they get no priority over Ansible in this step. The margin is small, and a slower host misses these targets.
  figures:
    - text: "Install and verify the cluster"
      headline: "Install and verify three machines, from a local package server"
      from: [faults, first-use]
      pattern: 'the README on three machines.*?`site` took (\d+) s'
      target: "-"
    - text: "Upgrade to the next patch release"
      headline: "Upgrade four machines to the next patch release"
      from: [faults, quick-start]
      pattern: '`upgrade`: (\d+)\.\d s; kubectl'
      target: "-"
    - text: "kubectl's longest gap during that upgrade"
      headline: "kubectl's longest wait during that upgrade"
      from: [faults, quick-start]
      pattern: '`upgrade`: [\d.]+ s; kubectl.s longest gap \(.*?\): ([\d.]+) s'
      target: "1 s"
    - text: "The same during a reboot of all machines"
      headline: "kubectl's longest wait while all machines are rebooted in turn"
      from: [faults, quick-start]
      pattern: '`reboot`: [\d.]+ s; kubectl.s longest gap \(.*?\): ([\d.]+) s'
      target: "1 s"
    - text: "The same while its control plane node is replaced"
      from: [faults, quick-start]
      pattern: '`replace_node` of the running .*? longest gap \(.*?\): ([\d.]+) s'
      target: "1 s"
    - text: "A long-running client's gap during the upgrade"
      from: [faults, quick-start]
      pattern: '`upgrade`: .*? long-running client of \w+: ([\d.]+) s'
      target: "-"
    - text: "The same during the reboot"
      from: [faults, quick-start]
      pattern: '`reboot`: .*? long-running client of \w+: ([\d.]+) s'
      target: "-"
    - text: "kubectl's gap through a DNS name, while an API server restarts"
      from: [faults, quick-start]
      pattern: '`rolling_restart`: [\d.]+ s; kubectl.s longest gap \(.*?\): ([\d.]+) s'
      target: "-"
    - text: "The duration of each command through that name, while a machine is dead"
      from: [faults, quick-start]
      pattern: 'commands took ([\d.]+ to [\d.]+) s'
      target: "-"
    - text: "The preview of `recover_quorum`, with two machines lost"
      from: [faults, quick-start]
      pattern: 'are lost, and the kubeconfig points to \w+; `recover_quorum`: ([\d.]+) s'
      target: "20 s"
    - text: "From the start of the confirmed run to the first successful write"
      headline: "Two of three control plane nodes are lost: from the confirmed `recover_quorum` to the first write"
      from: [faults, quick-start]
      pattern: 'to the first write on \w+: ([\d.]+) s'
      target: "45 s"
Durations:
  intro: |-
    Times exclude downloads, and repeated runs show the median. The [baseline scripts](../bench/README.md#baselines) run the same
    commands without any checks. On two shared cores, Ansible's own CPU time adds to every duration. A ratio to a script therefore depends
    on the CPU, and has no target. To compare with the last release, both versions take turns on one cluster.

    An upgrade changes one node at a time, so each node adds its own overhead. `tests/unit/plays/test_roll_cost_plays.py` counts
    that overhead for a cluster with two load balancers and a bundle. Ansible forks 12 times for a worker. For a control plane node, it
    forks 32 times and makes 20 remote calls. The count rises by up to 6 forks and 4 calls for the first control plane node, if it also
    installs packages and a new etcd.
  figures:
    - text: "Install and verify a cluster"
      from: [bench, site]
      take: ["ratio", "site.yml s"]
      show: "{1} s, {0} times the script"
      target: "-"
    - text: "Rerun `site` without changes"
      from: [bench, reruns]
      row: "site, wall time"
      show: "{} times the last release"
      target: "1.0 times"
    - text: "The Ansible host's CPU time for it"
      from: [bench, reruns]
      row: "site, controller CPU time"
      show: "{} times the last release"
      target: "1.0 times"
    - text: "Run `status`"
      from: [bench, reruns]
      row: "status, wall time"
      show: "{} times the last release"
      target: "1.0 times"
    - text: "The Ansible host's CPU time for it"
      from: [bench, reruns]
      row: "status, controller CPU time"
      show: "{} times the last release"
      target: "1.0 times"
    - text: "The Ansible host's CPU time for an upgrade of 100 simulated workers"
      from: [bench, rolling]
      row: "upgrade of 100 workers"
      show: "{} times the last release"
      target: "0.5 times"
    - text: "CPU time of each worker's join, on all machines, when 20 join a single control plane node at once"
      from: [bench, join]
      take: ["CPU s per worker"]
      target: "20 s"
    - text: "Upgrade by one minor version"
      from: [bench, upgrades]
      take: ["ratio", "upgrade.yml s"]
      show: "{1} s, {0} times the script"
      target: "-"
    - text: "Requests that a NodePort loses during the switch from IPVS to nftables, at ten a second, on one busy VM with one CPU"
      from: [faults, systems]
      pattern: 'and IPVS is gone.*?(\d+) of \d+ requests lost on new connections'
      show: "{}"
      target: "-"
    - text: "A worker loses power, until its pod is ready on another node"
      from: [bench, failover]
      take: ["measured"]
      row: "a worker loses power, until its pod is ready elsewhere, median"
Restores:
  intro: |-
    `restore_etcd` and a [script without checks](../bench/README.md#baselines) take turns restoring a 100 MB snapshot on three members.
    The figures are medians of two runs each. A client writes throughout, with CPU priority, which leaves less than one core for
    Ansible and all members until the control plane stops.

    The playbook misses its target because of three safety steps, all of which run while the old cluster is still serving:

    - It reads the whole snapshot, to check its checksum, its cluster and the encryption keys that it needs.
    - Each member verifies its copy again, and then the restored database.
    - Each host gets a lock and a record, so that an interrupted restore can be resumed, and no other playbook runs over it.

    Both methods usually lose 14 s in etcd's initial corruption check, in which members that start together wait for each other.
  figures:
    - text: "From the command to the first successful write"
      from: [faults, restore]
      pattern: 'the playbook took (\d+) s, ([\d.]+) times'
      show: "{0} s, {1} times the script"
      target: "90 s, 1.5 times"
    - text: "Load the playbook"
      from: [faults, restore]
      pattern: 'restore_etcd.yml, until.*?Start (\d+) s'
      show: "{} s, and none in the script"
      target: "-"
    - text: "Take the lock, examine every member and the snapshot"
      from: [faults, restore]
      pattern: 'restore_etcd.yml, until.*?Plan (\d+) s'
      show: "{} s, and none in the script"
      target: "-"
    - text: "Copy the snapshot, verify it, restore it, and verify the result"
      from: [faults, restore]
      pattern: 'restore_etcd.yml, until.*?Snapshot (\d+) s[\s\S]*?commands, until.*?copied (\d+) s, restored (\d+) s'
      show: "{} s, and {} + {} s in the script"
      target: "-"
    - text: "Lock each host, record the restore, and stop the control plane"
      from: [faults, restore]
      pattern: 'restore_etcd.yml, until.*?Fence (\d+) s[\s\S]*?commands, until.*?stopped (\d+) s'
      show: "{} s, and {} s in the script"
      target: "-"
    - text: "Start etcd, and compare the members' data"
      from: [faults, restore]
      pattern: 'restore_etcd.yml, until.*?Restore (\d+) s[\s\S]*?commands, until.*?etcd (\d+) s'
      show: "{} s, and {} s in the script"
      target: "-"
    - text: "Restart the kubelets, and start the API servers"
      from: [faults, restore]
      pattern: 'etcd.yml, until.*?Kubelets (\d+) s.*?Control \D+(\d+) s[\s\S]*?commands, until.*?serving (\d+) s'
      show: "{} + {} s, and {} s in the script"
      target: "-"
Pod startup:
  intro: |-
    As in the Kubernetes SLO, the time runs from a pod's creation until a watch reports its container as started, without image
    pulls. The stages are medians. *Sandbox* lasts from scheduling until the container exists, and includes the volumes and the
    pod network. *Status* is the kubelet's delay in reporting the start.

    `verify` starts a pod on up to six nodes at once, runs its other checks meanwhile, and reports the slowest pod in whole seconds.
    In the lab those nodes share two cores, so its figure includes their competition for CPU time: starting one pod on every node
    at once already doubles the time. For the last row, each node also had a CPU limit. How much that adds has not been measured.
  figures:
    - {text: "One pod at a time, 99th percentile", from: [bench, pod-startup], row: "one at a time,", target: "5 s"}
    - text: "Its stages"
      from: [bench, pod-startup]
      row: "one at a time"
      take: &stages ["scheduling s", "sandbox s", "container s", "status s"]
      show: &show_stages "Scheduling {} s, sandbox {} s, container start {} s, status {} s"
      target: "-"
    - text: "One pod on every node at once, 99th percentile"
      from: [bench, pod-startup]
      row: "one on every node at once,"
      target: "5 s"
    - text: "Their stages"
      from: [bench, pod-startup]
      row: "one on every node at once"
      take: *stages
      show: *show_stages
      target: "-"
    - text: "The slowest probe pod of `verify`, with each node limited to one core"
      from: [faults, operations]
      pattern: 'pod startup: slowest of \d+ pods: (\d+) s'
      target: "5 s"
API gaps:
  intro: |-
    A *gap* is the longest time that a client waits for a successful response. Four clients read or write through the VIP, on new or
    persistent connections. Each sends ten requests a second, with a timeout of one second. Nodes have no CPU limit. The clients, load
    balancers, API servers and etcd get CPU time first, so these figures do not show the effect of an overloaded control plane node.

    A run is invalid if, for half a second of its longest gap, the host's disk blocks or one of those processes is starved of CPU time.
    It is then attempted up to three times. Each row shows the worst valid run. A busy host invalidates long gaps more often than short
    ones, so a row with many invalid runs is weak evidence.

    Two faults can time out two requests in a row, which makes a gap of 2.1 s. etcd needs one to two seconds to replace its leader, and
    loses the writes that arrive before it notices. A frozen control plane node accepts connections until its health checks fail.
    Whether the retry fails too is a matter of timing, so any run with these faults can take that long. If the next connection then
    tries a dead machine first, it adds 0.4 s. The limit for a lost or frozen control plane node is therefore 3 s.

    A *patient client* keeps one connection and waits up to 45 s for a response, like a kubelet. It moves to another API server only when
    HAProxy closes the connection. Each API server gets one that reads and one that writes twice a second, and the worst one counts. The
    limit of 4 s applies to reads, with up to 100 nodes. Larger clusters [check less often](topologies.md#local-proxies). A write that etcd
    has passed to a dead leader is not retried, and fails only at etcd's own request timeout.
  figures:
    - {text: "A control plane node with an etcd follower loses power", from: [bench, faults], row: "an etcd follower's", target: "3 s"}
    - text: "The control plane node with the etcd leader loses power"
      from: [bench, faults]
      row: "the etcd leader's"
      target: "3 s"
    - {text: "A control plane node returns after a power loss", from: [bench, faults], row: "a control plane returns"}
    - {text: "A control plane node freezes and resumes", from: [bench, faults], row: "a control plane freezes", target: "3 s"}
    - text: "A patient client when a control plane node freezes"
      from: [bench, faults]
      pattern: 'a patient client when a control plane freezes and resumes \| ([\d.]+) s'
      target: "4 s"
    - text: "A patient client when the etcd leader loses power"
      from: [bench, faults]
      pattern: 'a patient client when the etcd leader.s machine loses power \| ([\d.]+) s'
      target: "4 s"
    - {text: "An API server is killed", from: [bench, faults], row: "an API server"}
    - {text: "The load balancer with the VIP loses power", from: [bench, faults], row: "the load balancer with the VIP"}
    - {text: "The active HAProxy is killed", from: [bench, faults], row: "the active HAProxy"}
    - text: "Upgrade by one minor version"
      from: [bench, operations]
      row: "upgrade"
    - text: "The same with Cilium and dual-stack, on 1 load balancer and 1 worker"
      from: [bench, cilium]
      row: "upgrade, with Cilium on dual-stack"
    - {text: "The same with Cilium and IPv6", from: [bench, cilium], row: "upgrade, with Cilium on IPv6"}
    - {text: "Grow from 3 control plane nodes to 5", from: [bench, operations], row: "add_nodes"}
    - {text: "Shrink from 5 control plane nodes to 3", from: [bench, operations], row: "remove_node"}
    - {text: "The `worker_drained` drill", from: [bench, operations], row: "the worker_drained"}
    - {text: "The `worker_lost` drill", from: [bench, operations], row: "the worker_lost"}
    - text: "Through a worker's local proxy: a follower loses power"
      from: [faults, local-proxies]
      pattern: 'a follower loses power: gap ([\d.]+) s'
      target: "3 s"
    - text: "The same when a follower freezes"
      from: [faults, local-proxies]
      pattern: 'a follower freezes: gap ([\d.]+) s'
      target: "3 s"
    - text: "The same when the leader loses power"
      headline: "A worker's longest wait for the API when the etcd leader loses power"
      from: [faults, local-proxies]
      pattern: 'the leader loses power: gap ([\d.]+) s'
      target: "3 s"
    - text: "The same when the leader freezes"
      headline: "A worker's longest wait for the API when the etcd leader freezes"
      from: [faults, local-proxies]
      pattern: 'the leader freezes: gap ([\d.]+) s'
      target: "3 s"
    - text: "A patient client of a worker's proxy when a follower freezes"
      from: [faults, local-proxies]
      pattern: 'a follower freezes: gap [\d.]+ s, patient reader ([\d.]+) s'
      target: "4 s"
    - text: "The same when the leader freezes, for a read"
      from: [faults, local-proxies]
      pattern: 'the leader freezes: gap [\d.]+ s, patient reader ([\d.]+) s'
      target: "4 s"
    - text: "The same for a write"
      from: [faults, local-proxies]
      pattern: 'the leader freezes: gap [\d.]+ s, patient reader [\d.]+ s, patient writer ([\d.]+) s'
      target: "-"
    - text: "The leader loses power, with `etcd_election_ms: 500`"
      from: [faults, local-proxies]
      pattern: 'etcd_election_ms: 500`.*?the leader loses power: gap ([\d.]+) s'
      target: "3 s"
    - text: "The leader freezes, with that setting"
      from: [faults, local-proxies]
      pattern: 'etcd_election_ms: 500`.*?the leader freezes: gap ([\d.]+) s'
      target: "3 s"
    - text: "Through a worker's local proxy during a patch upgrade"
      from: [faults, local-proxies]
      pattern: 'upgrade: gap ([\d.]+) s'
      target: "1 s"
