# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each minor version has removed.

`python3 -m maintenance.release VERSION` compares the sources of a release with those of the version before, and writes
the difference here: of k8s.io/kubernetes with its staging modules since 1.33, of go.etcd.io/etcd/server since 3.6.

A component does not start with a flag (FLAGS) or a feature gate (GATES) that it does not know. LOCKED: gates that
cannot be set to another value from this version on (LockToDefault). KUBEADM_GATES and KUBEADM_LOCKED: the same for
kubeadm. KUBELET_FIELDS: fields of KubeletConfiguration. APIS: no longer served. REGISTERED: those of them that may
still be in --runtime-config from this version on. KUBEADM_APIS: versions of kubeadm's configuration.
"""

from __future__ import annotations

FLAGS: dict[str, dict[str, tuple[str, ...]]] = {
    "kubelet": {
        "1.34": ("cloud-config", "register-schedulable"),
        "1.35": ("pod-infra-container-image",),
        "1.37": ("containerd", "containerd-namespace"),
    },
    "kube-apiserver": {
        "1.33": ("cloud-config", "cloud-provider"),
    },
    "kube-controller-manager": {},
    "kube-scheduler": {},
    "etcd": {
        "3.6": (
            "cluster-file", "enable-v2", "experimental-enable-v2v3", "fallback-proxy", "proxy", "proxy-dial-timeout",
            "proxy-failure-wait", "proxy-read-timeout", "proxy-refresh-interval", "proxy-write-timeout",
        ),
        "3.7": (
            "discovery", "discovery-proxy", "experimental-bootstrap-defrag-threshold-megabytes",
            "experimental-compact-hash-check-enabled", "experimental-compact-hash-check-time",
            "experimental-compaction-batch-limit", "experimental-compaction-sleep-interval",
            "experimental-corrupt-check-time", "experimental-distributed-tracing-address",
            "experimental-distributed-tracing-instance-id", "experimental-distributed-tracing-sampling-rate",
            "experimental-distributed-tracing-service-name", "experimental-downgrade-check-time",
            "experimental-enable-distributed-tracing", "experimental-enable-lease-checkpoint",
            "experimental-enable-lease-checkpoint-persist", "experimental-initial-corrupt-check",
            "experimental-memory-mlock", "experimental-peer-skip-client-san-verification",
            "experimental-snapshot-catchup-entries", "experimental-stop-grpc-service-on-defrag",
            "experimental-txn-mode-write-with-shared-buffer", "experimental-warning-apply-duration",
            "experimental-warning-unary-request-duration", "experimental-watch-progress-notify-interval",
        ),
    },
}  # fmt: skip
GATES: dict[str, tuple[str, ...]] = {
    "1.33": (
        "APIListChunking", "AdmissionWebhookMatchConditions", "AggregatedDiscoveryEndpoint", "AppArmor",
        "AppArmorFields", "CPUManager", "DisableCloudProviders", "DisableKubeletCloudCredentialProviders",
        "EfficientWatchResumption", "JobPodFailurePolicy", "KubeProxyDrainingTerminatingNodes",
        "PDBUnhealthyPodEvictionPolicy", "PersistentVolumeLastPhaseTransitionTime", "RemainingItemCount",
        "VolumeCapacityPriority", "WatchBookmark",
    ),
    "1.34": (
        "DevicePluginCDIDevices", "ElasticIndexedJob", "LegacySidecarContainers", "PodDisruptionConditions",
        "StatefulSetStartOrdinal",
    ),
    "1.35": (
        "AllowServiceLBStatusOnNonLB", "CPUCFSQuotaPeriod", "ComponentSLIs", "CronJobsScheduledAnnotation",
        "LoadBalancerIPMode", "PodIndexLabel", "ProbeHostPodSecurityStandards", "RuntimeClassInImageCriAPI",
        "SizeMemoryBackedVolumes", "StatefulSetAutoDeletePVC", "StrictCostEnforcementForVAP",
        "StrictCostEnforcementForWebhooks", "UserNamespacesPodSecurityStandards",
    ),
    "1.36": (
        "CPUCFSQuotaPeriod", "CSIMigrationPortworx", "HonorPVReclaimPolicy", "InPlacePodVerticalScalingAllocatedStatus",
        "InTreePluginPortworxUnregister", "MemoryManager", "RuntimeClassInImageCriAPI", "ServiceTrafficDistribution",
        "StructuredAuthorizationConfiguration", "TopologyAwareHints", "WatchFromStorageWithoutResourceVersion",
    ),
    "1.37": (
        "APIServerTracing", "AnonymousAuthConfigurableEndpoints", "AnyVolumeDataSource", "AuthorizeNodeWithSelectors",
        "AuthorizeWithSelectors", "BtreeWatchCache", "ConsistentListFromCache", "GangScheduling",
        "JobBackoffLimitPerIndex", "JobPodReplacementPolicy", "JobSuccessPolicy", "LogarithmicScaleDown",
        "OrderedNamespaceDeletion", "PodLifecycleSleepAction", "PodLifecycleSleepActionAllowZero",
        "PreventStaticPodAPIReferences", "RelaxedDNSSearchValidation", "ResilientWatchCacheInitialization",
        "RetryGenerateName", "SchedulerQueueingHints", "SidecarContainers", "StreamingCollectionEncodingToJSON",
        "StreamingCollectionEncodingToProtobuf", "StructuredAuthenticationConfiguration", "WorkloadAwarePreemption",
    ),
    "1.38": (
        "AggregatedDiscoveryRemoveBetaType", "AllowOverwriteTerminationGracePeriodSeconds", "CRDValidationRatcheting",
        "CustomResourceFieldSelectors", "DisableAllocatorDualWrite", "DynamicResourceAllocation", "ExecProbeTimeout",
        "InPlacePodVerticalScaling", "JobManagedBy", "KubeletTracing", "MatchLabelKeysInPodAffinity",
        "MultiCIDRServiceAllocator", "NFTablesProxyMode", "NodeSwap", "PodGroupPreemptionPolicy",
        "PodSchedulingReadiness", "PreferSameTrafficDistribution", "RecoverVolumeExpansionFailure",
        "RecursiveReadOnlyMounts", "RelaxedEnvironmentVariableValidation", "SeparateTaintEvictionController",
        "ServiceAccountTokenJTI", "ServiceAccountTokenNodeBinding", "ServiceAccountTokenNodeBindingValidation",
        "ServiceAccountTokenPodNodeInfo", "SupplementalGroupsPolicy", "SystemdWatchdog", "WinDSR", "WinOverlay",
        "WindowsHostNetwork",
    ),
}  # fmt: skip
LOCKED: dict[str, dict[str, bool]] = {
    "1.33": {
        "AnyVolumeDataSource": True, "BtreeWatchCache": True, "CPUManagerPolicyOptions": True,
        "CRDValidationRatcheting": True, "CSIMigrationPortworx": True, "HonorPVReclaimPolicy": True,
        "JobBackoffLimitPerIndex": True, "JobSuccessPolicy": True, "MatchLabelKeysInPodAffinity": True,
        "NFTablesProxyMode": True, "NodeInclusionPolicyInPodTopologySpread": True, "RecursiveReadOnlyMounts": True,
        "ServiceAccountTokenNodeBinding": True, "ServiceTrafficDistribution": True, "SidecarContainers": True,
        "TopologyAwareHints": True, "WatchFromStorageWithoutResourceVersion": False,
    },
    "1.34": {
        "APIServerTracing": True, "AnonymousAuthConfigurableEndpoints": True, "AuthorizeNodeWithSelectors": True,
        "AuthorizeWithSelectors": True, "ConsistentListFromCache": True, "JobPodReplacementPolicy": True,
        "KubeletCgroupDriverFromCRI": True, "KubeletTracing": True, "MultiCIDRServiceAllocator": True, "NodeSwap": True,
        "OrderedNamespaceDeletion": True, "PodLifecycleSleepAction": True, "PodLifecycleSleepActionAllowZero": True,
        "RecoverVolumeExpansionFailure": True, "RelaxedDNSSearchValidation": True,
        "RelaxedEnvironmentVariableValidation": True, "ResilientWatchCacheInitialization": True,
        "SchedulerQueueingHints": True, "SeparateTaintEvictionController": True,
        "StreamingCollectionEncodingToJSON": True, "StreamingCollectionEncodingToProtobuf": True,
        "StructuredAuthenticationConfiguration": True, "WinDSR": True, "WinOverlay": True,
    },
    "1.35": {
        "AggregatedDiscoveryRemoveBetaType": True, "AllowOverwriteTerminationGracePeriodSeconds": False,
        "DisableAllocatorDualWrite": True, "DynamicResourceAllocation": True, "ExecProbeTimeout": True,
        "ImageMaximumGCAge": True, "InPlacePodVerticalScaling": True, "JobManagedBy": True,
        "PodObservedGenerationTracking": True, "PreferSameTrafficDistribution": True, "SupplementalGroupsPolicy": True,
        "SystemdWatchdog": True,
    },
    "1.36": {
        "CSIServiceAccountTokenSecrets": True, "DRAAdminAccess": True, "DeclarativeValidation": True,
        "DisableNodeKubeProxyVersion": True, "ExternalServiceAccountTokenSigner": True, "GitRepoVolumeDriver": False,
        "ImageVolume": True, "KubeletFineGrainedAuthz": True, "KubeletPSI": True,
        "KubeletPodResourcesDynamicResources": True, "KubeletPodResourcesGet": True,
        "MutableCSINodeAllocatableCount": True, "NodeLogQuery": True, "ProcMountType": True,
        "SELinuxChangePolicy": True, "SELinuxMountReadWriteOncePod": True, "SeparateCacheWatchRPC": False,
        "TopologyManagerPolicyOptions": True, "UserNamespacesSupport": True, "VolumeAttributesClass": True,
    },
    "1.37": {
        "DRAExtendedResource": True, "DRAPrioritizedList": True, "DRAResourceClaimDeviceStatus": True,
        "DeclarativeValidationTakeover": False, "DisableCPUQuotaWithExclusiveCPUs": True,
        "HPAConfigurableTolerance": True, "HostnameOverride": True, "InPlacePodVerticalScalingInitContainers": True,
        "NodeDeclaredFeatures": True, "PLEGOnDemandRelist": True, "PodReadyToStartContainersCondition": True,
        "RelaxedServiceNameValidation": True, "WatchCacheInitializationPostStartHook": True,
    },
    "1.38": {
        "AuthorizePodWebsocketUpgradeCreatePermission": True, "DRADeviceBindingConditions": True,
        "DRADeviceTaintRules": True, "DRADeviceTaints": True, "DRAPartitionableDevices": True,
        "ExtendWebSocketsToKubelet": True, "HPAGeneration": True, "InPlacePodLevelResourcesVerticalScaling": True,
        "PodCertificateRequest": True, "PodLevelResources": True, "PodLevelResourcesFixDefaulting": True,
        "PodLevelResourcesFixKubeletQOSClass": True, "PortForwardWebsockets": True, "StrictIPCIDRValidation": True,
        "TranslateStreamCloseWebsocketRequests": True, "WatchList": True,
    },
}  # fmt: skip
KUBEADM_GATES: dict[str, tuple[str, ...]] = {
    "1.33": ("EtcdLearnerMode",),
    "1.35": ("WaitForAllControlPlaneComponents",),
    "1.36": ("ControlPlaneKubeletLocalMode",),
    "1.37": ("NodeLocalCRISocket", "PublicKeysECDSA"),
}  # fmt: skip
KUBELET_FIELDS: dict[str, tuple[str, ...]] = {}
APIS: dict[str, tuple[str, ...]] = {
    "1.33": ("authentication.k8s.io/v1beta1",),
    "1.35": ("storage.k8s.io/v1alpha1", "storagemigration.k8s.io/v1alpha1"),
    "1.36": ("scheduling.k8s.io/v1alpha1",),
    "1.37": (
        "certificates.k8s.io/v1alpha1", "networking.k8s.io/v1beta1", "scheduling.k8s.io/v1alpha2",
        "storage.k8s.io/v1beta1",
    ),
    "1.38": ("resource.k8s.io/v1beta1",),
}  # fmt: skip
KUBEADM_LOCKED: dict[str, dict[str, bool]] = {
    "1.34": {"WaitForAllControlPlaneComponents": True},
    "1.35": {"ControlPlaneKubeletLocalMode": True},
    "1.36": {"NodeLocalCRISocket": True},
}  # fmt: skip
KUBEADM_APIS: dict[str, tuple[str, ...]] = {
    "1.37": ("kubeadm.k8s.io/v1beta3",),
}  # fmt: skip
REGISTERED: dict[str, tuple[str, ...]] = {
    "1.33": ("authentication.k8s.io/v1beta1",),
    "1.34": ("authentication.k8s.io/v1beta1",),
    "1.35": ("authentication.k8s.io/v1beta1", "storage.k8s.io/v1alpha1"),
    "1.36": ("authentication.k8s.io/v1beta1", "storage.k8s.io/v1alpha1"),
    "1.37": (
        "authentication.k8s.io/v1beta1", "certificates.k8s.io/v1alpha1", "networking.k8s.io/v1beta1",
        "storage.k8s.io/v1alpha1", "storage.k8s.io/v1beta1",
    ),
    "1.38": (
        "authentication.k8s.io/v1beta1", "certificates.k8s.io/v1alpha1", "networking.k8s.io/v1beta1",
        "resource.k8s.io/v1beta1", "storage.k8s.io/v1alpha1", "storage.k8s.io/v1beta1",
    ),
}  # fmt: skip
