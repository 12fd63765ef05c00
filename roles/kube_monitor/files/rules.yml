---
# Prometheus rules for a cluster built with quorum.kubeadm. They are the same for every cluster.
# Validate changes with: promtool check rules rules.yml
#
# Severities: `page` needs attention now, `ticket` can wait until the morning, and `none` is for a dead man's switch.
# Every alert has a section in docs/alerts.md. `runbook_url` links to it, and `page` is its path within the collection.
groups:
  - name: quorum-kubeadm-recorded
    rules:
      # A member that does not respond counts as a voter.
      - record: quorum_kubeadm:etcd_voters
        expr: >-
          count by (cluster) (up{job="kube-etcd"})
          - (sum by (cluster) (etcd_server_is_learner{job="kube-etcd"})
          or count by (cluster) (up{job="kube-etcd"}) * 0)

      # The number of members that can still fail. A negative value means that quorum is lost.
      - record: quorum_kubeadm:etcd_tolerance
        expr: >-
          (count by (cluster) (etcd_server_has_leader{job="kube-etcd"} == 1 unless etcd_server_is_learner{job="kube-etcd"} == 1)
          or quorum_kubeadm:etcd_voters * 0) - floor(quorum_kubeadm:etcd_voters / 2) - 1

      # The number of hosts that hold the VIP. It should be exactly 1.
      - record: quorum_kubeadm:vip_machines
        expr: >-
          count by (cluster, address) (count by (cluster, address, instance)
          (node_network_address_info{job="kube-machines"} and on (cluster, address) up{job="kube-vip"}))
          or max by (cluster, address) (up{job="kube-vip"}) * 0

      # For each node with a local proxy, the working API servers that it does not use, plus its missing or surplus backends.
      - record: quorum_kubeadm:local_proxy_faults
        expr: >-
          clamp_min(sum by (cluster) (up{job="kube-api"}) - on (cluster) group_right () quorum_kubeadm_local_proxy_servers_up, 0)
          + abs(quorum_kubeadm_local_proxy_servers - on (cluster) group_left () count by (cluster) (up{job="kube-api"}))

      # One series per host, so that the dashboard does not read every core. A CPU that waits for a disk is idle.
      - record: quorum_kubeadm:cpu_used_ratio
        expr: >-
          clamp_min(1 - sum by (cluster, instance)
          (avg by (cluster, instance, mode) (rate(node_cpu_seconds_total{job="kube-machines",mode=~"idle|iowait"}[2m]))), 0)

  - name: quorum-kubeadm
    rules:
      # API servers and load balancers

      # While no API server is ready, the VIP still leads to those that respond.
      - alert: ApiUnavailable
        expr: >-
          (max by (cluster) (up{job="kube-vip"}) or max by (cluster) (up{job="kube-api"})) == 0
          or max by (cluster) (haproxy_server_status{proxy="kube_api",state="UP"}) == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: The API of {{ $labels.cluster }} is not responding
          cause: No API server is healthy, or the load balancers do not forward requests from the VIP
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apiunavailable
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apiunavailable

      - alert: ApiRedundancyLost
        expr: sum by (cluster) (up{job="kube-api"}) < 2 and count by (cluster) (up{job="kube-api"}) > 1
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Fewer than two API servers of {{ $labels.cluster }} are responding
          cause: One more failure will take the API down
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apiredundancylost
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apiredundancylost

      - alert: ApiServerDown
        expr: up{job="kube-api"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The API server on {{ $labels.instance }} is not responding
          cause: It has stopped, is hung, or is unreachable at its own address
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apiserverdown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apiserverdown

      # This also catches an API server that an interrupted upgrade left out of service.
      - alert: ApiServerOutOfService
        expr: >-
          label_replace(max by (cluster, server) (haproxy_server_status{proxy="kube_api",state="UP"}) == 0, "instance", "$1", "server", "(.*)")
          and on (cluster, instance) up{job="kube-api"} == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: The API server on {{ $labels.instance }} is up, but the load balancers send it no requests
          cause: Its /readyz check fails, or an interrupted run left it out of service
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apiserveroutofservice
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apiserveroutofservice

      - alert: ApiErrors
        expr: >-
          sum by (cluster) (rate(apiserver_request_total{code=~"5.."}[5m]))
          / sum by (cluster) (rate(apiserver_request_total[5m])) > 0.03
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value | humanizePercentage }} of the API requests in {{ $labels.cluster }} fail with a server error"
          cause: Common causes are a slow etcd or an unresponsive webhook
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apierrors
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apierrors

      # The selector also excludes watches and streams if kube_monitor_extra_metrics keeps the whole histogram.
      - alert: ApiSlow
        expr: >-
          histogram_quantile(0.99, sum by (cluster, instance, le)
          (rate(apiserver_request_duration_seconds_bucket{verb=~"GET|POST|PUT|PATCH|APPLY|DELETE",subresource=~"|status"}[2m]))) > 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: The slowest 1% of the API requests on {{ $labels.instance }} take over a second
          cause: Common causes are a slow etcd, a slow webhook or an overloaded control plane
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#apislow
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#apislow

      - alert: VipMissing
        expr: quorum_kubeadm:vip_machines == 0 and on (cluster) up{job="kube-vip"} == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: No host holds the VIP {{ $labels.address }}
          cause: Either keepalived or HAProxy is down on every load balancer
          next: "On each load balancer: systemctl status haproxy keepalived"
          page: docs/alerts.md#vipmissing
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#vipmissing

      - alert: VipTwice
        expr: quorum_kubeadm:vip_machines > 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} hosts hold the VIP {{ $labels.address }}"
          cause: The load balancers cannot see each other, usually because a firewall drops VRRP (IP protocol 112)
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#viptwice
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#viptwice

      # Every control plane extends the same Leases.
      - alert: EvictionGuardActive
        expr: max by (cluster) (quorum_kubeadm_eviction_guard_extended_leases) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: The eviction guard is keeping {{ $value }} silent workers Ready
          cause: The workers cannot reach the API endpoint. Their pods are evicted when the guard's time limit expires
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#evictionguardactive
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#evictionguardactive

      - alert: EvictionGuardFailing
        expr: quorum_kubeadm_eviction_guard_failing == 1 or time() - quorum_kubeadm_eviction_guard_check_timestamp_seconds > 180
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The eviction guard on {{ $labels.instance }} cannot prevent evictions
          cause: Its credential or its API server does not work, its time limit has expired, or it hangs
          next: "On {{ $labels.instance }}: journalctl -u quorum-kubeadm-eviction-guard"
          page: docs/alerts.md#evictionguardfailing
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#evictionguardfailing

      - alert: LoadBalancerDown
        expr: up{job="kube-haproxy"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: HAProxy on {{ $labels.instance }} is not responding
          cause: If the other load balancer fails too, the API becomes unreachable
          next: "On {{ $labels.instance }}: journalctl -u haproxy -n 50"
          page: docs/alerts.md#loadbalancerdown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#loadbalancerdown

      # One alert for the cluster, which may have a thousand proxies. Each node reports only every five minutes.
      - alert: LocalProxyBroken
        expr: count by (cluster) (min_over_time(quorum_kubeadm:local_proxy_faults[10m]) > 0)
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: The proxy on {{ $value }} of the nodes of {{ $labels.cluster }} does not use every API server
          cause: HAProxy is down, cannot reach an API server, or has missed a change of the control planes
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#localproxybroken
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#localproxybroken

      # etcd

      - alert: EtcdQuorumLost
        expr: quorum_kubeadm:etcd_tolerance < 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: etcd in {{ $labels.cluster }} has lost quorum and rejects all writes
          cause: Fewer than a majority of the members are healthy
          next: "Start the members that are down. Only if they are permanently lost: ansible-playbook quorum.kubeadm.recover_quorum -i INVENTORY"
          page: docs/alerts.md#etcdquorumlost
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdquorumlost

      # A large server can take 20 minutes to reboot.
      - alert: EtcdNoToleranceLeft
        expr: quorum_kubeadm:etcd_tolerance == 0 and quorum_kubeadm:etcd_voters >= 3
        for: 20m
        labels:
          severity: page
        annotations:
          summary: One more etcd failure will take {{ $labels.cluster }} down
          cause: A member has been down for 20 minutes
          next: "Start it. If its machine is lost: ansible-playbook quorum.kubeadm.replace_node -i INVENTORY -e nodes=NAME"
          page: docs/alerts.md#etcdnotoleranceleft
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdnotoleranceleft

      - alert: EtcdMemberDown
        expr: up{job="kube-etcd"} == 0 or etcd_server_has_leader{job="kube-etcd"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The etcd member on {{ $labels.instance }} is not responding or has no leader
          cause: It has stopped or cannot reach the other members
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#etcdmemberdown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdmemberdown

      - alert: EtcdSpace
        expr: etcd_mvcc_db_total_size_in_bytes{job="kube-etcd"} / etcd_server_quota_backend_bytes{job="kube-etcd"} > 0.8
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: etcd on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its storage quota
          cause: At 100% etcd rejects all writes
          next: See https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/troubleshooting.md#no-space-in-etcd
          page: docs/alerts.md#etcdspace
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdspace

      - alert: EtcdAlmostFull
        expr: etcd_mvcc_db_total_size_in_bytes{job="kube-etcd"} / etcd_server_quota_backend_bytes{job="kube-etcd"} > 0.95
        for: 5m
        labels:
          severity: page
        annotations:
          summary: etcd on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its storage quota
          cause: At 100% etcd rejects all writes
          next: See https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/troubleshooting.md#no-space-in-etcd
          page: docs/alerts.md#etcdalmostfull
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdalmostfull

      # The threshold is etcd's heartbeat interval of 100 ms.
      - alert: EtcdSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (cluster, instance, le)
          (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: etcd disk writes on {{ $labels.instance }} take {{ $value | humanizeDuration }}
          cause: Slow writes cause leader elections and delay requests
          next: "On {{ $labels.instance }}, find out what else writes to the disk: pidstat -d 5"
          page: docs/alerts.md#etcdslowdisk
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdslowdisk

      # Each restart explains two changes: the member hands over the leadership, and counts the leader that it finds on its return.
      - alert: EtcdLeaderChanges
        expr: >-
          max by (cluster) (increase(etcd_server_leader_changes_seen_total[30m]))
          - 2 * sum by (cluster) (changes(process_start_time_seconds{job="kube-etcd"}[30m])) >= 4
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: etcd in {{ $labels.cluster }} keeps changing its leader
          cause: A slow disk, a slow network or a lack of CPU delays heartbeats. Writes stop during each election
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#etcdleaderchanges
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdleaderchanges

      # The window is short, so that the bursts of a rolling restart do not merge.
      - alert: EtcdProposalsFailing
        expr: rate(etcd_server_proposals_failed_total[2m]) * 60 > 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: Writes to etcd on {{ $labels.instance }} keep failing
          cause: The member loses its leader, or the cluster is too slow to commit in time
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#etcdproposalsfailing
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdproposalsfailing

      # etcd records a smoothed value every 30 seconds, which is too rare for a higher percentile.
      - alert: EtcdSlowNetwork
        expr: >-
          max by (cluster, instance) (histogram_quantile(0.5,
          rate(etcd_network_peer_round_trip_time_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: A round trip from etcd on {{ $labels.instance }} to a peer takes {{ $value | humanizeDuration }}
          cause: Every write waits for a round trip, and late heartbeats cause leader elections
          next: "On {{ $labels.instance }}, compare the rtt of each peer: ss -ti dport = :2380"
          page: docs/alerts.md#etcdslownetwork
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#etcdslownetwork

      # Controllers and nodes

      - alert: NobodyLeads
        expr: >-
          (sum by (cluster, job) (leader_election_master_status{job=~"kube-controller-manager|kube-scheduler"})
          or sum by (cluster, job) (up{job=~"kube-controller-manager|kube-scheduler"}) * 0) == 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }} in {{ $labels.cluster }} has no leader"
          cause: Pods are not being scheduled or replaced
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#nobodyleads
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#nobodyleads

      - alert: ControllerDown
        expr: up{job=~"kube-controller-manager|kube-scheduler"} == 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} is not responding"
          cause: It has stopped, and another instance takes over its work
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#controllerdown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#controllerdown

      - alert: MachineDown
        expr: up{job="kube-machines"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Host {{ $labels.instance }} is not responding
          cause: It is powered off or unreachable, or its node_exporter has stopped
          next: "If it is lost: ansible-playbook quorum.kubeadm.replace_node -i INVENTORY -e nodes=NAME"
          page: docs/alerts.md#machinedown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#machinedown

      - alert: KubeletDown
        expr: up{job="kube-kubelet"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The kubelet on {{ $labels.instance }} is not responding
          cause: Its pods are rescheduled after about 6 minutes
          next: "On {{ $labels.instance }}: journalctl -u kubelet -n 50"
          page: docs/alerts.md#kubeletdown
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#kubeletdown

      - alert: NodesNotReady
        expr: sum by (cluster) (max by (cluster, zone) (node_collector_unhealthy_nodes_in_zone)) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} nodes in {{ $labels.cluster }} are not Ready"
          cause: Their kubelets have stopped reporting, or report a problem
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#nodesnotready
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#nodesnotready

      - alert: ManyNodesNotReady
        expr: >-
          sum by (cluster) (max by (cluster, zone) (node_collector_unhealthy_nodes_in_zone))
          / sum by (cluster) (max by (cluster, zone) (node_collector_zone_size)) > 1 / 3
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $value | humanizePercentage }} of the nodes in {{ $labels.cluster }} are not Ready"
          cause: This is often a network problem, for example between the nodes and the API
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#manynodesnotready
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#manynodesnotready

      # A drain starts many pods at once and delays some of them, so this uses the median.
      - alert: PodStartupSlow
        expr: >-
          histogram_quantile(0.5, sum by (cluster, le) (rate(kubelet_pod_start_sli_duration_seconds_bucket[10m]))) > 30
          and sum by (cluster) (increase(kubelet_pod_start_sli_duration_seconds_bucket{le="+Inf"}[10m])) >= 5
        for: 20m
        labels:
          severity: ticket
        annotations:
          summary: Most pods in {{ $labels.cluster }} take over 30 seconds to start
          cause: The scheduler, the pod network or the container runtime is slow
          next: kubectl get events --all-namespaces --field-selector type=Warning
          page: docs/alerts.md#podstartupslow
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#podstartupslow

      - alert: CpuSaturated
        expr: quorum_kubeadm:cpu_used_ratio > 0.9
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: Host {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its CPU time
          cause: Its processes wait for the CPU. On a control plane, this slows down etcd and the API
          next: "On {{ $labels.instance }}: top -b -n 1 | head -n 20"
          page: docs/alerts.md#cpusaturated
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#cpusaturated

      - alert: MemoryLow
        expr: 1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes > 0.9
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: Host {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory
          cause: When it runs out, the kubelet evicts pods and the kernel kills processes
          next: "On {{ $labels.instance }}: ps -eo rss,comm --sort=-rss | head"
          page: docs/alerts.md#memorylow
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#memorylow

      # The kubelet starts evicting at the same 15% (imagefs.available). On that disk, evictions can precede or prevent this alert.
      - alert: DiskFull
        expr: >-
          node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|squashfs|iso9660|vfat|nfs.*|fuse.*"}
          / node_filesystem_size_bytes{fstype!~"tmpfs|ramfs|squashfs|iso9660|vfat|nfs.*|fuse.*"} < 0.15
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free"
          cause: The kubelet evicts pods below 15% free on the image file system and below 10% on its own. etcd stops when its disk is full
          next: "On {{ $labels.instance }}: du -xh --max-depth=3 {{ $labels.mountpoint }} | sort -h | tail"
          page: docs/alerts.md#diskfull
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#diskfull

      - alert: ClockWrong
        expr: abs(node_timex_offset_seconds) > 0.5 or node_timex_sync_status == 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: The clock on {{ $labels.instance }} is off or not synchronized
          cause: Leases, tokens and certificates depend on the correct time
          next: "On {{ $labels.instance }}: timedatectl status"
          page: docs/alerts.md#clockwrong
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#clockwrong

      # Add-ons

      # Every control plane reports the same checks. One whose timer has stopped is ignored.
      - alert: AddonUnhealthy
        expr: >-
          max by (cluster, name, check) (quorum_kubeadm_addon_check_passed
          and on (cluster, instance) time() - quorum_kubeadm_addons_checked_timestamp_seconds < 300) == 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "Add-on {{ $labels.name }} in {{ $labels.cluster }} is unhealthy"
          cause: "This check fails: {{ $labels.check }}"
          next: ansible-playbook quorum.kubeadm.verify -i INVENTORY
          page: docs/alerts.md#addonunhealthy
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#addonunhealthy

      # The deadline follows from the cron expression, so it also exists for a schedule that has never succeeded.
      - alert: VeleroBackupStale
        expr: >-
          time() - max by (cluster, namespace, name) (quorum_kubeadm_velero_deadline_timestamp_seconds
          and on (cluster, instance) time() - quorum_kubeadm_addons_checked_timestamp_seconds < 300) > 0
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: Velero schedule {{ $labels.name }} in {{ $labels.cluster }} is {{ $value | humanizeDuration }} overdue for a successful backup
          cause: Its backups fail, complete only partially, or do not start
          next: kubectl get schedules.velero.io,backups.velero.io --all-namespaces
          page: docs/alerts.md#velerobackupstale
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#velerobackupstale

      # Backups, certificates and monitoring

      - alert: BackupTooOld
        expr: >-
          time() - max by (cluster, kind) (quorum_kubeadm_etcd_backup_newest_timestamp_seconds > 0)
          > max by (cluster, kind) (quorum_kubeadm_etcd_backup_old_after_seconds)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The newest backup of {{ $labels.cluster }} ({{ $labels.kind }}) is {{ $value | humanizeDuration }} old
          cause: A restore would lose every change since then
          next: ansible-playbook quorum.kubeadm.backup_etcd -i INVENTORY
          page: docs/alerts.md#backuptooold
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#backuptooold

      - alert: BackupFailed
        expr: >-
          quorum_kubeadm_etcd_backup_last_run_failed == 1
          or quorum_kubeadm_etcd_backup_copy_failed == 1
          or time() - quorum_kubeadm_etcd_backup_last_run_timestamp_seconds
          > quorum_kubeadm_etcd_backup_old_after_seconds
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: Backups on {{ $labels.instance }} are failing or not running{{ with $labels.destination }} (destination {{ . }}){{ end }}
          cause: The backup or its copy to a destination failed, or the timer is not running
          next: "On {{ $labels.instance }}: journalctl -u quorum-kubeadm-etcd-backup -n 50"
          page: docs/alerts.md#backupfailed
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#backupfailed

      # Nothing verifies a self-signed kubelet certificate, so its expiry is harmless. The `unless` covers short-lived
      # certificates, which the kubelet renews before the last tenth of their lifetime.
      - alert: CertificateEnds
        expr: >-
          quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()
          < 30 * 86400
          unless quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()
          >= quorum_kubeadm_certificate_lifetime_seconds / 10
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: Certificate {{ $labels.name }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          cause: It has not been renewed
          next: ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY
          page: docs/alerts.md#certificateends
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#certificateends

      - alert: CertificateEndsSoon
        expr: >-
          quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()
          < 7 * 86400
          unless quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()
          >= quorum_kubeadm_certificate_lifetime_seconds / 10
        for: 1h
        labels:
          severity: page
        annotations:
          summary: Certificate {{ $labels.name }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          cause: The components that use it stop working when it expires
          next: ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY
          page: docs/alerts.md#certificateendssoon
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#certificateendssoon

      - alert: CertificateWrong
        expr: quorum_kubeadm_certificate_served_is_file == 0 or quorum_kubeadm_certificate_sound == 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: Certificate {{ $labels.name }} on {{ $labels.instance }} is invalid or not in use
          cause: The served certificate differs from the file, or the file is missing, corrupt or signed by another CA
          next: ansible-playbook quorum.kubeadm.certificates -i INVENTORY
          page: docs/alerts.md#certificatewrong
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#certificatewrong

      - alert: RenewalFailed
        expr: quorum_kubeadm_unit_failed{unit="quorum-kubeadm-certificates.service"} == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: Automatic certificate renewal failed on {{ $labels.instance }}
          cause: The journal explains which manual step is needed
          next: "On {{ $labels.instance }}: journalctl -u quorum-kubeadm-certificates -n 50"
          page: docs/alerts.md#renewalfailed
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#renewalfailed

      - alert: OperationUnfinished
        expr: quorum_kubeadm_operation_started_timestamp_seconds > 0 or quorum_kubeadm_static_pod_stopped == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "An operation on {{ $labels.instance }} did not finish: {{ $labels.action }}{{ $labels.component }}"
          cause: A run was interrupted. Anything that it stopped stays stopped, even after a reboot
          next: Run the interrupted playbook again. It resumes where it stopped
          page: docs/alerts.md#operationunfinished
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#operationunfinished

      # Every machine reports the rotation, and one ticket is enough.
      - alert: CaRotationUnfinished
        expr: time() - min by (cluster) (quorum_kubeadm_ca_rotation_started_timestamp_seconds) > 7 * 86400
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: A CA rotation has been unfinished for more than 7 days
          cause: The old keys are still trusted, automatic renewal is postponed, and upgrades and joins are refused
          next: Finish it with rotate_ca and -e rotate_drop=true, or roll it back with -e rotate_rollback=true
          page: docs/alerts.md#carotationunfinished
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#carotationunfinished

      - alert: MonitoringBroken
        expr: >-
          increase(prometheus_rule_evaluation_failures_total[15m]) > 0
          or increase(alertmanager_notifications_failed_total[15m]) > 0
          or alertmanager_cluster_members < max_over_time(alertmanager_cluster_members[1d])
          or quorum_kubeadm_prometheus_ready == 0
          or node_textfile_scrape_error == 1 or time() - node_textfile_mtime_seconds{file=~".*/quorum_kubeadm_host.prom"} > 3600
          or (time() - quorum_kubeadm_addons_checked_timestamp_seconds > 300 and on (cluster, instance) up{job="kube-api"} == 1)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: Monitoring on {{ $labels.instance }} is degraded
          cause: Rules or notifications are failing, a monitor's Prometheus or Alertmanager is down, or a host's own metrics are stale
          next: "On {{ $labels.instance }}: journalctl -u 'quorum-kubeadm-*' -n 50"
          page: docs/alerts.md#monitoringbroken
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#monitoringbroken

      # The query calls Info on each of its endpoints every few seconds.
      - alert: ThanosBroken
        expr: >-
          count by (cluster, instance, program) (up{job="kube-thanos"} == 0
          or thanos_compact_halted == 1
          or increase(thanos_compact_retries_total[10m]) > 0
          or increase(thanos_blocks_meta_sync_failures_total[10m]) > 0
          or increase(grpc_client_handled_total{job="kube-thanos",grpc_method="Info",grpc_code!="OK"}[5m]) > 0)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: Thanos {{ $labels.program }} on {{ $labels.instance }} is down or degraded
          cause: It has stopped or halted, or cannot reach the bucket or one of its endpoints
          next: "On {{ $labels.instance }}: journalctl -u 'quorum-kubeadm-thanos-*' -n 50"
          page: docs/alerts.md#thanosbroken
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#thanosbroken

      - alert: ThanosUploadsFailing
        expr: >-
          increase(thanos_shipper_dir_sync_failures_total[5m]) > 0
          or increase(thanos_shipper_upload_failures_total[5m]) > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: Thanos on {{ $labels.instance }} cannot upload samples to the bucket
          cause: They are lost if Prometheus deletes them before the upload succeeds
          next: "On {{ $labels.instance }}: journalctl -u quorum-kubeadm-thanos-sidecar -n 50"
          page: docs/alerts.md#thanosuploadsfailing
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#thanosuploadsfailing

      - alert: Watchdog
        expr: vector(1)
        labels:
          severity: none
        annotations:
          summary: Monitoring is working
          cause: This alert always fires
          next: No action is needed. If this alert stops, monitoring is down
          page: docs/alerts.md#watchdog
          runbook_url: https://github.com/quorum-kubeadm/quorum.kubeadm/blob/main/docs/alerts.md#watchdog

  # The interval is fixed, because the observed time is counted in samples.
  - name: quorum-kubeadm-availability
    interval: 15s
    rules:
      # An API server also responds without etcd, at its own address and through the VIP.
      - record: quorum_kubeadm:api_available
        expr: >-
          max by (cluster) (up{job="kube-vip"}) * (quorum_kubeadm:etcd_tolerance >= bool 0)
          or max by (cluster) (up{job="kube-vip"})
          or max by (cluster) (up{job="kube-api"}) * (quorum_kubeadm:etcd_tolerance >= bool 0)
          or max by (cluster) (up{job="kube-api"})

      # Time without samples counts as neither available nor unavailable.
      - record: quorum_kubeadm:api_availability_30d
        expr: avg_over_time(quorum_kubeadm:api_available[30d])

      - record: quorum_kubeadm:api_observed_seconds_30d
        expr: 15 * count_over_time(quorum_kubeadm:api_available[30d])
