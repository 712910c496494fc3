#include "kube/api/gvr.h"

#include "kube/api/api_service.h"
#include "kube/api/devices.h"
#include "kube/api/flow_control.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/storage.h"

namespace skerry::api {

// Made in this one place: an inline variable would be made, or found made, by the start-up code of every file that sees
// it.
#define SKERRY_FIRST __attribute__((init_priority(101)))

SKERRY_FIRST const Gvr kPods{"", "v1", "pods"};
SKERRY_FIRST const Gvr kNodes{"", "v1", "nodes"};
SKERRY_FIRST const Gvr kNamespaces{"", "v1", "namespaces"};
SKERRY_FIRST const Gvr kServices{"", "v1", "services"};
SKERRY_FIRST const Gvr kEndpoints{"", "v1", "endpoints"};
SKERRY_FIRST const Gvr kConfigMaps{"", "v1", "configmaps"};
SKERRY_FIRST const Gvr kSecrets{"", "v1", "secrets"};
SKERRY_FIRST const Gvr kServiceAccounts{"", "v1", "serviceaccounts"};
SKERRY_FIRST const Gvr kEvents{"", "v1", "events"};
SKERRY_FIRST const Gvr kReplicationControllers{"", "v1", "replicationcontrollers"};
SKERRY_FIRST const Gvr kPersistentVolumes{"", "v1", "persistentvolumes"};
SKERRY_FIRST const Gvr kPersistentVolumeClaims{"", "v1", "persistentvolumeclaims"};
SKERRY_FIRST const Gvr kResourceQuotas{"", "v1", "resourcequotas"};
SKERRY_FIRST const Gvr kLimitRanges{"", "v1", "limitranges"};
SKERRY_FIRST const Gvr kDeployments{"apps", "v1", "deployments"};
SKERRY_FIRST const Gvr kReplicaSets{"apps", "v1", "replicasets"};
SKERRY_FIRST const Gvr kStatefulSets{"apps", "v1", "statefulsets"};
SKERRY_FIRST const Gvr kDaemonSets{"apps", "v1", "daemonsets"};
SKERRY_FIRST const Gvr kControllerRevisions{"apps", "v1", "controllerrevisions"};
SKERRY_FIRST const Gvr kJobs{"batch", "v1", "jobs"};
SKERRY_FIRST const Gvr kCronJobs{"batch", "v1", "cronjobs"};
SKERRY_FIRST const Gvr kEndpointSlices{"discovery.k8s.io", "v1", "endpointslices"};
SKERRY_FIRST const Gvr kServiceCidrs{"networking.k8s.io", "v1", "servicecidrs"};
SKERRY_FIRST const Gvr kDeviceClasses{"resource.k8s.io", "v1", "deviceclasses"};
SKERRY_FIRST const Gvr kResourceClaims{"resource.k8s.io", "v1", "resourceclaims"};
SKERRY_FIRST const Gvr kResourceClaimTemplates{"resource.k8s.io", "v1", "resourceclaimtemplates"};
SKERRY_FIRST const Gvr kResourceSlices{"resource.k8s.io", "v1", "resourceslices"};
SKERRY_FIRST const Gvr kLeases{"coordination.k8s.io", "v1", "leases"};
SKERRY_FIRST const Gvr kRoles{"rbac.authorization.k8s.io", "v1", "roles"};
SKERRY_FIRST const Gvr kRoleBindings{"rbac.authorization.k8s.io", "v1", "rolebindings"};
SKERRY_FIRST const Gvr kClusterRoles{"rbac.authorization.k8s.io", "v1", "clusterroles"};
SKERRY_FIRST const Gvr kClusterRoleBindings{"rbac.authorization.k8s.io", "v1", "clusterrolebindings"};
SKERRY_FIRST const Gvr kPodDisruptionBudgets{"policy", "v1", "poddisruptionbudgets"};
SKERRY_FIRST const Gvr kPriorityClasses{"scheduling.k8s.io", "v1", "priorityclasses"};
SKERRY_FIRST const Gvr kRuntimeClasses{"node.k8s.io", "v1", "runtimeclasses"};
SKERRY_FIRST const Gvr kCustomResourceDefinitions{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};
SKERRY_FIRST const Gvr kApiServices{"apiregistration.k8s.io", "v1", "apiservices"};
SKERRY_FIRST const Gvr kFlowSchemas{"flowcontrol.apiserver.k8s.io", "v1", "flowschemas"};
SKERRY_FIRST const Gvr kPriorityLevels{"flowcontrol.apiserver.k8s.io", "v1", "prioritylevelconfigurations"};
SKERRY_FIRST const Gvr storage::kClasses{"storage.k8s.io", "v1", "storageclasses"};
SKERRY_FIRST const Gvr storage::kAttributesClasses{"storage.k8s.io", "v1", "volumeattributesclasses"};
SKERRY_FIRST const Gvr storage::kCsiDrivers{"storage.k8s.io", "v1", "csidrivers"};
SKERRY_FIRST const Gvr storage::kCsiNodes{"storage.k8s.io", "v1", "csinodes"};
SKERRY_FIRST const Gvr storage::kCsiCapacities{"storage.k8s.io", "v1", "csistoragecapacities"};
SKERRY_FIRST const Gvr storage::kAttachments{"storage.k8s.io", "v1", "volumeattachments"};
SKERRY_FIRST const Gvr pod_certificates::kRequests{"certificates.k8s.io", "v1beta1", "podcertificaterequests"};
SKERRY_FIRST const Gvr pod_certificates::kTrustBundles{"certificates.k8s.io", "v1beta1", "clustertrustbundles"};

#undef SKERRY_FIRST

}  // namespace skerry::api
