---
# The rows of docs/measurements.md. from: page and section of the results. take: columns, of the row that begins like `row`
# (the median, where there are several). said: 'a pattern in the section's text, in place of a column. show: how it reads.'
Building a cluster:
  site:
    text: "Blank machines to a verified cluster: 2 load balancers, 3 control planes, 2 workers"
    from: [bench, site]
    take: [site.yml s]
  again:
    text: "`site` again, with nothing to change"
    from: [bench, site]
    take: [second run s]
  by-hand:
    text: The same cluster by a shell script with the bare commands
    from: [bench, site]
    take: [baseline.sh s]
  calls:
    text: SSH calls to a control plane, first run
    from: [bench, site]
    take: [measured]
    row: first run, remote calls of a control plane
    show: "{}"
  calls-again:
    text: SSH calls to a control plane, with nothing to change
    from: [bench, site]
    take: [measured]
    row: second run, remote calls of a control plane
    show: "{}"
  small:
    text: "Blank machines to a verified cluster: 2 load balancers, 3 control planes, 1 worker"
    from: [bench, small]
    take: [site.yml s]
  public:
    text: The same with 1 load balancer, software from the publishers (a stand-in for them)
    from: [bench, sources]
    take: [first s]
    row: public
  bundle:
    text: The same with 1 load balancer, software from a bundle
    from: [bench, sources]
    take: [first s]
    row: bundle
  fetched:
    text: Fetched from the publishers by a control plane, and by a worker
    from: [faults, sources-trixie]
    take: [MiB fetched by a control plane, by a worker]
    row: public
    show: "{} MiB, {} MiB"
  colocated:
    text: "Blank machines to a verified cluster: 3 control planes that carry the load balancers, 1 worker"
    from: [faults, colocated]
    take: [s]
    row: "`site` from blank machines"
  external:
    text: "Blank machines to a verified cluster: 1 load balancer, 2 control planes, 3 machines for etcd, 1 worker"
    from: [faults, recover-other]
    take: [s]
    row: "external: `site`"
Changing a running cluster:
  upgrade:
    text: One minor version up, 3 control planes and 2 workers
    from: [faults, upgrade]
    take: [s, API gap s]
    row: an undisturbed upgrade
  upgrade-ratio:
    text: Time of an upgrade, compared with a shell script with the bare commands
    from: [bench, upgrades]
    said: 'upgrade.sh, median \| (\d\.\d\d)'
    show: "{} of it"
  add-worker:
    text: A worker added
    from: [faults, worker]
    take: [s]
    row: added
  remove-worker:
    text: A worker drained and removed
    from: [faults, worker]
    take: [s]
    row: removed
  grow:
    text: Two control planes added, 3 to 5
    from: [faults, resized]
    take: [s, gap then s]
    row: two control planes are added
  shrink:
    text: Two control planes removed, 5 to 3
    from: [faults, resized]
    take: [s, gap then s]
    row: two of five leave
  renew:
    text: All certificates renewed
    from: [faults, renewal]
    take: [s, "longest gap, s"]
    row: all certificates
  renew-timer:
    text: The same by the timers of all control planes, started at once
    from: [faults, renewal]
    take: [s, "longest gap, s"]
    row: by the timers
  rotate:
    text: The key for Secrets rotated, with 300 Secrets
    from: [faults, rotate-key]
    take: [s, API gap s]
    row: a rotation, undisturbed
  reset:
    text: Six machines made blank
    from: [faults, reset]
    take: [s]
    row: "`reset` of all hosts"
Faults that clients see:
  plane-killed:
    text: A control plane loses its power, and comes back
    from: [bench, faults]
    take: [most s]
    row: a control plane killed
    show: gap at most {} s
  plane-frozen:
    text: A control plane freezes, and goes on
    from: [bench, faults]
    take: [most s]
    row: a control plane frozen
    show: gap at most {} s
  api-killed:
    text: An API server is killed
    from: [bench, faults]
    take: [most s]
    row: kube-apiserver killed
    show: gap at most {} s
  balancer-killed:
    text: The active load balancer loses its power
    from: [bench, faults]
    take: [most s]
    row: the active load balancer killed
    show: gap at most {} s
  haproxy-killed:
    text: HAProxy is killed on the active load balancer
    from: [bench, faults]
    take: [most s]
    row: haproxy killed
    show: gap at most {} s
  adverts-0.1:
    text: The virtual address moves, with keepalived's adverts every 0.1 s
    from: [bench, vrrp]
    take: ["gap, median s"]
    row: "0.1"
  adverts-0.3:
    text: The same every 0.3 s, the default
    from: [bench, vrrp]
    take: ["gap, median s"]
    row: "0.3"
  adverts-1:
    text: The same every second
    from: [bench, vrrp]
    take: ["gap, median s"]
    row: "1"
Machines that are lost:
  replace-plane:
    text: The first control plane, replaced by a blank machine of its name (gap of the loss)
    from: [faults, losses]
    take: [s, gap of the loss s]
    row: the first control plane
  replace-other:
    text: A control plane, replaced by one of another name (gap of the loss)
    from: [faults, losses]
    take: [s, gap of the loss s]
    row: the control plane
  replace-balancer:
    text: The load balancer with the virtual address, replaced (gap of the loss)
    from: [faults, losses]
    take: [s, gap of the loss s]
    row: the load balancer
  replace-worker:
    text: A worker, replaced
    from: [faults, losses]
    take: [s]
    row: the worker
  replace-etcd:
    text: A machine of an external etcd, replaced by a blank one of its name (gap of the loss)
    from: [faults, losses-external]
    take: [s, gap of the loss s]
    row: the etcd machine etcd2
  replace-etcd-other:
    text: A machine of an external etcd, replaced by one of another name (gap of the loss)
    from: [faults, losses-external]
    take: [s, gap of the loss s]
    row: the etcd machine etcd3
Disasters:
  quorum:
    text: Two of three control planes destroyed, recovered from the third
    from: [faults, quorum-lost]
    take: [s]
    row: two of three control planes
  restore:
    text: "etcd back to a snapshot of 100 MB: from the command to the first write"
    from: [faults, restore]
    said: 'the playbook took (\d+) s'
  restore-by-hand:
    text: The same by a shell script with the bare commands
    from: [faults, restore]
    said: 'the bare commands with (\d+) s'
  restore-cluster:
    text: All control planes lost, made again from a backup
    from: [faults, restore]
    take: [s]
    row: all control planes blank
  expired:
    text: Every certificate expired and no API, all renewed
    from: [faults, renewal]
    said: 'no API server can be used; (\d+) s for one command'
Runs that are killed:
  killed-site:
    text: "`site` killed at random points and run again: so many ended like an undisturbed run"
    from: [faults, anywhere-site]
    said: '(\d+) of \d+ planned points .*?: (\d+) ended like'
    show: "{1} of {0}"
  killed-remove:
    text: "`remove_node` and `add_nodes`, the same"
    from: [faults, anywhere-remove]
    said: '(\d+) of \d+ planned points .*?: (\d+) ended like'
    show: "{1} of {0}"
  killed-replace:
    text: "`replace_node`, the same"
    from: [faults, anywhere-replace]
    said: '(\d+) of \d+ planned points .*?: (\d+) ended like'
    show: "{1} of {0}"
  second-run:
    text: A run that finds another one at work ends after
    from: [faults, pairs]
    take: [median s]
    row: two controllers
Conformance:
  conformance-upgraded:
    text: "Kubernetes' own conformance tests, with a stacked etcd after `upgrade`"
    from: [faults, conformance]
    take: [passed, failed, left out]
    row: "2"
    show: "{} passed, {} failed, {} left out"
  conformance-external:
    text: "Kubernetes' own conformance tests, with an external etcd after `site`"
    from: [faults, conformance]
    take: [passed, passed alone, failed, left out]
    row: "3"
    show: "{} passed, {} more when run again, {} failed, {} left out"
