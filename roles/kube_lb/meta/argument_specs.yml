---
argument_specs:
  main:
    short_description: Configure HAProxy and keepalived in front of the API servers
    description:
      - HAProxy checks the health of each API server at C(/readyz), over TLS that is verified against the cluster's CA.
      - Keepalived moves the VIP with VRRP version 3, unicast, without preemption.
    options:
      kube_lb_ca:
        description: The cluster's CA certificate (PEM, public).
        type: str
        required: true
      kube_lb_backends:
        description: The address of each API server, by name.
        type: dict
        required: true
      kube_lb_peers:
        description: Addresses of the other load balancers.
        type: list
        elements: str
        required: true
      kube_lb_serves_vip: &serves_vip
        description: Set by the playbooks. Whether this host serves the VIP. If not, it gets no keepalived.
        type: bool
        default: true
      kube_lb_local_port:
        description: Set by the playbooks. The port on 127.0.0.1 at which HAProxy serves its own node, or V(0) for none.
        type: int
        default: 0
      kube_lb_other_local_ports:
        description: Set by the playbooks. Ports on 127.0.0.1 that are also served until C(change_endpoint) retires them.
        type: list
        elements: int
        default: []
      kube_lb_staged:
        description: Set by the playbooks. Only write the files, because another program still has the port.
        type: bool
        default: false
      kube_lb_check_seconds:
        description: Set by the playbooks. Interval of the health checks, which grows with the number of local proxies.
        type: int
        default: 1
      kube_lb_interface:
        description: Network interface that carries the VIP.
        type: str
        default: "{{ kube_vip_interface }}"
      kube_lb_advert_seconds:
        description:
          - Interval between VRRP advertisements, in seconds. A dead load balancer is detected after slightly more than three
            intervals.
        type: float
        default: 0.3
      kube_lb_keepalived_subsecond_checks:
        description:
          - Enable this for keepalived 2.3.2 or newer, which can run health checks more than once per second. Otherwise keepalived
            checks HAProxy once per second and detects a failure after two seconds. The playbooks set it for each operating
            system.
        type: bool
        default: false
      kube_lb_vrid:
        description: VRRP router ID, 1 to 255. It must be unique on the network segment. V(0) derives it from the VIP.
        type: int
        default: 0
      kube_lb_second_endpoint:
        description:
          - Set by the playbooks. The previous endpoint, with C(vip), C(port), C(vrid) and the C(interfaces) by host, which is
            also served until C(change_endpoint) retires it.
        type: dict
        default: {}
      kube_lb_priority:
        description: VRRP priority. Use the same value on all load balancers, because the VIP moves only when its holder fails.
        type: int
        default: 100
      kube_lb_max_connections:
        description: Maximum number of concurrent HAProxy connections.
        type: int
        default: 8000
      kube_lb_health_port:
        description: Port on loopback where keepalived checks HAProxy.
        type: int
        default: 8405
      kube_lb_metrics:
        description: Serve HAProxy metrics at C(/metrics) on O(kube_lb_health_port), for the monitors.
        type: bool
        default: false
      kube_lb_os_family: &os_family
        description: Operating system family of the host.
        type: str
        default: Debian
        choices: [Debian, RedHat]
      kube_lb_installed_packages: &installed_packages
        description: Packages that are already installed. The role installs only the missing ones.
        type: list
        elements: str
        default: []
      kube_local_proxy:
        description: Shared variable. See the C(kube_inputs) role.
        type: bool
      kube_api_port:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
      kube_api_bind_port:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
  install:
    short_description: Install the packages of a load balancer
    description: Installs HAProxy and keepalived, but does not start them.
    options:
      kube_lb_os_family: *os_family
      kube_lb_installed_packages: *installed_packages
      kube_lb_serves_vip: *serves_vip
  adopt:
    short_description: (Internal) Switch a hand-built load balancer to the files of this role, or back
    description: Internal to the C(adopt) playbook, which saves the original files first. It also uses the options of C(main).
    options:
      kube_lb_adopt_state:
        description: Set by the playbooks. The files that the host gets. With V(bridged), it runs both VRRP instances.
        type: str
        required: true
        choices: [original, bridged, managed]
      kube_lb_os_family: *os_family
  drain:
    short_description: Take an API server out of service on this load balancer
    description: HAProxy sends the server no new connections. A reload of HAProxy undoes this.
    options:
      kube_lb_server: &server
        description: Exact name of the control plane node.
        type: str
        required: true
      kube_lb_drain_seconds:
        description: Seconds to wait for a drained API server's sessions to close. It closes the remaining ones when it stops.
        type: int
        default: 5
      kube_lb_close_sessions:
        description: Set by the playbooks. Whether to close the sessions that remain, because the machine is leaving the cluster.
        type: bool
        default: false
  restore:
    short_description: Put an API server back into service on this load balancer
    description: Fails when the server's health check does not pass.
    options:
      kube_lb_server: *server
      kube_lb_restore_seconds:
        description: Seconds to wait for an API server to pass its health check when it returns to service.
        type: int
        default: 30
  remove:
    short_description: Stop the load balancer on a machine that is being removed
    description:
      - Stops keepalived, whose final advertisement moves the VIP immediately, and then HAProxy. Packages and configuration are
        kept. Afterwards, run C(main) on the other load balancers without this machine.
