# Annotated example of /etc/skerry/config.yaml. Every setting is here with its default, commented out, unless an example says
# more; the same names work as flags (--data-dir) and as variables (SKERRY_DATA_DIR). Files in config.yaml.d/*.yaml beside
# the configuration file are read after it, in the order of their names; there `name+:` adds to a list instead of replacing
# it. An unknown name is an error. docs/reference/configuration.md explains.

# ---- server and agent -----------------------------------------------------------------------------

# Where everything durable is kept: the cluster's state, certificates, images, containers, the node's mirror.
#data-dir: /var/lib/skerry

# Sockets and mounts of running pods; on a file system that is empty after a reboot.
#run-dir: /run/skerry

# Several Skerrys on one machine need a name each: at most four of [a-z0-9].
#instance: ""

# Log more.
#debug: false

# Where releases are, for `skerry upgrade` and an UpgradePlan: a URL or a folder. By default where install.sh found them.
# For example: https://example.org/skerry
#upgrade-from: ""

# SSH keys of which one must have signed a release.
# For example: /etc/skerry/release-signers
#upgrade-signers-file: ""

# How long a new version has to show that it works, before the old one comes back.
#upgrade-timeout: 5m

# For how much of that time it has to be healthy without a break.
#upgrade-soak: 30s

# The secret with which nodes join. The server makes one if it is told none; `skerry token` prints what an agent needs.
#token: ""
#token-file: ""

# The server to join, as a node or as another server. (The variable is SKERRY_URL.)
#server: https://skerry.example:6443
# Further URLs at which an agent tries while its server is away.
#fallback-server: []
# Ask the LAN for a server that is away, and answer who asks there (UDP port 6443).
#lan-discovery: true
# The TPM that seals an agent's key, if it is there; or "off".
#tpm: /dev/tpmrm0

# Proxy for outbound HTTP requests (HTTP_PROXY).
#http-proxy: ""
# Proxy for outbound HTTPS requests (HTTPS_PROXY).
#https-proxy: ""
# Host, domain or network that is reached without the proxy (NO_PROXY).
#no-proxy: []

# ---- agent only ------------------------------------------------------------------------------------

# A blank machine takes the place of a box that has died (docs/edge/node-replacement.md): which one, and the recovery code of its site.
#replace: ""
#replace-code: ""
#replace-code-file: ""

# ---- server only -----------------------------------------------------------------------------------

# Several servers (docs/install/high-availability.md): the first one, and the port on which they speak to each other.
#cluster-init: false
#peer-port: 6444

# An existing etcd in place of the server's own store (docs/install/external-etcd.md): https://HOST:2379,https://...
#datastore-endpoint: ""
#datastore-cafile: ""
#datastore-certfile: ""
#datastore-keyfile: ""
#datastore-user: ""
#datastore-password: ""
#datastore-prefix: /skerry
#datastore-compaction: auto

# The secret with which nodes join, where `token` is to be the one with which servers join.
#agent-token: ""
#agent-token-file: ""

# Go on as the only member, when the majority is lost for good. Not for this file: it is meant for one start, as a flag.
#cluster-reset: false
#cluster-reset-restore-path: ""

# The administrator's kubeconfig.
#write-kubeconfig: /etc/skerry/skerry.yaml
#write-kubeconfig-mode: "0600"
# Its group: a name in /etc/group, or a number.
#write-kubeconfig-group: ""

# Where the API listens.
#bind-address: 0.0.0.0
#https-listen-port: 6443

# Under which address it is told to others; the node's by default.
#advertise-address: ""

# Further names and addresses that clients use for this server. They go into its certificate.
tls-san:
- skerry.example
- 192.0.2.10

# How long agents' certificates last. They are renewed after half of it; a node that was away for longer gets back in by its key.
#node-certificate-lifetime: 168h

# Addresses of pods and of Services: of IPv4, of IPv6, or of both with a comma (docs/networking/pod-network.md). A second family
# can be added; else they cannot be changed once the cluster exists.
#cluster-cidr: 10.42.0.0/16
#service-cidr: 10.43.0.0/16
#node-cidr-mask-size-ipv4: 24
#node-cidr-mask-size-ipv6: 64
#service-node-port-range: 30000-32767

# The cluster's DNS: its address (the tenth of service-cidr) and its domain.
#cluster-dns: ""
#cluster-domain: cluster.local

# Between nodes: vxlan, host-gw (plain routes on one link) or wireguard-native (encrypted). See docs/networking/pod-network.md.
#flannel-backend: vxlan

# The ports of Ingresses, on all nodes.
#ingress-http-port: 80
#ingress-https-port: 443

# What stands before the nodes and tells who the client is: by the PROXY protocol, or by X-Forwarded-For.
#ingress-proxy-protocol-from: [192.0.2.0/28]
#ingress-forwarded-from: [192.0.2.16/28]

# A line for each request in skerry-ingress/access.log, in the log-dir of each node. It wears flash.
#ingress-access-log: false

# A node that is not heard for so long counts as unreachable: its pods leave their Services, and after five minutes more they
# are made anew elsewhere. A good deal longer than node-status-update-frequency of the nodes.
#node-monitor-grace-period: 50s
# How long a new pod tolerates a node that is not ready, unless it has its own toleration.
#default-not-ready-toleration-seconds: 300
# The same for a node that is unreachable.
#default-unreachable-toleration-seconds: 300
# How many finished pods are kept before the oldest are deleted (0: all).
#terminated-pod-gc-threshold: 12500

# How often autoscalers look at their metrics.
#horizontal-pod-autoscaler-sync-period: 15s

# Make a token Secret for every service account, as Kubernetes did until 1.23. For programs that still look for it.
#service-account-token-secrets: false

# No web page at /ui/.
#disable-ui: false

# Keep the web page's history of resource use from the start, and not only once somebody has looked.
#usage-history: false

# The Pod Security Standard of namespaces that ask for none by a label pod-security.kubernetes.io/..., and whom it does not concern.
#pod-security:
#- enforce=baseline
#- warn=restricted:v1.36
#pod-security-exempt:
#- namespace=kube-system
#- user=system:serviceaccount:storage:provisioner
#- runtimeclass=sandboxed

# Tokens of service accounts: the cluster's name in them (the first signs, tokens of all are accepted), keys of before or of
# another cluster that are still accepted, where others find the keys, and for whom tokens may be that the API accepts.
#service-account-issuer:
#- https://k8s.harbour.example
#- https://kubernetes.default.svc.cluster.local
#service-account-key-file:
#- /etc/skerry/old-service-key.pem
#service-account-jwks-uri: ""
#api-audiences:
#- https://k8s.harbour.example

# Fixed bearer tokens, a line each: token,user,uid,"group1,group2".
#token-auth-file: ""

# Users of an OpenID Connect provider. docs/operate/users.md has an example.
#oidc-issuer-url: ""
#oidc-client-id: ""
#oidc-ca-file: ""
#oidc-username-claim: sub
#oidc-username-prefix: ""
#oidc-groups-claim: ""
#oidc-groups-prefix: ""
#oidc-required-claim:
#- hd=harbour.example
#oidc-signing-algs:
#- RS256

# Or several providers, in a file of Kubernetes' kind AuthenticationConfiguration.
#authentication-config: ""

# A proxy in front of the API that says in headers who asks.
#requestheader-client-ca-file: ""
#requestheader-allowed-names:
#- front-proxy-client
#requestheader-username-headers:
#- X-Remote-User
#requestheader-uid-headers:
#- X-Remote-Uid
#requestheader-group-headers:
#- X-Remote-Group
#requestheader-extra-headers-prefix:
#- X-Remote-Extra-

# Encrypt Secrets on the server's disk, with keys of its own; or with those of a file of yours (EncryptionConfiguration).
#secrets-encryption: false
#encryption-provider-config: ""

# The audit log: what is told of which requests (audit.k8s.io/v1 Policy), the file it goes to, the MiB at which that is put aside
# for a new one, how many of those are kept and for how many days (0: all), and a kubeconfig of a server that is sent the events.
#audit-policy-file: ""
#audit-log-path: ""
#audit-log-maxsize: 10
#audit-log-maxbackup: 4
#audit-log-maxage: 0
#audit-webhook-config-file: ""

# MiB that all objects together may take (0: a quarter of the memory that Skerry may use).
#store-limit: 0

# How many of the snapshots that are taken by themselves are kept, and where (<data-dir>/server/snapshots).
#snapshot-retention: 5
#snapshot-dir: ""
# When they are taken, as crontab writes it (a day after the last one); for how many days they are kept (0: any time).
#snapshot-schedule-cron: ""
#snapshot-max-age: 0
#disable-snapshots: false

# Keep them in a bucket of S3-compatible storage, too (docs/operate/backup-restore.md), encrypted with the passphrase (the token).
#s3: false
#s3-endpoint: s3.amazonaws.com
#s3-endpoint-ca: ""
#s3-skip-ssl-verify: false
#s3-insecure: false
#s3-proxy: ""
#s3-region: us-east-1
#s3-bucket: ""
#s3-bucket-lookup-type: auto
#s3-folder: ""
#s3-access-key: ""
#s3-secret-key: ""
#s3-session-token: ""
#s3-passphrase: ""
#s3-retention: 0
#s3-timeout: 1m

# Start although objects are missing that had been written. Not for this file: it is meant for one start, as a flag.
#accept-data-loss: false

# Only the control plane, no node.
#disable-agent: false

# No controllers but those of the API itself, as tests of operators want it.
#disable-controller-manager: false

# No scheduler: another one binds the pods.
#disable-scheduler: false

# No node enforces network policies: another program does, or nobody.
#disable-network-policy: false

# With local-storage in this list, the storage class local-path is not made, nor any volume for it.
# With gitops, helm-controller, ingress, gateway, issuer, rollouts or servicelb, that part does not run and its kinds are
# not installed.
#disable: []

# Profiles of the scheduler: a file with a KubeSchedulerConfiguration.
#scheduler-config: ""

# Makes Let's Encrypt the issuer `acme`, with this contact; by that you agree to its terms (docs/networking/tls-certificates.md).
#acme-email: ""
# Other ACME directories, and the names that the cluster's own authority signs.
#issuers-file: ""

# The git repository, OCI artifact (oci://) or archive (.tar.gz) that this cluster follows (docs/gitops/gitops.md).
#gitops: ""
# Its branch, tag, commit or digest (its HEAD, or latest).
#gitops-ref: ""
# Its folder with manifests, a kustomization or a chart (all of it).
#gitops-path: ""
# Serve the kinds of flux or argo-cd from the start (by default, once a repository has such objects).
#gitops-kinds: []
# How often it is asked for news.
#gitops-interval: 1m
# A file with a token for it, or with USER:PASSWORD.
#gitops-token-file: ""
# A private SSH key for it.
#gitops-ssh-key-file: ""
# The SSH keys by which its host is known.
#gitops-known-hosts-file: ""
# Authorities by which its host is known (the system's).
#gitops-ca-file: ""
# Public OpenPGP or SSH keys; only commits that one of them has signed are taken.
#gitops-signers-file: ""
# Age identities for its files that are encrypted by SOPS.
#gitops-age-key-file: ""

# URL of the hub of which this server is a site.
#hub: ""
# With which it registers there, and knows its hub.
#hub-token: ""
# HTTP or SOCKS5 proxy on the way there.
#hub-proxy: ""
# How often it tells the hub that it lives; after three times that it counts as offline.
#hub-heartbeat: 50s
# Its name there (that of its node).
#site-name: ""
# For maintenance windows, told when it registers (UTC).
#site-time-zone: ""
# Its place on the map, told when it registers.
#site-location: ""
# Address on which a hub listens for its sites.
#hub-bind-address: 0.0.0.0
# Port on which it does.
#hub-port: 7443

# ---- the node (a server has one too unless disable-agent is set) ------------------------------------

# Name of the node (the host's name) and its address (that of the default route).
#node-name: ""
#node-ip: ""
# Network interface whose address the node uses, unless node-ip is set.
#flannel-iface: ""

# The address under which other sites reach the node, and the largest packet that reaches other nodes (0: what links and
# routers say).
#node-external-ip: ""
#path-mtu: 0

# Labels and taints, set when the node registers for the first time.
node-label:
- example.com/site=harbour
#node-taint:
#- example.com/dedicated=camera:NoSchedule

# What becomes of its pods while the server does not hear it: keep, a duration or evict (docs/edge/offline-operation.md).
# For example: keep
#autonomy: ""

# How often the node tells the server that it lives. Unless it is given, an agent does so as seldom as its server allows.
#node-status-update-frequency: 10s

# For a link that is paid for by the byte (docs/edge/metered-links.md): its budget, its cheap hours, and whether statuses wait for them as pulls do.
# For example: 10MB/month
#uplink-budget: ""
# For example: "TZ=Europe/Berlin * 1-5 * * *"
#uplink-hours: ""
#uplink-status-waits: false

# How many pods the node takes.
max-pods: 50

# What pods do not get of cpu, memory and ephemeral-storage.
#system-reserved: [cpu=200m, memory=128Mi]
# A second reservation, which is added to system-reserved.
#kube-reserved: []

# Below what pods are evicted at once; for signals that are not named 5%, or less on large machines.
#eviction-hard: [memory.available<100Mi, nodefs.available<5%]

# Below what pods are evicted when it lasts.
#eviction-soft: [memory.available<300Mi]

# For how long it has to last.
#eviction-soft-grace-period: [memory.available=1m30s]

# Most seconds that a pod gets to end after a soft threshold.
#eviction-max-pod-grace-period: 30

# How long the node reports pressure after it has ended.
#eviction-pressure-transition-period: 5m

# How often thresholds and limits of ephemeral storage are looked at.
#eviction-monitoring-period: 10s

# How many processes and threads one pod may have; 0: any number.
#pod-max-pids: 0

# Whether burstable pods get a part of the machine's swap space.
#swap-behavior: NoSwap

# How long pods get to end when the machine goes down; the last third is for critical ones.
#shutdown-grace-period: 30s

# Pods get their network from the CNI plugins that are configured there (docs/networking/pod-network.md).
#cni-conf-dir: ""
# Where those plugins are (/opt/cni/bin, /usr/lib/cni).
#cni-bin-dir: []

# Port of the node's own HTTPS endpoint, which logs, exec and port-forward go through.
#kubelet-port: 10250

# pods/ and containers/ with the logs of containers stand here.
#log-dir: /var/log
# Size at which a container's log is rotated.
#container-log-max-size: 10Mi
# How many log files a container may have, at least 2.
#container-log-max-files: 5

# Where storage and device drivers look for their node. Their manifests name the default, /var/lib/kubelet.
#kubelet-dir: ""

# Where this node keeps new volumes of the class local-path: storage in data-dir, unless it is said here.
#default-local-storage-path: ""

# Each file here is a pod that this node runs, with or without its server. Empty: <data-dir>/agent/pod-manifests.
#pod-manifest-path: ""

# OCI runtimes for RuntimeClasses, by their handler. crun is built in; runc, youki and nvidia are found by themselves.
#runtime-handler:
#- wasm=/usr/local/bin/crun-wasm

# Where specifications of devices (CDI) stand. The last one wins.
#cdi-dir:
#- /etc/cdi
#- /var/run/cdi

# Containers that name no seccomp profile run under the runtime's default one, which refuses system calls that programs hardly
# ever need. Who names Unconfined, or is privileged, is not filtered.
#seccomp-default: true

# Kernel settings that pods may have (securityContext.sysctls) beside those Kubernetes calls safe. Only of their own
# namespaces: net.*, kernel.shm*, kernel.msg*, kernel.sem, fs.mqueue.*. Others are refused with SysctlForbidden.
#allowed-unsafe-sysctls:
#- net.core.somaxconn

# Where names outside the cluster are looked up: /etc/resolv.conf, or systemd-resolved's own list.
#resolv-conf: ""
# Do not add rules for pod traffic to the host's firewall (iptables, nftables, ufw, firewalld).
#disable-firewall-rules: false

# How addresses of Services are reached: ebpf, nftables, or auto, which takes eBPF where the kernel has what it needs.
#service-proxy: auto

# What enforces network policies: the same choice.
#policy-engine: auto

# ---- images and registries ---------------------------------------------------------------------------

# Archives here (docker or OCI; plain, gzip or zstd) and lists of images (*.txt, a reference on each line) are imported at
# start and when they appear, and never removed for lack of space: <data-dir>/agent/images.
#images-dir: ""

# Mirrors, rewrites, credentials and TLS of registries, in k3s's format. Read anew when it changes.
#private-registry: /etc/skerry/registries.yaml

# Do not ask a registry itself when none of the mirrors that it has there answers.
#disable-default-registry-endpoint: false

# Registries that are spoken to in plain HTTP. Those on this machine (127.0.0.1, localhost) are anyway.
insecure-registry:
- registry.harbour.example:5000

# Bytes a second that all pulls together may take of the uplink (docs/edge/image-distribution.md). What comes from neighbours is not limited.
# For example: 250k
#pull-bandwidth: ""

# This node neither asks the other nodes of its LAN for images nor gives them any.
#disable-image-sharing: false

# Of a server: the registries of whose images it makes differences for its nodes, so that updates are small.
#image-differences:
#- registry.harbour.example:5000

# When the disk is fuller than the first (percent), images that no container uses are removed until it is down to the second.
#image-gc-high-threshold: 85
#image-gc-low-threshold: 80
