---
title: Common options
description: >-
  Several playbooks accept these. Their names are so general that an inventory may use them for
  something else, so they are not read from it.
options:
  nodes:
    description: The machines to work on, as exact inventory names separated by commas.
    type: str
    metavar: w1,w2
    selects: machines
    source: command_line
  confirm:
    description: Confirms a destructive run with the cluster name, C(kube_cluster_name), or for a restore with the text that its plan prints.
    type: str
    metavar: CLUSTER
    source: command_line
    skips_check: true
  allow_downtime:
    description: Accept API downtime on a cluster with one control plane node, or two with stacked etcd.
    type: bool
    default: false
    source: extra_vars
    skips_check: true
  roll_batch:
    description: Number or percentage of workers to take out of service at a time.
    type: raw
    default: 1
    format: batch
    metavar: N
    source: extra_vars
  roll_until:
    description: Stop after this node, and leave the rest unchanged.
    type: str
    metavar: HOST
    selects: last
    source: extra_vars
  lost_nodes:
    description: Machines that will never return with their data, including workers and load balancers.
    type: list
    elements: str
    metavar: HOST,HOST
    source: extra_vars
  output:
    description: Report format. V(json) prints one JSON document on one line.
    type: str
    default: table
    choices: [table, json]
    metavar: json
    source: extra_vars
  output_file:
    description: Also write the JSON document to this file on the Ansible host.
    type: path
    format: output_file
    metavar: FILE
    source: extra_vars
