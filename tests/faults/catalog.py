# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every campaign, with its parts and their jobs. Those that most changes affect come first in the release set."""

from __future__ import annotations

from lab.delivered import KIND
from tests.faults.addons import addons, metrics_server, untested_addons
from tests.faults.adoption import (
    adoption,
    adoption_cluster,
    adoption_external,
    adoption_ha,
    adoption_ha_cluster,
    adoption_keepalived,
    adoption_kubespray,
)
from tests.faults.diagnosis import deliberate, diagnosis, incidents
from tests.faults.etcd import etcd_truth, external_etcd, snapshot_flips
from tests.faults.first_use import cloud, first_use, quick_start_campaign
from tests.faults.install import conformance, ordinary, ordinary_cases, sources
from tests.faults.monitoring import alerts, drills, queries
from tests.faults.networking import endpoint, local_proxies, local_proxies_move, networks
from tests.faults.nodes import losses, membership, move, zones
from tests.faults.operations import operations
from tests.faults.recovery import quorum_lost, recovery_paths, restore
from tests.faults.runs import anywhere
from tests.faults.security import own_ca, renewal, reset_keys, rotate_ca, secret_search
from tests.faults.simulation import model, planted, soak
from tests.faults.supplied import supplied, supplied_cluster
from tests.faults.support.campaign import Campaign, Part
from tests.faults.support.cut_points import RACK
from tests.faults.systems import systems
from tests.faults.upgrade import debian_13, previews, released, upgrades
from tests.faults.vms import own_kernel, power_cuts, vm

# A per-machine limit, so that a starting control plane does not slow down the ones that are serving.
ONE_CORE = 1.0
REUSE, SEED = ("reuse",), ("seed",)
# Step 33 looks for the series that only the faults of steps 13, 15, 25 and 27 create.
ALERT_JOBS = {"1-6": 50, "1,7-12,14,16-24,35": 70, "1,13,15,25-35": 65}
SUPPLIED_JOBS = {"1-6": 40, "10-16": 15, "20-26": 20, "30-34": 40, "40-42": 15, "50-52": 10, "60-65": 35}
SUPPLIED_JOBS |= {"70-72": 15, "80-82": 15}


def killed(plan: str, setup: str, jobs: dict[str, int]) -> Part:
    return Part(anywhere.rows, anywhere.PLANS[plan].machines, jobs, f"{setup} {anywhere.SETUP}", options=SEED)


def soaked(machines: tuple[str, ...], setup: str, jobs: dict[str, int]) -> Part:
    return Part(soak.rows, machines, jobs, f"{setup} {soak.SETUP}", options=(*REUSE, *SEED), runs_any_playbook=True)


CAMPAIGNS = {
    "model": Campaign(
        "On a simulated cluster, the printed next steps repair random faults, and planted bugs are found",
        [
            Part(model.rows, (), {"1-2": 3}, model.SETUP, options=SEED, runs_any_playbook=True),
            Part(planted.rows, (), {"101-112": 18}, planted.SETUP, runs_any_playbook=True),
        ],
    ),
    "released": Campaign(
        "A cluster of the last release keeps running, and its backups and unfinished operations still work",
        [
            Part(released.rows, released.WITH_VIP, {"1-8": 30, "1,11-12": 35}, released.SETUP),
            Part(released.rows, released.WITH_PROXIES, {"101-108": 30, "101,111-112": 35}, released.SETUP),
        ],
        is_relinked=True,
    ),
    "quick-start": Campaign(
        "The README's cluster grows, is upgraded, loses machines and is restored",
        [
            Part(
                quick_start_campaign.rows,
                quick_start_campaign.MACHINES,
                {"1-13": 60},
                quick_start_campaign.SETUP,
                runs_any_playbook=True,
            )
        ],
        is_relinked=True,
    ),
    "upgrade": Campaign(
        "A minor upgrade loses no write, resumes after kills and failures, and can be rolled back",
        [
            Part(upgrades.rows, upgrades.MACHINES, {"1-3,11-12,21-22": 65, "31-34": 25}, upgrades.SETUP, upgrades.CPUS),
            Part(previews.rows, previews.MACHINES, {"101-106": 15}, previews.SETUP, bundles=[previews.PREVIEW]),
        ],
    ),
    "losses": Campaign(
        "Lost machines and a lost quorum are repaired; partitions, the loss of a zone, scaling and `reset`",
        [
            Part(quorum_lost.rows, losses.MACHINES, {"1-9": 40}, quorum_lost.SETUP, losses.CPUS),
            Part(
                membership.rows,
                membership.MACHINES,
                {"101-106,111-113,121-124,131-140": 50},
                membership.SETUP,
                membership.CPUS,
            ),
            Part(zones.rows, zones.MACHINES, {"201-207": 10}, zones.SETUP, zones.CPUS),
        ],
    ),
    "restore": Campaign(
        "A restore under load keeps every write of its snapshot, also after kills and onto fresh machines",
        [Part(restore.rows, restore.MACHINES, {"1-13": 40, "1,21-22": 15}, restore.SETUP, restore.CPUS)],
    ),
    "secrets": Campaign(
        "No key or token leaks, `reset` lists the keys that remain, and only one run changes a cluster",
        [
            Part(secret_search.rows, secret_search.MACHINES, {"1-7,11-15": 45}, secret_search.SETUP),
            Part(reset_keys.rows, reset_keys.MACHINES, {"101-110": 18}, reset_keys.SETUP),
        ],
    ),
    "local-proxies": Campaign(
        "A cluster without a VIP, in two routed subnets, survives failures and every operation",
        [Part(local_proxies.rows, local_proxies.MACHINES, {"1-19": 90}, local_proxies.SETUP, runs_any_playbook=True)],
        is_relinked=True,
    ),
    "first-use": Campaign(
        "The README's commands and the manual's numbered steps work as written",
        [Part(first_use.rows, first_use.MACHINES, {"1-8": 35, "9-12": 25}, first_use.SETUP, runs_any_playbook=True)],
        is_relinked=True,
    ),
    "install": Campaign(
        "Installation from upstream, a mirror and a bundle, on typical hosts; Debian 12 to 13",
        [
            Part(sources.rows, sources.MACHINES, {"1-7": 45}, sources.SETUP),
            Part(ordinary.rows, ordinary_cases.MACHINES, {"101-107": 15}, ordinary.SETUP, ordinary.CPUS, KIND),
            Part(debian_13.rows, debian_13.MACHINES, {"201-206": 32}, debian_13.SETUP),
        ],
    ),
    "external-etcd": Campaign(
        "etcd on dedicated machines is scaled, upgraded, repaired and rolled back",
        [
            Part(external_etcd.rows, external_etcd.MACHINES, {"1-9": 50}, external_etcd.SETUP),
            Part(
                external_etcd.upgraded_rows,
                external_etcd.UPGRADED,
                {"101-105,111-115,121-123": 55},
                external_etcd.UPGRADED_SETUP,
                ONE_CORE,
            ),
            Part(
                recovery_paths.rollback_rows,
                recovery_paths.ROLLED_BACK,
                {"201-207": 15},
                recovery_paths.ROLLED_BACK_SETUP,
                recovery_paths.CPUS,
            ),
        ],
    ),
    "etcd-checks": Campaign(
        "The quorum checks are right for 1 to 7 real members, and damaged snapshots are refused",
        [
            Part(etcd_truth.rows, (), {"1-22": 25}, etcd_truth.SETUP),
            Part(snapshot_flips.rows, (), {"101": 3}, snapshot_flips.SETUP),
        ],
    ),
    "rotation": Campaign(
        "Certificates, CAs and the encryption key are renewed or rotated, also after kills and expiry",
        [
            Part(renewal.rows, renewal.MACHINES, {"1-10,21-27": 60}, renewal.SETUP, renewal.CPUS),
            Part(own_ca.rows, own_ca.MACHINES, {"101-109": 20}, own_ca.SETUP, ONE_CORE),
            Part(
                rotate_ca.rows,
                rotate_ca.MACHINES,
                {"201-209": 45, "220-224": 80, "230-234": 45},
                rotate_ca.SETUP,
                ONE_CORE,
            ),
            Part(
                recovery_paths.retired_key_rows,
                recovery_paths.ROTATED,
                {"301-307": 18},
                recovery_paths.ROTATED_SETUP,
                recovery_paths.CPUS,
            ),
        ],
    ),
    "killed-runs": Campaign(
        "A killed installation, removal, join or replacement ends like an undisturbed one when it is rerun",
        [
            killed(
                "site",
                "1 load balancer, 3 control planes and 1 worker, fresh for each step.",
                {"1-13": 80, "1,14-20": 50},
            ),
            killed(
                "remove",
                "1 load balancer, 3 control planes and 2 workers, of which one leaves and returns again and again.",
                {"101-125": 65, "101,126-137": 55, "101,138-149": 55},
            ),
            killed("replace", "2 load balancers, 3 control planes and 2 workers.", {"201-215": 85}),
        ],
    ),
    "operations": Campaign(
        "Outages, reboots, drift and teams; settings survive an upgrade and replacements",
        [
            Part(
                operations.rows,
                operations.MACHINES,
                {
                    "1-5,7-14": 70,
                    "1,20-22,70-72,75-78": 70,
                    "1,30-32,34,40-42,50-54,60-61,80-83": 90,
                    "84-86,88": 45,
                    "90-92,95-99": 25,
                },
                operations.SETUP,
                ONE_CORE,
                options=REUSE,
            )
        ],
    ),
    "power-cuts": Campaign(
        "Power cuts during and just after each operation lose no key, write or backup",
        [
            Part(
                power_cuts.rows,
                RACK,
                {"1-12,20-21,30-31,40-41,50-51,60-63,70-72": 80, "80-83": 12, "90-95": 20},
                power_cuts.SETUP,
                options=SEED,
            )
        ],
        is_relinked=True,
    ),
    "own-kernel": Campaign(
        "Reboots, graceful shutdown, swap, AppArmor and SELinux on virtual machines",
        [
            Part(own_kernel.rows, RACK, {"1-7": 22, "10-12": 20, "20-21": 10}, own_kernel.SETUP),
            Part(vm.rows, vm.MACHINES, {"101-107": 45}, vm.SETUP, options=REUSE),
        ],
        is_relinked=True,
    ),
    "soak": Campaign(
        "Under random operations and faults, a real cluster behaves like the model, with and without a VIP",
        [
            soaked(soak.WITH_VIP, "A cluster with a VIP.", {"1-6,99": 55, "7-12,99": 55}),
            soaked(soak.WITH_PROXIES, "A cluster with local proxies.", {"101-106,199": 50, "107-112,199": 50}),
        ],
        has_new_seeds=True,
    ),
    "diagnosis": Campaign(
        "`verify` names the cause of each fault, its next step repairs it, and it raises no false alarm",
        [
            Part(
                diagnosis.rows,
                diagnosis.MACHINES,
                {"1-20": 60, "1,21-37": 65, "1,38-50": 70},
                diagnosis.SETUP,
                ONE_CORE,
                options=REUSE,
                runs_any_playbook=True,
            ),
            Part(
                incidents.rows,
                incidents.MACHINES,
                {"101-117": 80},
                incidents.SETUP,
                options=REUSE,
                runs_any_playbook=True,
            ),
        ],
    ),
    "deliberate": Campaign(
        "No printed command touches a deliberate difference between machines, and exit codes are right",
        [
            Part(
                deliberate.rows,
                deliberate.MACHINES,
                {"1-26": 60},
                deliberate.SETUP,
                options=REUSE,
                runs_any_playbook=True,
            )
        ],
    ),
    "drills": Campaign(
        "Every drill passes, and stops without its controller; a worker leaves and returns",
        [Part(drills.rows, drills.MACHINES, {"1-31": 85, "1,51-58,71-72": 50}, drills.SETUP, drills.CPUS)],
    ),
    "alerts": Campaign(
        "Every alert fires on its fault and none during planned work, and the queries have data",
        [
            Part(alerts.rows, alerts.MACHINES, ALERT_JOBS, alerts.SETUP, alerts.CPUS, options=REUSE),
            Part(queries.rows, queries.MACHINES, {"101-103": 16}, queries.SETUP, bundles=queries.VERSIONS),
        ],
    ),
    "addresses": Campaign(
        "A running cluster gets a new VIP, port, DNS name or node address, or moves to local proxies",
        [
            Part(endpoint.rows, endpoint.MACHINES, {"1-10,20-22": 40}, endpoint.SETUP, ONE_CORE),
            Part(move.rows, move.MACHINES, {"101-105,110-115": 50}, move.SETUP, ONE_CORE),
            Part(local_proxies_move.rows, local_proxies_move.MACHINES, {"201-206": 18}, local_proxies_move.SETUP),
        ],
    ),
    "networks": Campaign(
        "flannel and Cilium with IPv4, IPv6 and dual-stack, their migration and their upgrade",
        [
            Part(
                networks.rows,
                networks.MACHINES,
                {
                    "1-6,11-16,21-26": 70,
                    "31-36": 35,
                    "41-46": 35,
                    "51-56": 35,
                    "61-67,71-75": 35,
                    "81-87": 40,
                    "91-93,101-103,111-113": 42,
                },
                networks.SETUP,
                networks.CPUS,
            )
        ],
    ),
    "adoption": Campaign(
        "Clusters built by hand or with kubespray's layout are adopted, operated and rolled back",
        [
            Part(
                adoption.rows,
                adoption_cluster.MACHINES,
                {"1-14,20-24": 75},
                adoption.SETUP,
                bundles=(adoption_cluster.OLDEST, *adoption.UPGRADES),
            ),
            Part(adoption_ha.rows, adoption_ha_cluster.MACHINES, {"101-110": 50}, adoption_ha.SETUP),
            Part(adoption_keepalived.rows, adoption_ha_cluster.PLANES, {"201-208": 25}, adoption_keepalived.SETUP),
            Part(adoption_kubespray.rows, adoption_kubespray.MACHINES, {"301-319": 90}, adoption_kubespray.SETUP),
            Part(adoption_external.rows, adoption_external.MACHINES, {"401-406": 16}, adoption_external.SETUP),
        ],
    ),
    "addons": Campaign(
        "The add-ons that the lab builds work, and survive kills, upgrades and restores",
        [
            Part(
                addons.rows,
                addons.MACHINES,
                {"1-8,10-13,30-33,50-53": 90, "1-8,10-13,20-23": 55, "60-61": 15},
                addons.SETUP,
                options=REUSE,
            ),
            Part(metrics_server.rows, metrics_server.MACHINES, {"101-110": 13}, metrics_server.SETUP),
        ],
    ),
    "cloud": Campaign(
        "The quick start works behind NAT and a filter, and its ports are closed to strangers",
        [Part(cloud.rows, cloud.MACHINES, {"1-16": 65, "21-25": 10}, cloud.SETUP, runs_any_playbook=True)],
    ),
    "systems": Campaign(
        "Patches, Debian unstable, the newest ansible-core, nftables mode, release binaries and arm64",
        [
            Part(
                systems.rows,
                systems.MACHINES,
                {"1-9,11-12,15": 45, "21-23": 20, "31-32": 40},
                systems.SETUP,
                runs_any_playbook=True,
            )
        ],
        is_relinked=True,
    ),
    "conformance": Campaign(
        "Installed and upgraded clusters pass the Kubernetes conformance suite",
        [
            Part(
                conformance.rows,
                conformance.STACKED,
                {"1": 120, "2": 130, "3": 130, "4": 140},
                conformance.SETUP,
                conformance.CPUS,
                options=("focus", *REUSE),
            )
        ],
        left_out="it tests Kubernetes itself",
    ),
    "supplied": Campaign(
        "Calico and the add-ons that the lab cannot build work, or at least fit the API",
        [
            Part(supplied.rows, supplied_cluster.MACHINES, SUPPLIED_JOBS, supplied.SETUP, options=REUSE),
            Part(untested_addons.rows, (), {"101-114": 40}, untested_addons.SETUP),
            Part(first_use.https_rows, first_use.MACHINES, {"201-203": 15}, first_use.SETUP, runs_any_playbook=True),
        ],
        left_out="it needs supplied images and charts",
    ),
}
