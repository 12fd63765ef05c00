---
#   addons_quiet        print no plan
#   addons_new_cluster  the cluster does not exist yet
#   addons_kubeconfig   a kubeconfig on the controller, which is preferred to kube_api_via if it works
- name: addons | apply | Apply the add-ons
  quorum.kubeadm.addon_apply:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    nodes: "{{ __cluster.nodes }}"
    wait_seconds: "{{ lookup('quorum.kubeadm.option', 'addon_wait_seconds') }}"
    quiet: "{{ addons_quiet | default(false) }}"
    controller_kubeconfig: "{{ addons_kubeconfig | default(omit, true) }}"
    new_cluster: "{{ addons_new_cluster | default(false) }}"
  register: __addons
  delegate_to: "{{ kube_api_via }}"
  run_once: true
