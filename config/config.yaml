# Example of /etc/skerry/config.yaml. It lists every setting with its default, commented out. For instance:
#
#   tls-san:
#   - skerry.example
#   - 192.0.2.10
#   node-label: [example.com/site=harbour]
#   max-pods: 50
#
# Each setting is also a flag (--data-dir) and a variable (SKERRY_DATA_DIR). Files in config.yaml.d/ are read after this
# one, in name order. An unknown key is an error. See docs/reference/configuration.md.
#
# In the source tree, `make docs` generates the rest of this file.

# ---- General ----
# For servers and agents.

# Directory for persistent data: cluster state, certificates, images and containers.
#data-dir: /var/lib/skerry

# Directory for the sockets and mounts of running pods; it must be empty after a reboot.
#run-dir: /run/skerry

# Name that separates several Skerry instances on one host, up to four of a-z and 0-9.
#instance: ""

# Enable debug logging.
#debug: false

# ---- Upgrades ----
# For servers and agents. See docs/install/upgrade.md.

# URL or directory to download releases from (default: the one that install.sh used).
#upgrade-from: ""

# File of SSH public keys, one of which must have signed a release.
#upgrade-signers-file: ""

# Time that a new version has to become healthy before it is rolled back.
#upgrade-timeout: 5m

# Time that a new version must stay healthy without interruption, within upgrade-timeout.
#upgrade-soak: 30s

# Shell command that installs an OS update, or systemd-sysupdate (default: no OS updates).
#os-update-command: ""

# URL or directory to download OS updates from.
#os-update-from: ""

# Shell command that prints the running OS version.
#os-version-command: ""

# Shell command that reboots after an OS update.
#os-reboot-command: reboot

# ---- Joining ----
# For servers and agents. See docs/operate/certificates-and-tokens.md.

# Shared secret for joining the cluster (default: the first server generates one).
#token: ""

# File that contains the join token.
#token-file: ""

# URL of the server to join, such as https://HOST:6443.
#server: ""

# Additional server URL that an agent tries while its server is unreachable.
#fallback-server: []

# Search the LAN for an unreachable server, and answer such searches.
#lan-discovery: true

# URL of a hub that gives this blank machine its site, role and settings.
#enroll: ""

# Hash that verifies the hub for enroll, from `skerry hub machines ca-hash`.
#hub-ca-hash: ""

# Token with which Git can approve this machine by its serial number or MAC address.
#enroll-token: ""

# TPM device that seals an enrolled machine's keys and any agent's node key if it exists, or off.
#tpm: /dev/tpmrm0

# ---- Proxy ----
# For servers and agents. A witness accepts these too. See docs/install/http-proxy.md.

# Proxy for outbound HTTP requests (default: HTTP_PROXY).
#http-proxy: ""

# Proxy for outbound HTTPS requests (default: HTTPS_PROXY).
#https-proxy: ""

# Host, domain or network to reach without the proxy (default: NO_PROXY).
#no-proxy: []

# ---- TLS ----
# For servers and agents. A witness accepts these too. See docs/operate/security.md.

# Lowest TLS version of all listeners and clients: 1.2 or 1.3.
#tls-min-version: 1.2

# Also allow the CBC and RSA cipher suites of TLS 1.2, for old devices and servers.
#tls-legacy-ciphers: false

# ---- API server ----
# For servers.

# IP address that the API server listens on; with IPv6 the default is ::.
#bind-address: 0.0.0.0

# Port that the API server listens on.
#https-listen-port: 6443

# IP address that the API server advertises to the cluster (default: the node's address).
#advertise-address: ""

# Floating IP address of the API, which moves to another server when its holder fails.
#api-address: ""

# Name or IP address to add to the API server's certificate, besides the node's own and HOSTNAME.local.
#tls-san: []

# Registry for whose images this server builds layer deltas, so that nodes download less.
#image-deltas: []

# Lifetime of agent certificates, which are renewed after half of it.
#node-certificate-lifetime: 168h

# ---- Admin kubeconfig ----
# For servers.

# Path of the admin kubeconfig; a named instance defaults to skerry-NAME.yaml in the same directory.
#write-kubeconfig: /etc/skerry/skerry.yaml

# File mode of the admin kubeconfig.
#write-kubeconfig-mode: "0600"

# Group that owns the admin kubeconfig: a name in /etc/group, or a GID.
#write-kubeconfig-group: ""

# ---- Cluster network ----
# For servers. The address ranges are fixed once the cluster exists, except that you can add a second IP family. A new
# cluster picks other ranges if the defaults overlap a network of the host. See docs/networking/pod-network.md.

# Pod IP range; for dual-stack, two separated by a comma, the primary first.
#cluster-cidr: 10.42.0.0/16

# Prefix length of each node's IPv4 pod range, from 16 to 28.
#node-cidr-mask-size-ipv4: 24

# Prefix length of each node's IPv6 pod range.
#node-cidr-mask-size-ipv6: 64

# Service IP range, with the same IP families as cluster-cidr.
#service-cidr: 10.43.0.0/16

# Pod network backend: vxlan, host-gw (direct routes on one link), wireguard-native (encrypted) or none (CNI plugins).
#flannel-backend: vxlan

# Port range for NodePort Services.
#service-node-port-range: 30000-32767

# IP address of the cluster DNS, one per IP family (default: the tenth address of service-cidr).
#cluster-dns: ""

# DNS domain of the cluster.
#cluster-domain: cluster.local

# ---- Ingress ----
# For servers. See docs/networking/ingress.md.

# Floating IP address of all Ingresses, which moves to another node when its holder fails.
#ingress-address: ""

# Port on which every node serves Ingresses over HTTP.
#ingress-http-port: 80

# Port on which every node serves Ingresses over HTTPS.
#ingress-https-port: 443

# Network of load balancers that send a PROXY protocol header, version 1 or 2.
#ingress-proxy-protocol-from: []

# Network of proxies whose X-Forwarded-For, -Proto and -Port headers are trusted.
#ingress-forwarded-from: []

# Log each ingress request to <log-dir>/skerry-ingress/access.log on its node, which adds flash wear.
#ingress-access-log: false

# ---- Control plane ----
# For servers.

# Time without a heartbeat after which a node is unreachable; use several times node-status-update-frequency.
#node-monitor-grace-period: 50s

# Time zone of CronJobs without timeZone, or Local for the server's (default: Local, but UTC in older clusters).
#cron-time-zone: ""

# Interval at which HorizontalPodAutoscalers evaluate their metrics.
#horizontal-pod-autoscaler-sync-period: 15s

# Time that a new pod tolerates a NotReady node, unless it has its own toleration.
#default-not-ready-toleration-seconds: 300

# Time that a new pod tolerates an unreachable node, unless it has its own toleration.
#default-unreachable-toleration-seconds: 300

# Number of terminated pods to keep before the oldest are deleted; 0 keeps all.
#terminated-pod-gc-threshold: 12500

# Do not serve the web UI at /ui/.
#disable-ui: false

# Record resource usage for the web UI from startup instead of from the first visit.
#usage-history: false

# Record changes, events, restarts and outages for `skerry history` and `kubectl get --at`.
#flight-recorder: true

# Number of days that the flight recorder keeps.
#flight-recorder-days: 30

# Disk space for the flight recorder in MB; the oldest records make room.
#flight-recorder-size: 50

# Nodes whose pods' resource use is recorded; local is this server's own node. Format: local|all|none
#flight-recorder-usage: local

# Create a token Secret for every service account, as Kubernetes did until 1.23.
#service-account-token-secrets: false

# Pod Security level (privileged, baseline, restricted) of unlabeled namespaces per mode (enforce, audit, warn). Format:
# MODE=LEVEL[:VERSION]
#pod-security: []

# Exemption from Pod Security admission: namespace=NAME, user=NAME or runtimeclass=NAME. Format: KIND=NAME
#pod-security-exempt: []

# Run only the control plane, without a node.
#disable-agent: false

# Run only the controllers that the API itself needs, for example to test operators.
#disable-controller-manager: false

# Built-in component to turn off: local-storage (the StorageClass local-path), gitops, helm-controller, ingress,
# gateway, issuer, network-policy, local-changes (alias on-site), rollouts, runtime-classes, servicelb, flux, argo-cd,
# keda, vpa, reloader, spares, spiffe, mesh, runtimes or volume-snapshots.
#disable: []

# Do not enforce network policies on any node.
#disable-network-policy: false

# Do not run the built-in scheduler.
#disable-scheduler: false

# KubeSchedulerConfiguration file with scheduler profiles.
#scheduler-config: ""

# Pods to evict so that they spread out again when a node returns: those of replicated workloads, or all. Format:
# off|replicated|all
#rebalance: off

# Time that a node must have been ready before pods are moved to it.
#rebalance-delay: 5m

# Maintenance window for rebalancing, in cron syntax, such as `TZ=Europe/Berlin * 1-5 * * *`.
#rebalance-hours: ""

# ---- Authentication ----
# For servers. See docs/operate/users.md.

# Accepted issuer of service account tokens; new tokens use the first (default:
# https://kubernetes.default.svc.<cluster-domain>).
#service-account-issuer: []

# File of additional public or private keys that verify service account tokens.
#service-account-key-file: []

# Advertised URL of the public keys for service account tokens (default: below the issuer's URL).
#service-account-jwks-uri: ""

# Token audience that the API server accepts (default: service-account-issuer).
#api-audiences: []

# File of static bearer tokens, one per line: token,user,uid,"group1,group2".
#token-auth-file: ""

# URL of the OpenID Connect (OIDC) provider whose ID tokens are accepted.
#oidc-issuer-url: ""

# Client ID that OIDC tokens must be issued for.
#oidc-client-id: ""

# CA certificates that verify the OIDC provider (default: the host's CAs).
#oidc-ca-file: ""

# OIDC claim to use as the user name.
#oidc-username-claim: sub

# Prefix for OIDC user names, or - for none (default: the issuer URL and #, but none for the email claim).
#oidc-username-prefix: ""

# OIDC claim to use as the user's groups.
#oidc-groups-claim: ""

# Prefix for OIDC group names.
#oidc-groups-prefix: ""

# Claim and value that every OIDC token must have. Format: KEY=VALUE
#oidc-required-claim: []

# Accepted OIDC signing algorithm: RS, PS or ES followed by 256, 384 or 512.
#oidc-signing-algs: [RS256]

# AuthenticationConfiguration file for several OIDC providers or CEL rules; replaces the oidc- settings.
#authentication-config: ""

# CA certificates that verify an authenticating proxy; do not use these CAs for anything else.
#requestheader-client-ca-file: ""

# Common name allowed in the authenticating proxy's certificate (default: any).
#requestheader-allowed-names: []

# Header in which the authenticating proxy sends the user name.
#requestheader-username-headers: [X-Remote-User]

# Header in which the authenticating proxy sends the user's UID.
#requestheader-uid-headers: [X-Remote-Uid]

# Header in which the authenticating proxy sends the user's groups.
#requestheader-group-headers: [X-Remote-Group]

# Prefix of the headers in which the authenticating proxy sends extra user attributes.
#requestheader-extra-headers-prefix: [X-Remote-Extra-]

# ---- Access webhooks ----
# For servers.

# Kubeconfig of a webhook that verifies bearer tokens.
#authentication-token-webhook-config-file: ""

# Version of its TokenReviews: v1 or v1beta1.
#authentication-token-webhook-version: v1beta1

# Time for which its answers are cached, or 0s.
#authentication-token-webhook-cache-ttl: 2m

# Authorizers in the order in which they are asked: Node, RBAC or Webhook (default: Node,RBAC).
#authorization-mode: []

# Kubeconfig of the authorization webhook.
#authorization-webhook-config-file: ""

# Version of its SubjectAccessReviews: v1 or v1beta1.
#authorization-webhook-version: v1beta1

# Time for which an allowed request is cached, or 0s.
#authorization-webhook-cache-authorized-ttl: 5m

# Time for which any other answer is cached, or 0s.
#authorization-webhook-cache-unauthorized-ttl: 30s

# AuthorizationConfiguration file; replaces the other authorization- settings.
#authorization-config: ""

# ---- Audit log ----
# For servers. See docs/operate/security.md.

# Audit policy file (audit.k8s.io/v1 Policy); without one, nothing is audited.
#audit-policy-file: ""

# File to write audit events to, one per line, or - for standard output.
#audit-log-path: ""

# Size in MiB at which the audit log is rotated; 0 disables rotation.
#audit-log-maxsize: 10

# Number of rotated audit logs to keep; 0 keeps all.
#audit-log-maxbackup: 4

# Days to keep rotated audit logs; 0 means no limit.
#audit-log-maxage: 0

# Kubeconfig of a webhook that receives audit events.
#audit-webhook-config-file: ""

# ---- High availability ----
# For servers. Pass cluster-reset as a flag, for one start. See docs/install/high-availability.md.

# Start an HA cluster with this server as its first member; an existing single server keeps its data.
#cluster-init: false

# Make this server the only member after quorum is permanently lost; acts once, until a start without it.
#cluster-reset: false

# Name or path of a snapshot to restore with cluster-reset; the server exits afterwards.
#cluster-reset-restore-path: ""

# Port for Raft traffic between servers.
#peer-port: 6444

# Separate join token for agents; the token setting then joins servers.
#agent-token: ""

# File that contains the join token for agents.
#agent-token-file: ""

# ---- External etcd ----
# For servers. See docs/install/external-etcd.md.

# Comma-separated endpoints of an external etcd, such as https://HOST:2379.
#datastore-endpoint: ""

# CA certificate that verifies the etcd servers.
#datastore-cafile: ""

# Client certificate to present to etcd.
#datastore-certfile: ""

# Private key of the etcd client certificate.
#datastore-keyfile: ""

# User name for etcd authentication.
#datastore-user: ""

# Password for etcd authentication.
#datastore-password: ""

# Prefix of this cluster's keys in etcd.
#datastore-prefix: /skerry

# Whether to compact etcd's history, which affects all keys; auto does so if etcd holds only this cluster. Format:
# auto|always|never
#datastore-compaction: auto

# ---- Datastore and snapshots ----
# For servers. See docs/operate/backup-restore.md.

# Maximum size in MiB of all API objects, which are also held in memory; 0 means a quarter of the memory that Skerry may
# use.
#store-limit: 0

# Number of scheduled snapshots to keep, in addition to recent pre-upgrade ones; 0 disables both.
#snapshot-retention: 5

# Node whose backup-dir stores namespace backups instead of the S3 bucket.
#backup-peer: ""

# Directory for snapshots (default: <data-dir>/server/snapshots).
#snapshot-dir: ""

# Cron schedule for snapshots, in the host's time zone (default: one day after the last snapshot).
#snapshot-schedule-cron: ""

# Days to keep automatic snapshots other than the newest; 0 means no limit.
#snapshot-max-age: 0

# Do not take automatic snapshots.
#disable-snapshots: false

# Encrypt Secrets at rest with generated keys, which `skerry secrets-encrypt` rotates.
#secrets-encryption: false

# Passphrase that encrypts the keys in snapshots if Secrets are encrypted (default: the server token, or else the agent
# token).
#snapshot-passphrase: ""

# EncryptionConfiguration file with your own keys for encryption at rest.
#encryption-provider-config: ""

# Start although stored objects are missing; use it for one start, if there is nothing better to restore.
#accept-data-loss: false

# ---- S3 storage ----
# For servers.

# Also store snapshots, encrypted, in an S3-compatible bucket.
#s3: false

# Host of the S3 service.
#s3-endpoint: s3.amazonaws.com

# CA certificate that verifies the S3 endpoint (default: the host's CAs).
#s3-endpoint-ca: ""

# Do not verify the S3 endpoint's certificate.
#s3-skip-ssl-verify: false

# Connect to the S3 endpoint over HTTP instead of HTTPS.
#s3-insecure: false

# Proxy for connections to the S3 endpoint.
#s3-proxy: ""

# Region of the S3 bucket.
#s3-region: us-east-1

# Name of the S3 bucket.
#s3-bucket: ""

# Whether the bucket name goes in the host name (dns) or the path; auto uses dns for Amazon S3. Format: auto|dns|path
#s3-bucket-lookup-type: auto

# Key prefix in the S3 bucket, below which each cluster has its own.
#s3-folder: ""

# Access key ID for S3 (default: AWS_ACCESS_KEY_ID).
#s3-access-key: ""

# Secret access key for S3 (default: AWS_SECRET_ACCESS_KEY).
#s3-secret-key: ""

# Session token of temporary S3 credentials (default: AWS_SESSION_TOKEN).
#s3-session-token: ""

# Passphrase that encrypts everything in the S3 bucket (default: the server token, or else the agent token).
#s3-passphrase: ""

# Number of automatic snapshots to keep in S3; 0 uses snapshot-retention.
#s3-retention: 0

# Time without progress after which an S3 request fails.
#s3-timeout: 1m

# ---- Certificates ----
# For servers. See docs/networking/tls-certificates.md.

# Contact address that enables Let's Encrypt as the issuer `acme`; setting it accepts their terms of service.
#acme-email: ""

# File that lists other ACME directories and the names that the cluster's CA may sign.
#issuers-file: ""

# ---- GitOps ----
# For servers. See docs/gitops/gitops.md.

# Git repository, OCI artifact (oci://) or archive (.tar.gz) to deploy from.
#gitops: ""

# Branch, tag, commit or digest of the GitOps source (default: HEAD, or latest for OCI).
#gitops-ref: ""

# Directory in the GitOps source with manifests, a kustomization or a chart (default: the root).
#gitops-path: ""

# Interval at which the GitOps source is polled.
#gitops-interval: 1m

# File with a token or USER:PASSWORD for the GitOps source.
#gitops-token-file: ""

# Private SSH key for the GitOps repository.
#gitops-ssh-key-file: ""

# SSH known_hosts file that verifies the GitOps repository's host.
#gitops-known-hosts-file: ""

# CA certificates that verify the GitOps source (default: the host's CAs).
#gitops-ca-file: ""

# File of public keys, one of which must have signed a commit (OpenPGP, SSH) or an OCI artifact (cosign) for it to be
# applied.
#gitops-signers-file: ""

# File of age identities that decrypt SOPS files in the GitOps source.
#gitops-age-key-file: ""

# Install the CRDs of flux or argo-cd at startup (default: when a repository first uses them).
#gitops-kinds: []

# Address on which to accept Git webhooks over plain HTTP, such as 0.0.0.0:9292 (default: none).
#gitops-webhook-address: ""

# ---- Fleet ----
# For servers. Only a hub accepts hub-bind-address and hub-port. See docs/gitops/fleet.md.

# URL of the hub that manages this cluster as a site; separate the URLs of several hubs with commas.
#hub: ""

# Token that registers this site and verifies its hub, from `skerry hub token create`.
#hub-token: ""

# HTTP or SOCKS5 proxy for connections to the hub.
#hub-proxy: ""

# What the hub's users may do here: none, read or full (default: as the ConfigMap site-access says, or none).
#hub-access: ""

# Interval between heartbeats to the hub; a site that misses three is offline.
#hub-heartbeat: 50s

# Name of this site at the hub (default: the node name).
#site-name: ""

# Send the last log lines of crashing pods to the hub.
#site-report-logs: true

# Time zone of this site's maintenance windows, sent at registration (default: UTC).
#site-time-zone: ""

# Position of this site on the hub's map, sent at registration. Format: LAT,LON
#site-location: ""

# URL of this hub that sites learn for failover, or none (default: the advertise address and hub-port).
#hub-advertise-url: ""

# IP address on which a hub listens for its sites.
#hub-bind-address: 0.0.0.0

# Registry or repository prefix whose images the hub pins to digests and serves to its sites, or * for all.
#hub-images: []

# Architecture for which the hub stores images (default: amd64, arm64 and arm).
#hub-image-architectures: []

# CA certificates of TPM manufacturers, which certify the TPMs of enrolling machines.
#hub-tpm-ca-file: ""

# Port on which a hub listens for its sites.
#hub-port: 7443

# ---- Node replacement ----
# For servers and agents. These apply to a host that has not joined yet. See docs/edge/node-replacement.md.

# Name of the failed node or server that this new host replaces.
#replace: ""

# Recovery code from `skerry replace enable`; without a node name, the one missing node is replaced.
#replace-code: ""

# File that contains the recovery code.
#replace-code-file: ""

# Restore the node backup on this peer instead of the newest.
#replace-from: ""

# ---- Node ----
# For servers and agents.

# Name of the node (default: its last name, and at first the host name).
#node-name: ""

# IP address of the node, one per IP family (default: the address of the default route).
#node-ip: ""

# Network interface whose address the node uses, unless node-ip is set.
#flannel-iface: ""

# IP address at which other networks reach the node, one per IP family.
#node-external-ip: ""

# MTU of the path to other nodes; 0 detects it.
#path-mtu: 0

# Directory of CNI configuration to use instead of the built-in pod network.
#cni-conf-dir: ""

# Directory of CNI plugin executables (default: /opt/cni/bin and /usr/lib/cni).
#cni-bin-dir: []

# Label to add to the node. Format: KEY=VALUE
#node-label: []

# Taint to set on the node when it first registers. Format: KEY=VALUE:EFFECT
#node-taint: []

# What happens to this node's pods while it is unreachable: keep, evict, or a duration such as 2h; a value already on
# the Node wins.
#autonomy: ""

# Port of the kubelet API, which serves logs, exec and port-forward.
#kubelet-port: 10250

# Interval between node heartbeats; if unset, an agent uses the longest that its server allows.
#node-status-update-frequency: 10s

# Traffic budget of the node, such as 10MB/month; heartbeats slow down to fit, and image pulls wait once it is spent.
#uplink-budget: ""

# Off-peak window that image pulls wait for, in cron syntax, such as `TZ=Europe/Berlin * 1-5 * * *`.
#uplink-hours: ""

# Make events and the status of running pods wait for uplink-hours and uplink-budget too.
#uplink-status-waits: false

# Count Sources, alerts and other HTTP calls against uplink-budget (off by default for a budget that was in use before
# this setting existed).
#uplink-counts-calls: true

# Maximum number of pods on the node.
#max-pods: 110

# Amount of cpu, memory or ephemeral-storage to reserve for the host, such as memory=128Mi. Format: NAME=AMOUNT
#system-reserved: []

# Resources to reserve in addition to system-reserved. Format: NAME=AMOUNT
#kube-reserved: []

# Threshold that evicts pods immediately, such as memory.available<100Mi (default for each signal: 5%, or less on large
# hosts).
#eviction-hard: []

# Threshold that evicts pods after a grace period, such as memory.available<300Mi.
#eviction-soft: []

# Grace period of a soft eviction threshold, such as memory.available=1m30s. Format: SIGNAL=TIME
#eviction-soft-grace-period: []

# Maximum seconds that a pod gets to terminate in a soft eviction.
#eviction-max-pod-grace-period: 30

# Time that the node keeps a pressure condition after the pressure is gone.
#eviction-pressure-transition-period: 5m

# Interval at which eviction thresholds and ephemeral storage limits are checked.
#eviction-monitoring-period: 10s

# Maximum number of processes and threads per pod; 0 means no limit.
#pod-max-pids: 0

# Whether Burstable pods may use a share of the host's swap space. Format: NoSwap|LimitedSwap
#swap-behavior: NoSwap

# Time that pods get to terminate when the host shuts down; the last third is for critical pods.
#shutdown-grace-period: 30s

# Directory for container logs, which go in pods/ and containers/.
#log-dir: /var/log

# Size at which a container's log is rotated.
#container-log-max-size: 10Mi

# Maximum number of log files per container, at least 2.
#container-log-max-files: 5

# Kubelet directory for CSI drivers and device plugins (default: /var/lib/kubelet, or <data-dir>/kubelet for a named
# instance).
#kubelet-dir: ""

# Directory for new local-path volumes (default: <data-dir>/storage).
#default-local-storage-path: ""

# Existing directory for encrypted namespace backups: those of this server instead of the S3 bucket, and those of
# servers whose backup-peer is this node.
#backup-dir: ""

# Directory of static pod manifests (default: <data-dir>/agent/pod-manifests).
#pod-manifest-path: ""

# RuntimeClass that this node runs: host (isolated host programs), host-raw (host programs without isolation) or vm
# (virtual machines).
#enable-runtime: []

# OCI runtime for a RuntimeClass handler; a name without a program uses the built-in crun. Format: NAME=PROGRAM
#runtime-handler: []

# Runtime handler for pods without a RuntimeClass, such as nvidia (default: the built-in crun).
#default-runtime: ""

# Directory of CDI device specifications; later ones win (default: /etc/cdi and /var/run/cdi).
#cdi-dir: []

# Apply the RuntimeDefault seccomp profile to unprivileged containers that specify none.
#seccomp-default: true

# Unsafe sysctl or pattern that pods may set, within `net.*`, `kernel.shm*`, `kernel.msg*`, `kernel.sem` and
# `fs.mqueue.*`.
#allowed-unsafe-sysctls: []

# ---- Node network ----
# For servers and agents.

# Resolver file that lists the upstream DNS servers (default: /etc/resolv.conf, or that of systemd-resolved).
#resolv-conf: ""

# Do not add rules for pod traffic to the host's firewall (iptables, nftables, ufw, firewalld).
#disable-firewall-rules: false

# Data plane for Service traffic; auto uses eBPF if the kernel supports it. Format: auto|ebpf|nftables
#service-proxy: auto

# Data plane for network policies; auto uses eBPF if the kernel supports it. Format: auto|ebpf|nftables
#policy-engine: auto

# ---- Telemetry ----
# For servers and agents.

# Base URL of the OTLP/HTTP backend for logs, events and applications' data, or `hub` for that of the hub.
#telemetry-otlp-url: ""

# File with a line `Name: value` for each header that the OTLP backend needs.
#telemetry-otlp-headers-file: ""

# Prometheus remote write URL for scraped metrics, or `hub` for that of the hub.
#telemetry-remote-write-url: ""

# File with a line `Name: value` for each header that remote write needs.
#telemetry-remote-write-headers-file: ""

# What to collect: logs, events, otlp, monitors, resource, cadvisor, kubelet or probes (default: the first five).
#telemetry-collect: []

# Label for all telemetry of this machine, such as cluster=oslo. Format: NAME=VALUE
#telemetry-label: []

# Disk space for compressed telemetry that has not been sent.
#telemetry-queue-size: 256Mi

# Time for which telemetry other than alerts is gathered before it is sent.
#telemetry-send-interval: 10s

# Scrape interval for the node, and for monitors that set none.
#telemetry-scrape-interval: 1m

# Port on which the node accepts OTLP/HTTP from its pods, if it has an OTLP backend.
#telemetry-otlp-port: 4318

# ---- Images and registries ----
# For servers and agents. See docs/workloads/images.md.

# Directory whose image archives and image lists are imported automatically (default: <data-dir>/agent/images).
#images-dir: ""

# File with registry mirrors, rewrites, credentials and TLS settings; reloaded when it changes.
#private-registry: /etc/skerry/registries.yaml

# Do not fall back to a registry itself when its mirrors fail.
#disable-default-registry-endpoint: false

# Registry to pull from over plain HTTP.
#insecure-registry: []

# Limit in bytes per second for all image pulls over the uplink, such as 250k or 2M (default: no limit).
#pull-bandwidth: ""

# Do not exchange images with other nodes on the LAN.
#disable-image-sharing: false

# Disk usage above which unused images are deleted.
#image-gc-high-threshold: 85

# Disk usage at which the deletion of unused images stops.
#image-gc-low-threshold: 80
