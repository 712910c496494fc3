// docs/from-k3s.md names every row that is mapped or refused: a test compares.
#include "app/config/k3s_table.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::app {
namespace {

using enum K3sAction;

constexpr std::string_view kOneProcess =
    "this component is part of Skerry's one process and has no port of its own; metrics are at /metrics of the API and "
    "of each node";
constexpr std::string_view kNoSuchTuning = "Skerry has no such setting and uses its built-in behavior";
constexpr std::string_view kFixedTls =
    "Skerry's own tls-min-version and tls-legacy-ciphers apply to all listeners and clients";
constexpr std::string_view kFixedGates = "Skerry has no feature gates; docs/limitations.md lists what it supports";
constexpr std::string_view kNoCloud = "Skerry has no cloud controller, and its nodes do not wait for an external one";
constexpr std::string_view kBuiltInProxy = "Services are always handled by Skerry's built-in proxy (see service-proxy)";
constexpr std::string_view kBuiltInRuntime =
    "containers run in Skerry's built-in runtime, on overlayfs; `skerry images import` loads locally built images";
constexpr std::string_view kNoCredentialProviders =
    "Skerry runs no credential providers; put credentials into registries.yaml or a pull secret";
constexpr std::string_view kOneFileSystem =
    "containers and images share the node's file system; use the nodefs signals";
constexpr std::string_view kOneMemorySignal = "pods are evicted for lack of memory by the memory.available threshold";

constexpr std::string_view kFalseInGo = "false False FALSE f F 0";

constexpr K3sRow kK3sRows[] = {
    // Flags of `k3s server` and `k3s agent`.
    {"flag", "kubelet-arg", kArguments, "kubelet"},
    {"flag", "kube-proxy-arg", kArguments, "kube-proxy"},
    {"flag", "kube-apiserver-arg", kArguments, "kube-apiserver"},
    {"flag", "kube-controller-manager-arg kube-controller-arg", kArguments, "kube-controller-manager"},
    {"flag", "kube-scheduler-arg", kArguments, "kube-scheduler"},
    {"flag", "etcd-arg", kArguments, "etcd"},
    {"flag", "no-deploy", kAdd, "disable"},
    {"flag", "cluster-secret", kSet, "token"},
    {"flag", "pod-security-admission-config-file", kFromFile, "admission"},
    {"flag", "flannel-conf", kFromFile, "flannel"},
    {"switch", "disable-helm-controller", kAdd, "disable=helm-controller"},
    {"switch", "no-flannel", kSet, "flannel-backend=none"},

    {"flag", "kube-cloud-controller-manager-arg kube-cloud-controller-arg", kIgnore, kNoCloud},
    {"switch", "disable-cloud-controller", kIgnore, kNoCloud},
    {"switch", "disable-kube-proxy", kIgnore, kBuiltInProxy},
    {"switch", "disable-traefik disable-servicelb disable-metrics-server disable-local-storage disable-coredns",
     kIgnore, "k3s has no such flag either; name the component in `disable`"},
    {"flag", "v vmodule", kIgnore, "set debug to log more"},
    {"flag", "log", kIgnore, "Skerry logs to standard error, which the service manager stores"},
    {"switch", "alsologtostderr", kIgnore, "Skerry always logs to standard error"},
    {"flag", "bind-address", kIgnore, "an agent's kubelet API listens on all addresses and requires authentication"},
    {"flag", "advertise-port supervisor-port apiserver-port apiserver-bind-address", kIgnore,
     "the API is served and advertised at https-listen-port only"},
    {"flag", "lb-server-port", kIgnore, "agents connect to the servers directly and fail over by themselves"},
    {"switch", "disable-apiserver-lb", kIgnore, "agents connect to the servers directly and fail over by themselves"},
    {"switch", "tls-san-security", kIgnore,
     "the certificate only ever has the server's own names and those in tls-san"},
    {"flag", "egress-selector-mode", kIgnore, "servers always reach nodes through the agent's own connection"},
    {"switch", "flannel-ipv6-masq", kIgnore, "traffic that leaves the cluster is always masqueraded"},
    {"switch", "flannel-external-ip", kIgnore,
     "nodes that do not share a link always use node-external-ip if it is set"},
    {"flag", "flannel-cni-conf", kIgnore,
     "the built-in pod network is no CNI plugin; to use plugins, set cni-conf-dir"},
    {"flag", "node-internal-dns node-external-dns", kIgnore, "a node reports its addresses and its host name only"},
    {"switch", "with-node-id", kIgnore,
     "node names get no suffix; give hosts that share a name different values of node-name"},
    {"flag",
     "servicelb-namespace helm-job-image helm-controller-arg system-default-registry airgap-extra-registry pause-image",
     kIgnore, "Skerry runs no system pods and needs no images of its own"},
    {"switch", "docker", kIgnore, kBuiltInRuntime},
    {"flag", "container-runtime-endpoint image-service-endpoint snapshotter", kIgnore, kBuiltInRuntime},
    {"flag", "image-credential-provider-bin-dir image-credential-provider-config", kIgnore, kNoCredentialProviders},
    {"switch", "nonroot-devices", kIgnore, "devices keep the owner that they have on the host"},
    {"switch", "embedded-registry", kIgnore, "nodes of one LAN share their images unless disable-image-sharing is set"},
    {"switch", "protect-kernel-defaults", kIgnore,
     "Skerry neither changes nor checks the kernel's panic and overcommit settings"},
    {"flag", "secrets-encryption-provider", kIgnore, "secrets-encryption always uses AES-GCM"},
    {"switch", "etcd-expose-metrics supervisor-metrics", kIgnore,
     "the metrics of the server and its store are at /metrics of the API"},
    {"flag", "etcd-snapshot-name etcd-snapshot-reconcile-interval", kIgnore,
     "Skerry names and lists its snapshots itself (`skerry snapshot list`)"},
    {"switch", "etcd-snapshot-compress", kIgnore, "snapshots are compressed in a bucket, and not on the disk"},
    {"switch", "enable-pprof prefer-bundled-bin kine-tls disable-selinux", kIgnore,
     "it concerns a part of k3s that Skerry does not have"},

    {"switch", "selinux", kRefuse,
     "Skerry does not label containers, so SELinux would not confine them. Remove the setting to run them without "
     "SELinux confinement"},
    {"switch", "rootless", kRefuse,
     "a node runs as root. Remove the setting to accept that, or run only a control plane with disable-agent"},
    {"flag", "vpn-auth vpn-auth-file", kRefuse,
     "Skerry does not start the VPN, so traffic between nodes would not be encrypted. Run `tailscale up` and set "
     "flannel-iface: tailscale0, or set flannel-backend: wireguard-native"},
    {"flag", "etcd-s3-config-secret", kRefuse,
     "no snapshot would reach the bucket. Set etcd-s3-bucket, etcd-s3-access-key and etcd-s3-secret-key instead"},
    {"switch", "disable-etcd disable-apiserver", kRefuse,
     "every server serves the API and holds the store, so the quorum would not be the one you planned. Run full "
     "servers, and `skerry witness` for a vote without data"},

    // Values of Skerry's own settings.
    {"disable", "traefik", kSet, "disable=ingress,gateway"},
    {"disable", "metrics-server", kIgnore, "the metrics API is built in; a metrics-server that you install takes over"},
    {"disable", "coredns", kIgnore, "cluster DNS is built into each node and continues to answer at cluster-dns"},
    {"disable", "kube-proxy", kIgnore, kBuiltInProxy},
    {"disable", "flannel", kIgnore, "to use a CNI plugin, set flannel-backend: none"},
    {"disable", "local-path local-path-provisioner", kIgnore, "the component is called local-storage, in k3s too"},
    {"disable", "cloud-controller cloud-controller-manager ccm rolebindings traefik-crd", kIgnore,
     "Skerry does not deploy it"},
    {"flannel-backend", "wireguard", kSet, "flannel-backend=wireguard-native"},
    {"flannel-backend", "ipsec", kRefuse,
     "Skerry has no IPsec. To encrypt traffic between nodes, use wireguard-native"},
    {"node-label", "node-role.kubernetes.io/* kubernetes.io/role", kIgnore,
     "a node may not give itself a role; use `kubectl label node`"},
    {"system-reserved", "pid", kIgnore, "process IDs are limited by pod-max-pids and the pid.available threshold"},
    {"kube-reserved", "pid", kIgnore, "process IDs are limited by pod-max-pids and the pid.available threshold"},
    {"eviction-hard", "allocatableMemory.available", kIgnore, kOneMemorySignal},
    {"eviction-soft", "allocatableMemory.available", kIgnore, kOneMemorySignal},
    {"eviction-soft-grace-period", "allocatableMemory.available", kIgnore, kOneMemorySignal},
    {"eviction-hard", "containerfs.*", kIgnore, kOneFileSystem},
    {"eviction-soft", "containerfs.*", kIgnore, kOneFileSystem},
    {"eviction-soft-grace-period", "containerfs.*", kIgnore, kOneFileSystem},

    // --kubelet-arg, and the fields of a KubeletConfiguration.
    {"kubelet", "config config-dir", kFromFile, "kubelet"},
    {"kubelet", "node-ip", kIgnore, "the node's addresses follow the families of cluster-cidr", "0.0.0.0 ::"},
    {"kubelet", "pod-max-pids", kSet, "pod-max-pids=0", "-1"},
    {"kubelet", "eviction-max-pod-grace-period", kSet, "eviction-max-pod-grace-period=2147483647", "-1"},
    {"kubelet", "shutdown-grace-period eviction-pressure-transition-period node-status-update-frequency", kIgnore,
     "zero selects the default", "0 0s 0m 0m0s"},
    {"kubelet",
     "max-pods system-reserved kube-reserved eviction-hard eviction-soft eviction-soft-grace-period "
     "eviction-max-pod-grace-period eviction-pressure-transition-period image-gc-high-threshold image-gc-low-threshold "
     "container-log-max-size container-log-max-files pod-max-pids node-status-update-frequency allowed-unsafe-sysctls "
     "seccomp-default resolv-conf pod-manifest-path node-ip shutdown-grace-period swap-behavior",
     kSet},
    {"kubelet", "root-dir", kSet, "kubelet-dir"},
    {"kubelet", "port", kSet, "kubelet-port"},
    {"kubelet", "hostname-override", kSet, "node-name"},
    {"kubelet", "node-labels", kAdd, "node-label"},
    {"kubelet", "register-with-taints", kAdd, "node-taint"},
    {"kubelet", "fail-swap-on", kIgnore,
     "a node starts with or without swap; swap-behavior decides whether pods use it"},
    {"kubelet", "cloud-provider provider-id", kIgnore, kNoCloud},
    {"kubelet", "address anonymous-auth authentication* authorization* read-only-port", kIgnore,
     "the kubelet API listens on all addresses, has no read-only port and always requires authentication"},
    {"kubelet", "cluster-dns cluster-domain", kIgnore, "nodes get it from the server's setting of the same name"},
    {"kubelet", "cpu-manager-* memory-manager-* topology-manager-* reserved-cpus reserved-system-cpus", kIgnore,
     "pods are not pinned to CPUs or NUMA nodes; system-reserved keeps capacity free"},
    {"kubelet", "image-credential-provider-*", kIgnore, kNoCredentialProviders},
    {"kubelet", "tls-min-version tls-cipher-suites", kIgnore, kFixedTls},
    {"kubelet", "feature-gates", kIgnore, kFixedGates},
    {"kubelet", "enable-debugging-handlers", kRefuse,
     "exec and logs cannot be turned off on a node. Deny pods/exec, pods/log and nodes/proxy with RBAC instead",
     kFalseInGo},
    {"kubelet", "*", kIgnore, kNoSuchTuning},

    // --kube-proxy-arg, and the fields of a KubeProxyConfiguration.
    {"kube-proxy", "config", kFromFile, "kube-proxy"},
    {"kube-proxy", "proxy-mode", kSet, "service-proxy", "nftables"},
    {"kube-proxy", "proxy-mode ipvs*", kIgnore, kBuiltInProxy},
    {"kube-proxy", "metrics-bind-address healthz-bind-address", kIgnore, kOneProcess},
    {"kube-proxy", "nodeport-addresses", kIgnore, "node ports are open on all addresses of the node",
     "0.0.0.0/0 ::/0 0.0.0.0/0,::/0"},
    {"kube-proxy", "nodeport-addresses", kRefuse,
     "node ports would be open on all addresses of the node. Filter them in front of the host or use ClusterIP "
     "Services, then remove the argument"},
    {"kube-proxy", "*", kIgnore, kNoSuchTuning},

    // --kube-apiserver-arg.
    {"kube-apiserver",
     "service-node-port-range advertise-address default-not-ready-toleration-seconds "
     "default-unreachable-toleration-seconds encryption-provider-config token-auth-file authentication-config "
     "api-audiences service-account-jwks-uri audit-policy-file audit-log-path audit-log-maxage audit-log-maxbackup "
     "audit-log-maxsize audit-webhook-config-file oidc-issuer-url oidc-client-id oidc-ca-file oidc-username-claim "
     "oidc-username-prefix oidc-groups-claim oidc-groups-prefix oidc-signing-algs requestheader-client-ca-file "
     "requestheader-allowed-names requestheader-username-headers requestheader-uid-headers requestheader-group-headers "
     "requestheader-extra-headers-prefix",
     kSet},
    {"kube-apiserver", "service-account-issuer service-account-key-file oidc-required-claim", kAdd},
    {"kube-apiserver", "service-cluster-ip-range", kSet, "service-cidr"},
    {"kube-apiserver", "admission-control-config-file", kFromFile, "admission"},
    {"kube-apiserver", "enable-admission-plugins", kEach, "admission-plugin"},
    {"kube-apiserver",
     "authentication-token-webhook-config-file authentication-token-webhook-version "
     "authentication-token-webhook-cache-ttl authorization-mode authorization-config authorization-webhook-config-file "
     "authorization-webhook-version authorization-webhook-cache-authorized-ttl "
     "authorization-webhook-cache-unauthorized-ttl",
     kSet},
    {"kube-apiserver", "disable-admission-plugins", kIgnore, "the built-in admission plugins are always enabled"},
    {"kube-apiserver", "anonymous-auth", kIgnore,
     "unauthenticated clients can check health and version, and can never access resources"},
    {"kube-apiserver", "bind-address secure-port insecure-port", kIgnore,
     "the API listens at the settings bind-address and https-listen-port"},
    {"kube-apiserver", "service-account-signing-key-file", kIgnore,
     "tokens are signed with the cluster's own key, which is published at /openid/v1/jwks"},
    {"kube-apiserver", "client-ca-file tls-cert-file tls-private-key-file tls-sni-cert-key", kIgnore,
     "the API uses the cluster's own CAs; tls-san adds names to its certificate"},
    {"kube-apiserver", "tls-min-version tls-cipher-suites", kIgnore, kFixedTls},
    {"kube-apiserver", "feature-gates runtime-config", kIgnore, kFixedGates},
    {"kube-apiserver", "allow-privileged", kRefuse,
     "privileged containers would be admitted. Set pod-security: enforce=baseline instead", kFalseInGo},
    {"kube-apiserver", "*", kIgnore, kNoSuchTuning},

    {"authorization-mode", "AlwaysAllow ABAC", kIgnore, "only Node, RBAC and webhooks grant access"},

    {"admission-plugin",
     "NamespaceLifecycle NamespaceExists LimitRanger ServiceAccount NodeRestriction TaintNodesByCondition PodSecurity "
     "Priority DefaultTolerationSeconds DefaultStorageClass StorageObjectInUseProtection PersistentVolumeClaimResize "
     "RuntimeClass DefaultIngressClass CertificateApproval CertificateSigning CertificateSubjectRestriction "
     "MutatingAdmissionWebhook ValidatingAdmissionWebhook MutatingAdmissionPolicy ValidatingAdmissionPolicy "
     "ResourceQuota",
     kIgnore, "it is always enabled"},
    {"admission-plugin", "DenyServiceExternalIPs", kIgnore,
     "only users who may update services/status can set externalIPs"},
    {"admission-plugin", "AlwaysPullImages", kIgnore,
     "a pod never gets a cached image that was pulled with another pod's credentials"},
    {"admission-plugin", "EventRateLimit", kIgnore,
     "events are limited by API priority and fairness and by store-limit"},
    {"admission-plugin",
     "AlwaysAdmit NamespaceAutoProvision ExtendedResourceToleration PersistentVolumeLabel PodPreset PodTopologyLabels",
     kIgnore, "Skerry does not have this plugin, which restricts nothing"},
    {"admission-plugin", "PodSecurityPolicy SecurityContextDeny", kRefuse,
     "the pods that it rejects would be admitted. Set pod-security instead"},
    {"admission-plugin", "*", kRefuse,
     "what it rejects would be admitted. Write the rule as a ValidatingAdmissionPolicy instead"},

    // What an AdmissionConfiguration and a flannel configuration contain (k3s_component_files.h).
    {"admission", "pod-security pod-security-exempt", kAdd},
    {"admission", "ResourceQuota", kRefuse,
     "limitedResources would not be enforced. Write the rule as a ValidatingAdmissionPolicy instead"},
    {"admission", "*", kIgnore, "only the configuration of PodSecurity is read"},
    {"flannel", "backend", kIgnore, "flannel-backend on the servers chooses the backend, and path-mtu the MTU",
     "vxlan host-gw udp"},
    {"flannel", "backend", kRefuse,
     "traffic between nodes might not be encrypted. Set flannel-backend: wireguard-native on the servers instead"},

    // --kube-controller-manager-arg.
    {"kube-controller-manager",
     "node-monitor-grace-period terminated-pod-gc-threshold horizontal-pod-autoscaler-sync-period "
     "node-cidr-mask-size-ipv4 node-cidr-mask-size-ipv6",
     kSet},
    {"kube-controller-manager", "node-cidr-mask-size", kSet, "node-cidr-mask-size-ipv4",
     "16 17 18 19 20 21 22 23 24 25 26 27 28 29 30"},
    {"kube-controller-manager", "node-cidr-mask-size", kSet, "node-cidr-mask-size-ipv6"},
    {"kube-controller-manager", "pod-eviction-timeout", kIgnore,
     "Kubernetes has removed it too; set default-unreachable-toleration-seconds"},
    {"kube-controller-manager", "bind-address address secure-port", kIgnore, kOneProcess},
    {"kube-controller-manager", "feature-gates", kIgnore, kFixedGates},
    {"kube-controller-manager", "*", kIgnore, kNoSuchTuning},

    // --kube-scheduler-arg and --etcd-arg.
    {"kube-scheduler", "config", kSet, "scheduler-config"},
    {"kube-scheduler", "bind-address address secure-port", kIgnore, kOneProcess},
    {"kube-scheduler", "feature-gates", kIgnore, kFixedGates},
    {"kube-scheduler", "*", kIgnore, kNoSuchTuning},
    {"etcd", "*", kIgnore, "Skerry embeds no etcd; its own store needs no tuning (see store-limit and peer-port)"},
};

constexpr K3sVariable kK3sVariables[] = {
    {"K3S_URL", "server"},
    {"K3S_CLUSTER_SECRET", "token"},
    {"K3S_TOKEN", "token"},
    {"K3S_TOKEN_FILE", "token-file"},
    {"K3S_AGENT_TOKEN", "agent-token"},
    {"K3S_AGENT_TOKEN_FILE", "agent-token-file"},
    {"K3S_KUBECONFIG_OUTPUT", "write-kubeconfig"},
    {"K3S_KUBECONFIG_MODE", "write-kubeconfig-mode"},
    {"K3S_KUBECONFIG_GROUP", "write-kubeconfig-group"},
    {"K3S_NODE_NAME", "node-name"},
    {"K3S_DATA_DIR", "data-dir"},
    {"K3S_DEBUG", "debug"},
    {"K3S_RESOLV_CONF", "resolv-conf"},
    {"K3S_CLUSTER_INIT", "cluster-init"},
    {"K3S_CLUSTER_RESET", "cluster-reset"},
    {"K3S_DATASTORE_ENDPOINT", "datastore-endpoint"},
    {"K3S_DATASTORE_CAFILE", "datastore-cafile"},
    {"K3S_DATASTORE_CERTFILE", "datastore-certfile"},
    {"K3S_DATASTORE_KEYFILE", "datastore-keyfile"},
    {"K3S_SELINUX", "selinux"},
    {"K3S_VPN_AUTH", "vpn-auth"},
    {"K3S_VPN_AUTH_FILE", "vpn-auth-file"},
    {"K3S_LB_SERVER_PORT", "lb-server-port"},
    {"K3S_SYSTEM_DEFAULT_REGISTRY", "system-default-registry"},
};

}  // namespace

std::span<const K3sRow> k3s_rows() { return kK3sRows; }
std::span<const K3sVariable> k3s_variables() { return kK3sVariables; }

bool is_listed(std::string_view word, std::string_view list) { return std::ranges::count(split(list, ' '), word) > 0; }

}  // namespace skerry::app
