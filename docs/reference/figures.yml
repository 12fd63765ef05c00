---
# The rows of docs/measurements.md.
#   from     the source and the name of a section in its results/details.md; a benchmark that has never run gets no row
#   take     columns to read; with several matching rows, the median is used
#   row      the start of the first cell of those rows
#   pattern  a regular expression to apply to that column, or to the section's text if there is no `take`
#   show     the format of the result
#   target   the goal to print next to the result, if the row has no `goal` column
#   upgrade  true to show both Kubernetes versions
#   before   true if it was measured on the version that upgrades start from
#   column   the column that has the Kubernetes version, if it differs from row to row
Installation:
  intro: |-
    The cluster has 2 load balancers, 3 control planes and 2 workers, and the times exclude downloads. The
    [baseline script](../bench/README.md#baselines) runs the same commands without any checks.
  figures:
    site:
      text: "Fresh machines to a verified cluster"
      from: [bench, site]
      take: ["site.yml s"]
    by-hand:
      text: "The same with the baseline script"
      from: [bench, site]
      take: ["baseline.sh s"]
    rerun:
      text: "`site` without changes, with open SSH connections"
      from: [bench, reruns]
      pattern: '\| site at \w+ \| ([\d.]+) \|.*\n\| site \| ([\d.]+) \|'
      show: "{1} s; an older release takes {0} s"
    rerun-share:
      text: "The same, relative to that release"
      from: [bench, reruns]
      take: ["measured"]
      row: "site / site at"
      pattern: '([\d.]+)'
      show: "{} times"
    check-upgrade:
      text: "`upgrade --check`, relative to `site` without changes"
      from: [bench, reruns]
      take: ["measured"]
      row: "upgrade --check / site"
      pattern: '([\d.]+)'
      show: "{} times"
    check-rolling-restart:
      text: "`rolling_restart --check`, relative to `site` without changes"
      from: [bench, reruns]
      take: ["measured"]
      row: "rolling_restart --check / site"
      pattern: '([\d.]+)'
      show: "{} times"
    check-reboot:
      text: "`reboot --check`, relative to `site` without changes"
      from: [bench, reruns]
      take: ["measured"]
      row: "reboot --check / site"
      pattern: '([\d.]+)'
      show: "{} times"
    scale:
      text: "`site` without changes for 1,000 simulated hosts; controller only"
      from: [bench, scale]
      take: ["wall s"]
      row: "1,000"
    scale-cpu:
      text: "CPU time of the controller for each of these hosts"
      from: [bench, scale]
      take: ["measured"]
      row: "controller's processor time for each host"
      pattern: '([\d.]+) s'
    calls:
      text: "SSH calls to a control plane in the first run"
      from: [bench, site]
      take: ["measured"]
      row: "first run, remote calls of a control plane"
      show: "{}"
    calls-again:
      text: "SSH calls to a control plane in a run without changes"
      from: [bench, site]
      take: ["measured"]
      row: "second run, remote calls of a control plane"
      show: "{}"
    fetched:
      text: "Downloads per control plane and per worker"
      from: [faults, sources-trixie]
      take: ["MiB fetched by a control plane", "by a worker"]
      row: "public"
      show: "{} MiB, {} MiB"
Upgrades:
  intro: |-
    The cluster has 2 load balancers, 3 control planes and 2 workers. Availability is measured in a separate, slower run with two
    Ansible forks and the probes competing for the CPUs.
  figures:
    upgrade:
      text: "Upgrade by one minor version"
      from: [bench, upgrades]
      take: ["ratio", "upgrade.yml s"]
      show: "{1} s"
      upgrade: true
    upgrade-by-hand:
      text: "The same with a script that runs `kubeadm upgrade`"
      from: [bench, upgrades]
      take: ["ratio", "upgrade.sh s"]
      show: "{1} s"
      upgrade: true
    upgrade-gap:
      text: "API availability during the upgrade"
      target: "1 s"
      from: [faults, upgrade]
      take: ["API gap s"]
      row: "an undisturbed upgrade"
      show: "Gap {} s"
      upgrade: true
    upgrade-killed:
      text: "API availability during an upgrade that is repeatedly killed and rerun, on a busy host"
      target: "1 s"
      from: [faults, upgrades-killed]
      take: ["API gap s"]
      row: "the upgrade that was killed"
      show: "Gap {} s"
      upgrade: true
Routine operations:
  intro: |-
    Each time covers the whole playbook. While the control plane is resized, clients send five requests a second,
    and the gap target is 1 s.
  figures:
    add-worker:
      text: "Add a worker"
      from: [faults, worker]
      take: ["s"]
      row: "added"
    add-workers:
      text: "Add 20 workers at once to a single control plane, limited by the two cores"
      from: [bench, join]
      take: ["s", "workers per minute", "CPU s per worker"]
      show: "{} s; {} workers a minute, at {} CPU seconds each"
    remove-worker:
      text: "Drain and remove a worker"
      from: [faults, worker]
      take: ["s"]
      row: "removed"
    grow:
      text: "Grow from 3 control planes to 5"
      target: "gap 1 s"
      from: [faults, resized]
      take: ["s", "gap then s"]
      row: "two control planes are added"
      show: "{} s, gap {} s"
    shrink:
      text: "Shrink from 5 control planes to 3"
      target: "gap 1 s"
      from: [faults, resized]
      take: ["s", "gap then s"]
      row: "two of five leave"
      show: "{} s, gap {} s"
    renew:
      text: "Renew all certificates"
      from: [faults, renewal]
      take: ["s", "longest gap, s"]
      row: "all certificates"
      show: "{} s, gap {} s"
    renew-timer:
      text: "The same with all renewal timers started at once"
      from: [faults, renewal]
      take: ["s", "longest gap, s"]
      row: "by the timers"
      show: "{} s, gap {} s"
    rotate:
      text: "Rotate the encryption key, with 300 Secrets"
      from: [faults, rotate-key]
      take: ["s", "API gap s"]
      row: "a rotation, undisturbed"
      show: "{} s, gap {} s"
    rotate-ca:
      text: "Rotate the CAs and the service account key up to the pause, killed and resumed, with three requests a second"
      from: [faults, rotate_ca]
      take: ["measured"]
      row: "3"
      column: Kubernetes
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    rotate-ca-drop:
      text: "Then drop the old keys"
      from: [faults, rotate_ca]
      take: ["measured"]
      row: "5"
      column: Kubernetes
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    endpoint:
      text: "Change the VIP and the port, killed and resumed, with three requests a second to the old VIP"
      from: [faults, endpoint]
      take: ["measured"]
      row: "3"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    first-vip:
      text: "Give a single control plane its first VIP, with three requests a second"
      from: [faults, endpoint]
      take: ["measured"]
      row: "21"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    move-node:
      text: "Move one of three control planes, killed and resumed, and remove its old address, with three requests a second"
      from: [faults, move]
      take: ["measured"]
      row: "3"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    reset:
      text: "Reset six machines"
      from: [faults, reset]
      take: ["s"]
      row: "`reset` of all hosts"
Adoption:
  intro: |-
    A hand-built cluster with one control plane and one worker. Clients send one request a second to the API,
    so a gap of 1 s means that no answer was late. The limit is 5 s.
    The load is the host's five-minute average on two cores. A Service with two replicas answers throughout. The pod with a local
    volume stops while the only worker is drained. No acknowledged write to the API or to that volume was lost.
  figures:
    adoption-adopt:
      text: "`adopt`, killed and resumed"
      from: [faults, adoption]
      take: ["measured"]
      row: "4"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-vip:
      text: "`change_endpoint` to the first VIP"
      from: [faults, adoption]
      take: ["measured"]
      row: "5"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-grow:
      text: "`add_nodes` to three control planes"
      from: [faults, adoption]
      take: ["measured"]
      row: "6"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-containerd:
      text: "`upgrade_containerd` from 1.7 to 2.3"
      from: [faults, adoption]
      take: ["measured"]
      row: "9"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-upgrade:
      text: "`upgrade` from 1.32"
      from: [faults, adoption]
      take: ["measured"]
      row: "10"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-etcd:
      text: "`upgrade` from 1.33, with etcd 3.5 to 3.6"
      from: [faults, adoption]
      take: ["measured"]
      row: "11"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"
    adoption-destroyed:
      text: "The original control plane is destroyed"
      from: [faults, adoption]
      take: ["measured"]
      row: "13"
      column: Kubernetes
      pattern: 'API gap ([\d.]+) s.*shop gap ([\d.]+) s.*ledger gap ([\d.]+) s.*load (\d+)'
      show: "Gaps: API {} s, Service {} s, local volume {} s; load {}"

Reboots and latency:
  intro: |-
    The cluster has 2 load balancers, 3 control planes and 2 workers, which keep both cores of the host busy. During `reboot`, clients
    send three requests a second, and the gap target is 1 s. The targets of [`verify`](diagnosis.md#latency-figures) are 500 ms and 5 s.
  figures:
    reboot:
      text: "API availability while all machines reboot, with the run killed halfway and resumed"
      from: [faults, operations]
      take: ["measured"]
      row: "70"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
    power-cycle:
      text: "`shutdown`, and the time from power-on until `startup` has verified the cluster"
      from: [faults, operations]
      take: ["measured"]
      row: "72"
      pattern: 'off after (\d+) s; verified (\d+) s'
      show: "{} s, {} s"
      before: true
    latency:
      text: "API latency (p99) and startup time of the slowest pod, as `verify` reports them"
      from: [faults, operations]
      take: ["measured"]
      row: "14"
      pattern: 'p99 (\d+) ms.*pods: (\d+) s'
      show: "{} ms, {} s"
      before: true
Failover:
  intro: |-
    Fault rows show the worst of three runs, from the fault until the cluster has fully recovered, with each machine limited to one core.
    **Only the frozen control plane meets its target.** The long gaps occur during recovery, when a starting control plane competes with
    the other machines for two cores. `bench/results/details.md` separates the fault from the recovery.
  figures:
    worker-lost:
      text: "A worker loses power, until its pod is ready on another node; median of three runs, with a limit of 120 s"
      from: [bench, failover]
      take: ["pod ready after s"]
    plane-killed:
      text: "A control plane loses power and reboots"
      from: [bench, faults]
      take: ["most s"]
      row: "a control plane killed"
      show: "Gap {} s"
    plane-frozen:
      text: "A control plane freezes and resumes"
      from: [bench, faults]
      take: ["most s"]
      row: "a control plane frozen"
      show: "Gap {} s"
    api-killed:
      text: "An API server is killed"
      from: [bench, faults]
      take: ["most s"]
      row: "kube-apiserver killed"
      show: "Gap {} s"
    balancer-killed:
      text: "The active load balancer loses power"
      from: [bench, faults]
      take: ["most s"]
      row: "the active load balancer killed"
      show: "Gap {} s"
    haproxy-killed:
      text: "HAProxy is killed on the active load balancer"
      from: [bench, faults]
      take: ["most s"]
      row: "haproxy killed"
      show: "Gap {} s"
    adverts-0.1:
      text: "VIP failover with an advertisement interval of 0.1 s"
      from: [bench, vrrp]
      take: ["gap, median s"]
      row: "0.1"
    adverts-0.3:
      text: "VIP failover with an advertisement interval of 0.3 s (default)"
      from: [bench, vrrp]
      take: ["gap, median s"]
      row: "0.3"
    adverts-1:
      text: "VIP failover with an advertisement interval of 1 s"
      from: [bench, vrrp]
      take: ["gap, median s"]
      row: "1"
Replacing lost machines:
  intro: |-
    A machine loses power and is replaced a minute later. Gaps are those caused by the loss.
  figures:
    replace-plane:
      text: "Replace a control plane, including that minute and the campaign's checks"
      from: [faults, networks]
      take: ["control plane replaced"]
      row: "flannel, IPv4"
    replace-balancer:
      text: "Replace the active load balancer"
      from: [faults, losses]
      take: ["s", "gap of the loss s"]
      row: "the load balancer"
      show: "{} s, gap {} s"
    replace-worker:
      text: "Replace a worker"
      from: [faults, losses]
      take: ["s"]
      row: "the worker"
    replace-etcd:
      text: "Replace an external etcd host under the same name"
      from: [faults, losses-external]
      take: ["s", "gap of the loss s"]
      row: "the etcd machine etcd2"
      show: "{} s, gap {} s"
    replace-etcd-other:
      text: "Replace an external etcd host under a new name"
      from: [faults, losses-external]
      take: ["s", "gap of the loss s"]
      row: "the etcd machine etcd3"
      show: "{} s, gap {} s"
Disaster recovery:
  intro: |-
    The cluster has 3 control planes with stacked etcd.
  figures:
    quorum:
      text: "Recover quorum after two control planes are destroyed"
      from: [faults, quorum-lost]
      take: ["s"]
      row: "two of three control planes"
    restore:
      text: "Restore a 100 MB snapshot, until the first successful write"
      from: [faults, restore]
      pattern: 'the playbook took (\d+) s'
    restore-by-hand:
      text: "The same with the baseline script"
      from: [faults, restore]
      pattern: 'the bare commands with (\d+) s'
    restore-cluster:
      text: "Restore all control planes from a backup"
      from: [faults, restore]
      take: ["s"]
      row: "all control planes blank"
    expired:
      text: "Renew all certificates after they have expired"
      from: [faults, renewal]
      pattern: '; (\d+) s for one command'
Pod networks:
  intro: |-
    API availability during a Kubernetes upgrade, with 3 control planes and clients that send three requests a second. The targets are a
    gap of 1 s and 0.1% failed requests. No acknowledged write was lost.
  figures:
    network-flannel-ipv6:
      text: "flannel, IPv6-only"
      from: [faults, networks]
      take: ["upgrade"]
      row: "flannel, IPv6"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
      upgrade: true
    network-flannel-dual:
      text: "flannel, dual-stack"
      from: [faults, networks]
      take: ["upgrade"]
      row: "flannel, both"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
      upgrade: true
    network-cilium:
      text: "Cilium, IPv4"
      from: [faults, networks]
      take: ["upgrade"]
      row: "Cilium, IPv4"
      pattern: 'gap ([\d.]+) s'
      show: "Gap {} s"
      upgrade: true
    network-cilium-ipv6:
      text: "Cilium, IPv6-only"
      target: "1 s, 0.1%"
      from: [faults, networks]
      take: ["found"]
      row: "Cilium, IPv6"
      pattern: 'gap is ([\d.]+) s; ([\d.]+%)'
      show: "Gap {} s, {} of requests failed"
      upgrade: true
    network-cilium-dual:
      text: "Cilium, dual-stack"
      target: "1 s, 0.1%"
      from: [faults, networks]
      take: ["found"]
      row: "Cilium, both"
      pattern: 'gap is ([\d.]+) s; ([\d.]+%)'
      show: "Gap {} s, {} of requests failed"
      upgrade: true
Interrupted runs:
  intro: |-
    Ansible is killed at a random point and rerun. A run has converged if the cluster then matches that of an uninterrupted run.
  figures:
    killed-site:
      text: "`site`"
      from: [faults, anywhere-site]
      pattern: '(\d+) of (\d+) planned points .*?: (\d+) ended like'
      show: "{2} of {0} converged; {1} planned"
    killed-remove:
      text: "`remove_node` and `add_nodes`"
      from: [faults, anywhere-remove]
      pattern: '(\d+) of (\d+) planned points .*?: (\d+) ended like'
      show: "{2} of {0} converged; {1} planned"
    killed-replace:
      text: "`replace_node`"
      from: [faults, anywhere-replace]
      pattern: '(\d+) of (\d+) planned points .*?: (\d+) ended like'
      show: "{2} of {0} converged; {1} planned"
Applications:
  intro: |-
    An application with two replicas and a disruption budget runs behind Traefik and MetalLB. For the upgrade, it has a preStop
    hook of 5 seconds. Two clients outside the cluster each send it ten requests a second. The persistent client repeats a request
    once if its connection breaks. The cluster has 1 control plane and 2 workers, and the host was overloaded by other tests.
    The `ingress` drill sends three requests a second to its own test pods.
  figures:
    ingress-restart:
      text: "Requests lost during `rolling_restart`"
      from: [faults, addons]
      take: ["measured"]
      row: "32"
      pattern: '(\d+ of \d+) requests lost on new .*? and (\d+ of \d+) on a persistent'
      show: "{} on new connections, {} on a persistent one"
      before: true
    ingress-upgrade:
      text: "Requests lost during `upgrade`"
      from: [faults, addons]
      take: ["measured"]
      row: "33"
      pattern: '(\d+ of \d+) requests lost on new .*? and (\d+ of \d+) on a persistent'
      show: "{} on new connections, {} on a persistent one"
      upgrade: true
    ingress-drill:
      text: "Kill the node with the ingress address"
      from: [faults, addons]
      take: ["measured"]
      row: "31"
      pattern: 'gap ([\d.]+) s; of (\d+) requests, (\d+) failed'
      show: "Gap {0} s; {2} of {1} requests failed"
Conformance:
  intro: |-
    The Kubernetes conformance suite runs in parallel, and failed tests are retried one at a time. Tests that the lab cannot run are
    skipped. This is not a CNCF certification.
  figures:
    conformance-upgraded:
      text: "Stacked etcd, after `upgrade`"
      from: [faults, conformance]
      take: ["passed", "passed alone", "failed", "left out"]
      row: "2"
      show: "{} passed, {} on retry, {} failed, {} skipped"
    conformance-external:
      text: "External etcd, after `site`"
      from: [faults, conformance]
      take: ["passed", "passed alone", "failed", "left out"]
      row: "3"
      show: "{} passed, {} on retry, {} failed, {} skipped"
