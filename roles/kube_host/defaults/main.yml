---
kube_host_os_family: Debian
kube_host_installed_packages: []
kube_host_kernel_packages: []
kube_host_extra_packages: []
kube_host_swap: "off"
kube_host_set_hostname: true
kube_host_sysctls: {}
kube_host_files: []
kube_host_addon_modules: []
kube_host_firewall: check
kube_host_firewall_clients: []
kube_host_firewall_openings: []
kube_host_packet_filter: false
kube_host_packet_filter_trusted: []
