// What `skerry server` and `skerry agent` can be told. docs/config.md and config/skerry.yaml have a row for each: a
// test compares.
#include "app/options.h"

namespace skerry::app {
namespace {

using enum OptionType;

const std::vector<Option> kCommon = {
    {"config", 'c', kString, "/etc/skerry/config.yaml", "General",
     "configuration file; config.yaml.d/*.yaml beside it are read too", "FILE", "SKERRY_CONFIG_FILE"},
    {"data-dir", 'd', kString, "/var/lib/skerry", "General", "where everything durable is kept", "DIR"},
    {"run-dir", 0, kString, "/run/skerry", "General", "where sockets and mounts of running pods are kept", "DIR"},
    {"instance", 0, kString, "", "General",
     "short name [a-z0-9] that keeps several instances on one machine apart; names links, cgroups, tables", "NAME"},
    {"debug", 0, kBool, "false", "General", "log more"},
    {"token", 't', kString, "", "Joining", "the secret with which nodes join", "TOKEN"},
    {"token-file", 0, kString, "", "Joining", "a file that holds the token", "FILE"},
};

const std::vector<Option> kServer = {
    {"bind-address", 0, kString, "0.0.0.0", "API server", "address to listen on; in a cluster with IPv6, :: by default",
     "ADDRESS"},
    {"https-listen-port", 0, kInt, "6443", "API server", "port of the API", "PORT"},
    {"advertise-address", 0, kString, "", "API server",
     "address under which the API is told to others (the node's by default)", "ADDRESS"},
    {"tls-san", 0, kList, "", "API server", "further names or addresses for the server's certificate", "NAME"},
    {"write-kubeconfig", 'o', kString, "/etc/skerry/skerry.yaml", "Administrator's kubeconfig",
     "where to write the administrator's kubeconfig; with an instance's name, skerry-NAME.yaml beside it", "FILE"},
    {"write-kubeconfig-mode", 0, kString, "0600", "Administrator's kubeconfig", "its mode", "MODE"},
    {"cluster-cidr", 0, kString, "10.42.0.0/16", "Cluster network",
     "addresses of pods: of IPv4, of IPv6, or both with a comma; the first is the primary", "CIDR"},
    {"node-cidr-mask-size-ipv6", 0, kInt, "64", "Cluster network", "length of the prefix of IPv6 that a node gets",
     "BITS"},
    {"service-cidr", 0, kString, "10.43.0.0/16", "Cluster network", "addresses of Services, of the same families",
     "CIDR"},
    {"flannel-backend", 0, kString, "vxlan", "Cluster network",
     "between nodes: vxlan, host-gw (plain routes on one link), wireguard-native (encrypted) or none (CNI plugins)",
     "NAME"},
    {"service-node-port-range", 0, kString, "30000-32767", "Cluster network", "ports for Services of type NodePort",
     "FROM-TO"},
    {"cluster-dns", 0, kString, "", "Cluster network",
     "address of the cluster's DNS, of each family (the tenth of service-cidr)", "ADDRESS"},
    {"cluster-domain", 0, kString, "cluster.local", "Cluster network", "domain of the cluster's DNS", "DOMAIN"},
    {"ingress-http-port", 0, kInt, "80", "Ingress", "port of Ingresses on all nodes", "PORT"},
    {"ingress-https-port", 0, kInt, "443", "Ingress", "the same for HTTPS", "PORT"},
    {"ingress-proxy-protocol-from", 0, kList, "", "Ingress",
     "load balancers whose TCP connections begin with a PROXY header, version 1 or 2", "CIDR"},
    {"ingress-forwarded-from", 0, kList, "", "Ingress", "proxies whose X-Forwarded-For, -Proto and -Port are believed",
     "CIDR"},
    {"ingress-access-log", 0, kBool, "false", "Ingress",
     "each node writes a line for each request to skerry-ingress/access.log in its log-dir"},
    {"node-monitor-grace-period", 0, kString, "50s", "Control plane",
     "a node that is not heard for so long counts as unreachable; some times node-status-update-frequency", "DURATION"},
    {"horizontal-pod-autoscaler-sync-period", 0, kString, "15s", "Control plane",
     "how often autoscalers look at their metrics", "DURATION"},
    {"disable-ui", 0, kBool, "false", "Control plane", "no web page at /ui/"},
    {"usage-history", 0, kBool, "false", "Control plane",
     "keep the web page's history of resource use from the start, and not only once somebody has looked"},
    {"service-account-token-secrets", 0, kBool, "false", "Control plane",
     "make a token Secret for every service account, as Kubernetes did until 1.23"},
    {"pod-security", 0, kList, "", "Control plane",
     "Pod Security Standard of namespaces whose labels ask for none: enforce, audit or warn = privileged, baseline or "
     "restricted",
     "MODE=LEVEL[:VERSION]"},
    {"pod-security-exempt", 0, kList, "", "Control plane",
     "whom Pod Security Standards do not concern: namespace=, user= or runtimeclass= and a name", "KIND=NAME"},
    {"service-account-issuer", 0, kList, "", "Authentication",
     "name of the cluster in tokens of service accounts, a URL; the first signs, tokens of all are accepted "
     "(https://kubernetes.default.svc.<cluster-domain>)",
     "URL"},
    {"service-account-key-file", 0, kList, "", "Authentication",
     "further keys, private or public, whose tokens of service accounts are accepted beside the cluster's own", "FILE"},
    {"service-account-jwks-uri", 0, kString, "", "Authentication",
     "where others find the keys of such tokens, if not below the issuer", "URL"},
    {"api-audiences", 0, kList, "", "Authentication",
     "for whom a token may be that the API accepts (service-account-issuer)", "NAME"},
    {"token-auth-file", 0, kString, "", "Authentication",
     "fixed bearer tokens; lines of token,user,uid,\"group1,group2\"", "FILE"},
    {"oidc-issuer-url", 0, kString, "", "Authentication", "OpenID Connect provider whose tokens are accepted", "URL"},
    {"oidc-client-id", 0, kString, "", "Authentication", "for whom the provider's tokens have to be", "NAME"},
    {"oidc-ca-file", 0, kString, "", "Authentication",
     "authorities that the provider's servers are known by (the system's)", "FILE"},
    {"oidc-username-claim", 0, kString, "sub", "Authentication", "the claim that names the user", "NAME"},
    {"oidc-username-prefix", 0, kString, "", "Authentication",
     "what comes before the names of the provider's users; - for nothing (the provider's URL and #; nothing for email)",
     "TEXT"},
    {"oidc-groups-claim", 0, kString, "", "Authentication", "the claim that names the user's groups", "NAME"},
    {"oidc-groups-prefix", 0, kString, "", "Authentication", "what comes before the names of the provider's groups",
     "TEXT"},
    {"oidc-required-claim", 0, kList, "", "Authentication", "a claim that tokens must have", "KEY=VALUE"},
    {"oidc-signing-algs", 0, kList, "RS256", "Authentication",
     "how the provider may sign: RS, PS or ES with 256, 384 or 512", "NAME"},
    {"authentication-config", 0, kString, "", "Authentication",
     "Kubernetes' AuthenticationConfiguration, instead of oidc-*: several providers, with rules in CEL", "FILE"},
    {"requestheader-client-ca-file", 0, kString, "", "Authentication",
     "authorities of a proxy that says in headers who asks; they must be for nothing else", "FILE"},
    {"requestheader-allowed-names", 0, kList, "", "Authentication", "names that the proxy's certificate may have (any)",
     "NAME"},
    {"requestheader-username-headers", 0, kList, "X-Remote-User", "Authentication", "headers that name the user",
     "NAME"},
    {"requestheader-uid-headers", 0, kList, "X-Remote-Uid", "Authentication", "headers with the user's uid", "NAME"},
    {"requestheader-group-headers", 0, kList, "X-Remote-Group", "Authentication", "headers that name groups", "NAME"},
    {"requestheader-extra-headers-prefix", 0, kList, "X-Remote-Extra-", "Authentication",
     "how headers begin that say more of the user", "NAME"},
    {"audit-policy-file", 0, kString, "", "Audit log",
     "what the audit log tells of which requests (audit.k8s.io/v1 Policy); without it there is none", "FILE"},
    {"audit-log-path", 0, kString, "", "Audit log", "the file it is written to, an event a line; -: standard output",
     "FILE"},
    {"audit-log-maxsize", 0, kInt, "10", "Audit log", "MiB at which that file is put aside for a new one (0: never)",
     "MIB"},
    {"audit-log-maxbackup", 0, kInt, "4", "Audit log", "how many such files are kept (0: all)"},
    {"audit-log-maxage", 0, kInt, "0", "Audit log", "for how many days they are kept (0: any time)", "DAYS"},
    {"audit-webhook-config-file", 0, kString, "", "Audit log", "kubeconfig of a server that is sent the events",
     "FILE"},
    {"store-limit", 0, kInt, "0", "State",
     "MiB that all objects together may take; all are in memory, too (0: a quarter of the memory that Skerry may use)",
     "MIB"},
    {"snapshot-retention", 0, kInt, "5", "State",
     "how many of the snapshots that are taken by themselves are kept, daily and before upgrades (0: none are taken)"},
    {"snapshot-dir", 0, kString, "", "State", "where snapshots are kept (<data-dir>/server/snapshots)", "DIR"},
    {"secrets-encryption", 0, kBool, "false", "State",
     "encrypt Secrets on the disk, with keys of the server's own; `skerry secrets-encrypt` changes them"},
    {"encryption-provider-config", 0, kString, "", "State",
     "file with the keys to use instead, which you look after (Kubernetes' EncryptionConfiguration)", "FILE"},
    {"accept-data-loss", 0, kBool, "false", "State",
     "start although objects that had been written are missing; for one start, when there is nothing better to "
     "restore"},
    {"disable-agent", 0, kBool, "false", "Control plane", "run the control plane only, no node"},
    {"disable-controller-manager", 0, kBool, "false", "Control plane",
     "no controllers but those of the API itself, as tests of operators want it"},
    {"disable", 0, kList, "", "Control plane",
     "what to leave out: local-storage (the storage class local-path), gitops, helm-controller, ingress, gateway, "
     "issuer, network-policy, rollouts, servicelb",
     "PART"},
    {"disable-network-policy", 0, kBool, "false", "Control plane",
     "no node enforces network policies: another program does, or nobody"},
    {"disable-scheduler", 0, kBool, "false", "Control plane", "no scheduler: another one binds the pods"},
    {"scheduler-config", 0, kString, "", "Control plane", "profiles of the scheduler (a KubeSchedulerConfiguration)",
     "FILE"},
    {"acme-email", 0, kString, "", "Certificates",
     "makes Let's Encrypt the issuer `acme`, with this contact; by that you agree to its terms", "ADDRESS"},
    {"issuers-file", 0, kString, "", "Certificates",
     "other ACME directories, and the names that the cluster's own authority signs", "FILE"},
    {"gitops", 0, kString, "", "GitOps",
     "git repository, OCI artifact (oci://) or archive (.tar.gz) that this cluster follows", "URL"},
    {"gitops-ref", 0, kString, "", "GitOps", "its branch, tag, commit or digest (its HEAD, or latest)", "NAME"},
    {"gitops-path", 0, kString, "", "GitOps", "its folder with manifests, a kustomization or a chart (all of it)",
     "PATH"},
    {"gitops-interval", 0, kString, "1m", "GitOps", "how often it is asked for news", "DURATION"},
    {"gitops-token-file", 0, kString, "", "GitOps", "a file with a token for it, or with USER:PASSWORD", "FILE"},
    {"gitops-ssh-key-file", 0, kString, "", "GitOps", "a private SSH key for it", "FILE"},
    {"gitops-known-hosts-file", 0, kString, "", "GitOps", "the SSH keys by which its host is known", "FILE"},
    {"gitops-ca-file", 0, kString, "", "GitOps", "authorities by which its host is known (the system's)", "FILE"},
    {"gitops-signers-file", 0, kString, "", "GitOps",
     "public OpenPGP or SSH keys; only commits that one of them has signed are taken", "FILE"},
    {"gitops-age-key-file", 0, kString, "", "GitOps", "age identities for its files that are encrypted by SOPS",
     "FILE"},
};

const std::vector<Option> kSite = {
    {"hub", 0, kString, "", "Fleet", "URL of the hub of which this server is a site", "URL"},
    {"hub-token", 0, kString, "", "Fleet", "with which it registers there, and knows its hub", "TOKEN"},
    {"hub-proxy", 0, kString, "", "Fleet", "HTTP or SOCKS5 proxy on the way there", "URL"},
    {"hub-heartbeat", 0, kString, "50s", "Fleet",
     "how often it tells the hub that it lives; after three times that it counts as offline", "DURATION"},
    {"site-name", 0, kString, "", "Fleet", "its name there (that of its node)", "NAME"},
    {"site-time-zone", 0, kString, "", "Fleet", "for maintenance windows, told when it registers (UTC)", "NAME"},
    {"site-location", 0, kString, "", "Fleet", "its place on the map, told when it registers", "LAT,LON"},
};

const std::vector<Option> kHubOnly = {
    {"hub-bind-address", 0, kString, "0.0.0.0", "Fleet", "address on which a hub listens for its sites", "ADDRESS"},
    {"hub-port", 0, kInt, "7443", "Fleet", "port on which it does", "PORT"},
};

const std::vector<Option> kAgentOnly = {
    {"server", 's', kString, "", "Joining", "URL of the server to join", "URL", "SKERRY_URL"},
};

const std::vector<Option> kNode = {
    {"node-name", 0, kString, "", "Node", "name of the node (the host's name)", "NAME"},
    {"node-ip", 'i', kString, "", "Node", "address of the node, or one of each family (that of the default route)",
     "ADDRESS"},
    {"node-external-ip", 0, kString, "", "Node",
     "address under which other sites reach the node, or one of each family", "ADDRESS"},
    {"path-mtu", 0, kInt, "0", "Node", "largest packet that reaches other nodes (what links and routers say)", "BYTES"},
    {"cni-conf-dir", 0, kString, "", "Node", "pods get their network from the CNI plugins that are configured there",
     "DIR"},
    {"cni-bin-dir", 0, kList, "", "Node", "where those plugins are (/opt/cni/bin, /usr/lib/cni)", "DIR"},
    {"node-label", 0, kList, "", "Node", "label, set when the node registers", "KEY=VALUE"},
    {"node-taint", 0, kList, "", "Node", "taint, set when the node registers", "KEY=VALUE:EFFECT"},
    {"kubelet-port", 0, kInt, "10250", "Node", "port of the node's own HTTPS endpoint", "PORT"},
    {"node-status-update-frequency", 0, kString, "10s", "Node", "how often the node tells the server that it lives",
     "DURATION"},
    {"max-pods", 0, kInt, "110", "Node", "how many pods the node takes"},
    {"system-reserved", 0, kList, "", "Node", "what pods do not get of cpu, memory and ephemeral-storage",
     "NAME=AMOUNT"},
    {"eviction-hard", 0, kList, "", "Node",
     "below what pods are evicted at once; for signals that are not named 5%, or less on large machines",
     "SIGNAL<AMOUNT"},
    {"eviction-soft", 0, kList, "", "Node", "below what pods are evicted when it lasts", "SIGNAL<AMOUNT"},
    {"eviction-soft-grace-period", 0, kList, "", "Node", "for how long it has to last", "SIGNAL=TIME"},
    {"eviction-max-pod-grace-period", 0, kInt, "30", "Node",
     "most seconds that a pod gets to end after a soft threshold"},
    {"eviction-pressure-transition-period", 0, kString, "5m", "Node",
     "how long the node reports pressure after it has ended", "DURATION"},
    {"eviction-monitoring-period", 0, kString, "10s", "Node",
     "how often thresholds and limits of ephemeral storage are looked at", "DURATION"},
    {"pod-max-pids", 0, kInt, "0", "Node", "how many processes and threads one pod may have; 0: any number"},
    {"swap-behavior", 0, kString, "NoSwap", "Node", "whether burstable pods get a part of the machine's swap space",
     "NoSwap|LimitedSwap"},
    {"shutdown-grace-period", 0, kString, "30s", "Node",
     "how long pods get to end when the machine goes down; the last third is for critical ones", "DURATION"},
    {"log-dir", 0, kString, "/var/log", "Node", "where pods/ and containers/ with the logs of containers stand", "DIR"},
    {"kubelet-dir", 0, kString, "", "Node",
     "where storage and device drivers look for their node (/var/lib/kubelet; of a named instance, kubelet in its "
     "data-dir)",
     "DIR"},
    {"default-local-storage-path", 0, kString, "", "Node",
     "where new volumes of the class local-path lie (storage in data-dir)", "DIR"},
    {"pod-manifest-path", 0, kString, "", "Node", "each file here is a static pod (<data-dir>/agent/pod-manifests)",
     "DIR"},
    {"runtime-handler", 0, kList, "", "Node",
     "OCI runtime for the RuntimeClasses with that handler; without a program, the embedded crun", "NAME=PROGRAM"},
    {"cdi-dir", 0, kList, "", "Node",
     "where specifications of devices (CDI) stand, in place of /etc/cdi and /var/run/cdi", "DIR"},
    {"seccomp-default", 0, kBool, "true", "Node",
     "containers that ask for no seccomp profile get RuntimeDefault; false leaves them unconfined"},
    {"allowed-unsafe-sysctls", 0, kList, "", "Node",
     "kernel setting that pods may have beside the safe ones, if it is in their own namespaces; ends in * for a group",
     "NAME"},
    {"resolv-conf", 0, kString, "", "Node network",
     "resolv.conf for upstream names (/etc/resolv.conf, or systemd-resolved's own)", "FILE"},
    {"service-proxy", 0, kString, "auto", "Node network", "how cluster addresses are reached", "auto|ebpf|nftables"},
    {"policy-engine", 0, kString, "auto", "Node network", "what enforces network policies", "auto|ebpf|nftables"},
    {"images-dir", 0, kString, "", "Images and registries",
     "image archives and lists of images here are imported, at start and when they appear (<data-dir>/agent/images)",
     "DIR"},
    {"private-registry", 0, kString, "/etc/skerry/registries.yaml", "Images and registries",
     "mirrors, rewrites, credentials and TLS of registries; read anew when it changes", "FILE"},
    {"disable-default-registry-endpoint", 0, kBool, "false", "Images and registries",
     "a registry that has mirrors is not asked itself when they fail"},
    {"insecure-registry", 0, kList, "", "Images and registries", "registry that is spoken to in plain HTTP",
     "HOST[:PORT]"},
    {"image-gc-high-threshold", 0, kInt, "85", "Images and registries",
     "percentage of the disk's use above which unused images are removed", "PERCENT"},
    {"image-gc-low-threshold", 0, kInt, "80", "Images and registries",
     "percentage of the disk's use at which that ends", "PERCENT"},
};

std::vector<Option> concat(std::initializer_list<const std::vector<Option>*> parts) {
  std::vector<Option> out;
  for (auto* p : parts) out.insert(out.end(), p->begin(), p->end());
  return out;
}

}  // namespace

std::vector<Option> server_options() { return concat({&kCommon, &kServer, &kSite, &kNode}); }
std::vector<Option> agent_options() { return concat({&kCommon, &kAgentOnly, &kNode}); }
std::vector<Option> all_options() { return concat({&kCommon, &kServer, &kSite, &kHubOnly, &kAgentOnly, &kNode}); }

std::vector<Option> hub_options() {
  std::vector<Option> out = concat({&kCommon, &kServer, &kSite, &kHubOnly, &kNode});
  for (Option& option : out)
    if (option.name == "disable-agent") option.fallback = "true";
  return out;
}

std::vector<Option> check_config_options() {
  std::vector<Option> out = all_options();
  out.push_back({"output", 0, kString, "text", "Output", "how the findings are printed", "text|json"});
  return out;
}

}  // namespace skerry::app
