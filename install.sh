#!/bin/sh
# Installs, upgrades or reconfigures Skerry on this host. See print_help below, or run it with --help.

# Everything is in functions that the last line calls: of a script that arrives incomplete nothing is run.
# shellcheck disable=SC2016 # what stands in single quotes is for sed and for the other shell
set -eu

print_help() {
  cat <<'TEXT'
Install, upgrade or reconfigure Skerry on this host.

Usage: [VARIABLE=VALUE...] install.sh [server|agent|hub|witness] [FLAGS]
       curl -sfL URL/install.sh | [VARIABLE=VALUE...] sh -s - [server|agent|hub|witness] [FLAGS]

The arguments become the command line of the service. `skerry COMMAND --help` lists the flags.

Examples:
  ./install.sh                                                          Install a server with a node
  SKERRY_URL=https://SERVER:6443 SKERRY_TOKEN=K10... ./install.sh       Install an agent
  ./install.sh server --cluster-init                                    Install the first HA server
  SKERRY_TOKEN=K10... ./install.sh server --server https://SERVER:6443  Add an HA server
  ./install.sh hub --gitops URL                                         Install the hub of a fleet
  ./install.sh --enroll https://HUB:7443 --hub-ca-hash HASH             Let a hub decide what this machine becomes
  ./install.sh --from-k3s                                               Take over this host's k3s (experimental)
  ./install.sh witness                                                  Install a witness for two servers

Run it again to upgrade or reconfigure. Pods keep running, and the service restarts only if something
changed. Without arguments and SKERRY_* variables, the existing configuration is kept. Nothing is
downloaded when it runs from an air-gap archive or from a .deb or .rpm package (/usr/share/skerry).
It needs a POSIX shell, curl or wget, and root, sudo or doas. To verify the signature of another version
than its own, it needs ssh-keygen. See docs/install/install.md.

Variables (K3S_* and INSTALL_K3S_* are accepted too):
  SKERRY_RELEASE_URL                     URL or directory of all releases (with channels/) or of one (with SHA256SUMS)
  SKERRY_URL                             URL of the server to join
  SKERRY_TOKEN                           Join token from `skerry token`, or from `skerry token server` for a server
  SKERRY_*                               Any setting; saved with the proxy variables in /etc/skerry/SERVICE.env (0600)
  INSTALL_SKERRY_VERSION                 Version to install, such as v1.0.0
  INSTALL_SKERRY_CHANNEL                 Release channel to use if no version is given [stable]
  INSTALL_SKERRY_SIGNATURE=require|skip  Refuse an unsigned release from any location, or verify no signature
  INSTALL_SKERRY_EXEC                    Command and flags of the service, placed before the arguments
  INSTALL_SKERRY_NAME                    Name the service skerry-NAME instead of skerry or skerry-agent
  INSTALL_SKERRY_TYPE                    Type of the systemd unit [notify]
  INSTALL_SKERRY_BIN_DIR                 Directory for the executable [/usr/local/bin, or /opt/bin if that is read-only]
  INSTALL_SKERRY_BIN_DIR_READ_ONLY=true  Use the installed executable, and write nothing to its directory
  INSTALL_SKERRY_SYSTEMD_DIR             Directory for the systemd unit [/etc/systemd/system]
  INSTALL_SKERRY_SKIP_DOWNLOAD=true      Use the installed executable instead of downloading one
  INSTALL_SKERRY_SKIP_ENABLE=true        Write the service, but do not enable or start it
  INSTALL_SKERRY_SKIP_START=true         Enable the service, but do not start it
  INSTALL_SKERRY_FORCE_RESTART=true      Restart the service even if nothing changed
  INSTALL_SKERRY_SYMLINK=skip|force      Never create the kubectl symlink, or create it even if kubectl exists
  INSTALL_SKERRY_TIMEOUT                 Seconds to wait for the node [600] and then the hub [60]; 0 does not wait
  INSTALL_SKERRY_PACKAGE=true            Use /usr/bin/skerry from the .deb or .rpm package
TEXT
}

# The script of a release has these filled in: where releases are, the public key that signs them, its own version, and
# ARCH=SHA256 for each executable of that version.
default_release_url=""
release_key=""
own_version=""
own_sums=""

mark="Written by Skerry's install.sh"

record=/etc/skerry/installed.sha256 # the sums of the files that this script wrote; `skerry uninstall` reads it too
key_file=/etc/skerry/release-key.pub

package_dir=/usr/share/skerry
package_executable=/usr/bin/skerry
newline='
'

# Prints a line without the credentials of any URL in it.
print_masked() { printf '%s\n' "$1" | sed 's|://[^/ ]*@|://***@|g'; }
say() { print_masked "skerry: $*"; }
warn() { print_masked "skerry: warning: $*" >&2; }
die() {
  print_masked "skerry: $*" >&2
  exit 1
}

# Commands that change the machine go through this.
as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; elif have sudo; then sudo "$@"; else doas "$@"; fi
}
have() { command -v "$1" >/dev/null 2>&1; }

# ---- what is wanted --------------------------------------------------------------------------------------------------

check_host() {
  for program in awk cat chmod cut env grep head id mktemp sed sort tail tr uname; do
    have "$program" && continue
    echo "skerry: this script needs $program, which is not on the PATH ($PATH): install it with the package manager" >&2
    exit 1
  done
  [ "$(uname -s)" = Linux ] || die "Skerry runs on Linux only"
  [ "$(id -u)" = 0 ] || have sudo || have doas || die "this needs root; run it as root, or install sudo"
}

# The kernel decides: the executable is static, so arm64 also runs on the 32-bit userland of Raspberry Pi OS.
find_arch() {
  machine=$(uname -m)
  case $machine in
    x86_64 | amd64) arch=amd64 ;;
    aarch64 | arm64) arch=arm64 ;;
    armv7* | armv8l | armhf) arch=armhf ;;
    armv[456]*) die "Skerry does not support this CPU ($machine): it needs ARMv7 or later. A Raspberry Pi 1, Zero or Zero W cannot run it; use a Pi 2 or later, or a Zero 2 W" ;;
    i[3-6]86) die "Skerry does not support this CPU ($machine): on x86 it needs a 64-bit kernel. Install the amd64 edition of the distribution" ;;
    *) die "Skerry does not support this CPU ($machine): it runs on amd64 (x86_64), arm64 (aarch64) and armhf (armv7)" ;;
  esac
}

# One word, quoted for systemd's ExecStart.
unit_word() {
  case $1 in
    '') printf '""' ;;
    *[!A-Za-z0-9_./:=,@+-]*) printf '%s' "$1" | sed 's/\\/\\\\/g; s/"/\\"/g; s/\$/$$/g; s/%/%%/g; s/^/"/; s/$/"/' ;;
    *) printf '%s' "$1" ;;
  esac
}
# One word, quoted for sh.
shell_word() {
  case $1 in
    '') printf "''" ;;
    *[!A-Za-z0-9_./:=,@+-]*) printf '%s' "$1" | sed "s/'/'\\\\''/g; s/^/'/; s/\$/'/" ;;
    *) printf '%s' "$1" ;;
  esac
}
# Within double quotes, for sh and for systemd's EnvironmentFile alike.
double_quoted() { printf '%s' "$1" | sed 's/\\/\\\\/g; s/"/\\"/g; s/\$/\\$/g; s/`/\\`/g'; }

# Prints the arguments in a text, each quoted for sh. Quotes and backslashes work as in a shell. As with k3s, only a
# leading ~/ is expanded, so the < of an eviction threshold and the $ of a password stay as they are. Fails if a quote is
# not closed.
split_arguments() {
  TEXT=$1 awk 'function finish() { if (started) printf " \047%s\047", word; word = ""; started = 0 }
    BEGIN {
      text = ENVIRON["TEXT"]
      for (i = 1; i <= length(text); i++) {
        c = substr(text, i, 1)
        after = substr(text, i + 1, 1)
        if (c == "\\" && after != "" && (quote == "" || (quote == "\"" && index("\"\\$`\n", after)))) {
          i++
          if (after == "\n") continue
          c = after
        } else if (quote == "" && index(" \t\r\n", c)) {
          finish()
          continue
        } else if (quote == "" ? (c == "\"" || c == "\047") : c == quote) {
          quote = quote == "" ? c : ""
          started = 1
          continue
        } else if (!started && c == "~" && after == "/" && ENVIRON["HOME"] != "") {
          word = "\047\"$HOME\"\047"
          started = 1
          continue
        }
        word = word (c == "\047" ? "\047\\\047\047" : c)
        started = 1
      }
      finish()
      exit (quote != "")
    }'
}

is_role() {
  case $1 in server | agent | hub | witness) true ;; *) false ;; esac
}
is_read_by_executable() { # NAME, without K3S_
  case $1 in CONFIG_FILE | DATA_DIR | SELINUX | VPN_AUTH | VPN_AUTH_FILE) ;; *) return 1 ;; esac
}
is_service_variable() { # NAME, without SKERRY_
  case $1 in WITNESS_DIR | WITNESS_ADDRESS | WITNESS_PORT) ;; *) is_setting "$1" ;; esac
}
is_setting() { # NAME, without SKERRY_
  case " $(printf '%s' "$settings" | tr -s '\n ' '  ') " in *" $1 "*) true ;; *) false ;; esac
}

# Does this value of a flag contain a credential? A URL may have one before its host or in its query.
is_credential() { # FLAG VALUE
  case $1 in
    t | token | *-token | *-password | *-passphrase | *-access-key | *-secret-key | cluster-secret | replace-code | vpn-auth) return 0 ;;
    *proxy) case $2 in *@*) return 0 ;; esac ;;
    node-label | node-taint) return 1 ;;
  esac
  case $2 in *://*@* | *://*\?*) true ;; *) false ;; esac
}

# Exports the value of a flag as the variable of the same setting.
move_to_environment() { # FLAG VALUE
  case $1 in
    t | cluster-secret) setting=TOKEN ;;
    s | server) setting=URL ;;
    vpn-auth) export K3S_VPN_AUTH="$2" && return ;;
    *) setting=$(printf '%s' "${1#etcd-}" | tr 'a-z-' 'A-Z_') ;;
  esac
  is_setting "$setting" ||
    die "the value of --$1 looks like a credential, and every user can read a service's command line. Set it in /etc/skerry/config.yaml instead, or leave it out"
  export "SKERRY_$setting=$2"
}

# Sets role, unit_args and shell_args from the arguments. Credentials among them go to the environment file instead,
# because every user can read the unit and the list of processes.
read_words() {
  role='' unit_args='' shell_args='' server_url=${SKERRY_URL:-}
  case ${1:-} in
    '' | -*) if [ -n "${SKERRY_URL:-}" ]; then role=agent; else role=server; fi ;;
    *)
      is_role "$1" || die "unknown command \"$1\"$(did_you_mean "$1" '' 'server agent hub witness'): use server, agent, hub or witness. Run install.sh --help for usage"
      role=$1
      shift
      ;;
  esac
  for word; do
    case $word in *"$newline"*) die "a flag must not contain a line break" ;; esac
  done
  word=''
  while [ $# -gt 0 ]; do
    word=$(compatible_argument "$word" "$1")
    shift
    flag=${word%%=*} value='' value_follows=false
    case $word in
      -*=*) value=${word#*=} ;;
      -*) value_follows=true value=${1:-} ;;
      *) flag='' ;;
    esac
    flag=${flag#-} && flag=${flag#-}
    case $flag in s | server) server_url=$value ;; esac
    # A switch is followed by the next flag, which is looked at in its own turn.
    case $value_follows,$value in true,-*) value='' ;; esac
    if [ -n "$flag" ] && is_credential "$flag" "$value"; then
      if [ "$value_follows" = true ]; then
        [ $# -gt 0 ] || die "$word needs a value"
        value=$1
        shift
      fi
      move_to_environment "$flag" "$value"
    else
      case $flag,$value_follows,$# in s,true,0 | server,true,0) die "$word needs a value" ;; esac
      unit_args="$unit_args $(unit_word "$word")"
      shell_args="$shell_args $(shell_word "$word")"
    fi
  done
  # A token that was read from a file may end in a carriage return.
  [ -z "${SKERRY_TOKEN:-}" ] || SKERRY_TOKEN=$(printf '%s\n' "$SKERRY_TOKEN" | sed 's/^[[:space:]]*//; s/[[:space:]]*$//')
}

# Calls read_words with INSTALL_SKERRY_EXEC and then the arguments. Either of them, or both, may name the command.
read_command() {
  named='' quoted=''
  if is_role "${1:-}"; then
    named=$1
    shift
  fi
  for word; do quoted="$quoted $(shell_word "$word")"; done
  first=$(split_arguments "${INSTALL_SKERRY_EXEC:-}") || die "INSTALL_SKERRY_EXEC (INSTALL_K3S_EXEC) has a quote that is not closed"
  eval "set -- $first $quoted"
  if [ -n "$named" ] && is_role "${1:-}"; then
    [ "$1" = "$named" ] || die "INSTALL_SKERRY_EXEC (INSTALL_K3S_EXEC) has the command $1, and the arguments have $named: choose one"
    named=''
  fi
  read_words ${named:+"$named"} "$@"
}

configuration() {
  as_root sh -c 'for d in /etc/skerry /etc/rancher/k3s; do cat $d/config.yaml $d/config.yaml.d/*.y*ml; done 2>/dev/null' || true
}
# Does a configuration file have this setting?
configured() { configuration | grep -q "^[^#A-Za-z0-9]*$1[\"']\{0,1\} *:"; }

on_etcd() {
  case $shell_args in *--datastore-endpoint*) return 0 ;; esac
  [ -n "${SKERRY_DATASTORE_ENDPOINT:-}" ] || configured datastore-endpoint
}

# What an agent or a further server needs to join, before anything is touched.
check_join() {
  if [ -n "$server_url" ]; then
    printf '%s\n' "$server_url" | grep -Eq '^https://([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^[:space:]]*)?$' ||
      die "\"$server_url\" is not the URL of a server, which looks like https://SERVER:6443"
  fi
  case ${SKERRY_TOKEN:-} in
    K10*) printf '%s\n' "$SKERRY_TOKEN" | grep -Eq '^K10[0-9A-Fa-f]{64}::[^[:space:]]+$' ||
      die "SKERRY_TOKEN is truncated or mistyped: a token looks like K10, 64 hexadecimal digits, ::, and a secret, as \`skerry token\` prints it on the server" ;;
  esac
  case " $shell_args " in *" --config"* | *" --data-dir"*) return 0 ;; esac # what is there it will tell itself
  [ -z "${SKERRY_CONFIG_FILE:-}${K3S_CONFIG_FILE:-}${K3S_DATA_DIR:-}" ] || return 0
  lacks='' who="an agent" joined=agent/identity.json prints="skerry token"
  [ "$role" = agent ] || who="a server" joined=server/server-token prints="skerry token server"
  [ -n "$server_url" ] || configured server || lacks="the server's URL: SKERRY_URL=https://SERVER:6443"
  if [ -z "$lacks" ] && [ -z "${SKERRY_TOKEN:-}${SKERRY_TOKEN_FILE:-}${SKERRY_REPLACE:-}${SKERRY_REPLACE_CODE:-}${SKERRY_REPLACE_CODE_FILE:-}" ] && ! configured token && ! configured token-file; then
    case " $shell_args " in
      *" --token-file"* | *" --replace"*) ;;
      *) as_root test -e "$(data_directory)/$joined" || lacks="the server's token: SKERRY_TOKEN=..., which \`$prints\` prints there" ;;
    esac
  fi
  [ -n "$lacks" ] || return 0
  # An image of a system may get them later.
  if [ "$skip_start$skip_enable" != "" ]; then warn "to join, $who needs $lacks"; else die "to join, $who needs $lacks"; fi
}

# Was nothing said that configures the service? Then what is there is kept.
says_nothing() {
  [ $# -eq 0 ] && [ -z "${INSTALL_SKERRY_EXEC:-}${INSTALL_SKERRY_TYPE:-}" ] && ! has_setting_variable
}
# A mistyped variable must not replace the configuration of the service.
has_setting_variable() {
  for variable in $(setting_names); do
    case $variable in
      K3S_*) ! is_read_by_executable "${variable#K3S_}" || return 0 ;;
      *) ! is_service_variable "${variable#SKERRY_}" || return 0 ;;
    esac
  done
  return 1
}

# The names of the environment variables that are not empty.
variable_names() { awk 'BEGIN { for (name in ENVIRON) if (name ~ /^[A-Za-z_][A-Za-z0-9_]*$/ && ENVIRON[name] != "") print name }' | sort; }

# SKERRY_* and proxy variables that are set; those of this script left out.
setting_names() {
  variable_names | grep -E '^(SKERRY|K3S)_' | grep -vx SKERRY_RELEASE_URL || true
}
proxy_names() { variable_names | grep -iE '^(containerd_)?(no|all|https?)_proxy$' || true; }
# The AWS keys in the caller's environment are kept only for a service that uses a bucket.
s3_key_names() {
  case "$shell_args ${SKERRY_S3:+--s3}" in
    *--s3* | *--etcd-s3*) ;;
    *) configured s3 || configured etcd-s3 || return 0 ;;
  esac
  variable_names | grep -E '^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)$' || true
}

# What may follow SKERRY_: every setting (docs/reference/configuration.md).
settings="ACCEPT_DATA_LOSS ACME_EMAIL ADVERTISE_ADDRESS AGENT_TOKEN AGENT_TOKEN_FILE ALLOWED_UNSAFE_SYSCTLS
  API_ADDRESS BACKUP_DIR BACKUP_PEER INGRESS_ADDRESS ENABLE_RUNTIME REBALANCE REBALANCE_DELAY REBALANCE_HOURS REPLACE_FROM
  TELEMETRY_COLLECT TELEMETRY_LABEL TELEMETRY_OTLP_HEADERS_FILE TELEMETRY_OTLP_PORT TELEMETRY_OTLP_URL TELEMETRY_QUEUE_SIZE
  TELEMETRY_REMOTE_WRITE_HEADERS_FILE TELEMETRY_REMOTE_WRITE_URL TELEMETRY_SCRAPE_INTERVAL TELEMETRY_SEND_INTERVAL
  API_AUDIENCES AUDIT_LOG_MAXAGE AUDIT_LOG_MAXBACKUP AUDIT_LOG_MAXSIZE AUDIT_LOG_PATH AUDIT_POLICY_FILE
  AUDIT_WEBHOOK_CONFIG_FILE AUTHENTICATION_CONFIG AUTONOMY BIND_ADDRESS CDI_DIR CLUSTER_CIDR CLUSTER_DNS CLUSTER_DOMAIN
  AUTHENTICATION_TOKEN_WEBHOOK_CACHE_TTL AUTHENTICATION_TOKEN_WEBHOOK_CONFIG_FILE AUTHENTICATION_TOKEN_WEBHOOK_VERSION
  AUTHORIZATION_CONFIG AUTHORIZATION_MODE AUTHORIZATION_WEBHOOK_CACHE_AUTHORIZED_TTL
  AUTHORIZATION_WEBHOOK_CACHE_UNAUTHORIZED_TTL AUTHORIZATION_WEBHOOK_CONFIG_FILE AUTHORIZATION_WEBHOOK_VERSION
  CLUSTER_INIT CLUSTER_RESET CLUSTER_RESET_RESTORE_PATH CNI_BIN_DIR CNI_CONF_DIR CONFIG_FILE CRON_TIME_ZONE DEFAULT_RUNTIME DATA_DIR DEBUG
  DATASTORE_CAFILE DATASTORE_CERTFILE DATASTORE_COMPACTION DATASTORE_ENDPOINT DATASTORE_KEYFILE DATASTORE_PASSWORD
  DATASTORE_PREFIX DATASTORE_USER FALLBACK_SERVER LAN_DISCOVERY NODE_CERTIFICATE_LIFETIME TPM
  DEFAULT_LOCAL_STORAGE_PATH DISABLE DISABLE_AGENT DISABLE_CONTROLLER_MANAGER DISABLE_DEFAULT_REGISTRY_ENDPOINT
  DISABLE_NETWORK_POLICY DISABLE_SCHEDULER DISABLE_SNAPSHOTS DISABLE_UI ENCRYPTION_PROVIDER_CONFIG EVICTION_HARD
  EVICTION_MAX_POD_GRACE_PERIOD EVICTION_MONITORING_PERIOD EVICTION_PRESSURE_TRANSITION_PERIOD EVICTION_SOFT
  EVICTION_SOFT_GRACE_PERIOD FLANNEL_BACKEND GITOPS GITOPS_AGE_KEY_FILE GITOPS_CA_FILE GITOPS_INTERVAL GITOPS_KINDS
  GITOPS_KNOWN_HOSTS_FILE GITOPS_PATH GITOPS_REF GITOPS_SIGNERS_FILE GITOPS_SSH_KEY_FILE GITOPS_TOKEN_FILE
  GITOPS_WEBHOOK_ADDRESS HUB_IMAGES HUB_IMAGE_ARCHITECTURES
  HORIZONTAL_POD_AUTOSCALER_SYNC_PERIOD HTTPS_LISTEN_PORT HUB HUB_BIND_ADDRESS HUB_HEARTBEAT HUB_PORT HUB_PROXY
  OS_REBOOT_COMMAND OS_UPDATE_COMMAND OS_UPDATE_FROM OS_VERSION_COMMAND
  ENROLL ENROLL_TOKEN HUB_CA_HASH HUB_TPM_CA_FILE
  HUB_ACCESS HUB_ADVERTISE_URL SITE_REPORT_LOGS
  FLIGHT_RECORDER FLIGHT_RECORDER_DAYS FLIGHT_RECORDER_SIZE FLIGHT_RECORDER_USAGE
  DISABLE_IMAGE_SHARING IMAGE_DELTAS IMAGE_DIFFERENCES PULL_BANDWIDTH
  HUB_TOKEN IMAGES_DIR IMAGE_GC_HIGH_THRESHOLD IMAGE_GC_LOW_THRESHOLD INGRESS_ACCESS_LOG INGRESS_FORWARDED_FROM
  INGRESS_HTTPS_PORT INGRESS_HTTP_PORT INGRESS_PROXY_PROTOCOL_FROM INSECURE_REGISTRY INSTANCE ISSUERS_FILE KUBELET_DIR
  KUBELET_PORT LOG_DIR MAX_PODS NODE_CIDR_MASK_SIZE_IPV6 NODE_EXTERNAL_IP NODE_IP NODE_LABEL NODE_MONITOR_GRACE_PERIOD
  NODE_NAME NODE_STATUS_UPDATE_FREQUENCY NODE_TAINT OIDC_CA_FILE OIDC_CLIENT_ID OIDC_GROUPS_CLAIM OIDC_GROUPS_PREFIX
  OIDC_ISSUER_URL OIDC_REQUIRED_CLAIM OIDC_SIGNING_ALGS OIDC_USERNAME_CLAIM OIDC_USERNAME_PREFIX PATH_MTU PEER_PORT
  POD_MANIFEST_PATH POD_MAX_PIDS POD_SECURITY POD_SECURITY_EXEMPT POLICY_ENGINE PRIVATE_REGISTRY
  REPLACE REPLACE_CODE REPLACE_CODE_FILE
  REQUESTHEADER_ALLOWED_NAMES REQUESTHEADER_CLIENT_CA_FILE REQUESTHEADER_EXTRA_HEADERS_PREFIX
  REQUESTHEADER_GROUP_HEADERS REQUESTHEADER_UID_HEADERS REQUESTHEADER_USERNAME_HEADERS RESOLV_CONF RUNTIME_HANDLER
  RUN_DIR S3 S3_ACCESS_KEY S3_BUCKET S3_BUCKET_LOOKUP_TYPE S3_ENDPOINT S3_ENDPOINT_CA S3_FOLDER S3_INSECURE
  S3_PASSPHRASE S3_PROXY S3_REGION S3_RETENTION S3_SECRET_KEY S3_SESSION_TOKEN S3_SKIP_SSL_VERIFY S3_TIMEOUT
  SCHEDULER_CONFIG SECCOMP_DEFAULT SECRETS_ENCRYPTION SERVICE_ACCOUNT_ISSUER SERVICE_ACCOUNT_JWKS_URI
  SERVICE_ACCOUNT_KEY_FILE SERVICE_ACCOUNT_TOKEN_SECRETS SERVICE_CIDR SERVICE_NODE_PORT_RANGE SERVICE_PROXY
  SHUTDOWN_GRACE_PERIOD SITE_LOCATION SITE_NAME SITE_TIME_ZONE SNAPSHOT_DIR SNAPSHOT_MAX_AGE SNAPSHOT_PASSPHRASE SNAPSHOT_RETENTION
  SNAPSHOT_SCHEDULE_CRON STORE_LIMIT SWAP_BEHAVIOR SYSTEM_RESERVED TLS_SAN TOKEN TOKEN_AUTH_FILE TOKEN_FILE URL
  CONTAINER_LOG_MAX_FILES CONTAINER_LOG_MAX_SIZE DEFAULT_NOT_READY_TOLERATION_SECONDS
  DEFAULT_UNREACHABLE_TOLERATION_SECONDS FLANNEL_IFACE HTTPS_PROXY HTTP_PROXY KUBE_RESERVED NODE_CIDR_MASK_SIZE_IPV4
  DISABLE_FIREWALL_RULES NO_PROXY TERMINATED_POD_GC_THRESHOLD WRITE_KUBECONFIG_GROUP
  TLS_LEGACY_CIPHERS TLS_MIN_VERSION UPGRADE_FROM UPGRADE_SIGNERS_FILE UPGRADE_SOAK UPGRADE_TIMEOUT
  UPLINK_BUDGET UPLINK_COUNTS_CALLS UPLINK_HOURS UPLINK_STATUS_WAITS USAGE_HISTORY WRITE_KUBECONFIG WRITE_KUBECONFIG_MODE"

# The name of the list that somebody probably wanted to write: at most two letters are wrong.
did_you_mean() { # NAME PREFIX LIST
  printf '%s' "$3" | tr -s ' ' '\n' | awk -v name="$1" -v prefix="$2" '
    function least(a, b, c) { return a < b ? (a < c ? a : c) : (b < c ? b : c) }
    BEGIN { best = 3 }
    {
      for (j = 0; j <= length($0); j++) row[j] = j
      for (i = 1; i <= length(name); i++) {
        corner = row[0]; row[0] = i
        for (j = 1; j <= length($0); j++) {
          above = row[j]
          row[j] = least(above + 1, row[j - 1] + 1, corner + (substr(name, i, 1) != substr($0, j, 1)))
          corner = above
        }
      }
      if (row[length($0)] < best) { best = row[length($0)]; found = $0 }
    }
    END { if (found != "") printf " (did you mean %s%s?)", prefix, found }'
}

switches="VERSION CHANNEL SIGNATURE EXEC NAME TYPE BIN_DIR BIN_DIR_READ_ONLY SYSTEMD_DIR SYMLINK TIMEOUT SKIP_DOWNLOAD SKIP_ENABLE SKIP_START FORCE_RESTART PACKAGE"
is_switch() { # NAME, without INSTALL_SKERRY_
  case " $switches " in *" $1 "*) true ;; *) false ;; esac
}

# Renames a variable of k3s. Skerry's own wins where both are set.
rename_variable() { # FROM TO
  eval "export $2=\"\${$2:-\$$1}\""
  unset "$1"
}

adopt_k3s_variables() {
  k3s_channel=''
  for variable in $(variable_names | sed -n 's/^K3S_//p' | sort -r); do # TOKEN before CLUSTER_SECRET, its old name
    ! is_read_by_executable "$variable" || continue
    case $variable in
      KUBECONFIG_OUTPUT) setting=WRITE_KUBECONFIG ;;
      KUBECONFIG_*) setting=WRITE_$variable ;;
      CLUSTER_SECRET) setting=TOKEN ;;
      *) setting=$variable ;;
    esac
    if is_setting "$setting"; then
      rename_variable "K3S_$variable" "SKERRY_$setting"
    else
      warn "K3S_$variable has no equivalent in Skerry (docs/from-k3s.md)"
    fi
  done
  for variable in $(variable_names | sed -n 's/^INSTALL_K3S_//p'); do
    eval "value=\$INSTALL_K3S_$variable"
    case $variable,$value in
      VERSION,*k3s* | CHANNEL,v[0-9]* | CHANNEL,testing)
        warn "INSTALL_K3S_$variable=$value names a release of k3s and is ignored; INSTALL_SKERRY_$variable selects one of Skerry"
        ;;
      CHANNEL,*) k3s_channel=$value ;;
      *)
        if is_switch "$variable"; then
          rename_variable "INSTALL_K3S_$variable" "INSTALL_SKERRY_$variable"
        else
          warn "INSTALL_K3S_$variable has no equivalent in Skerry and is ignored"
        fi
        ;;
    esac
  done
}

# The service's files get the earlier names of renamed settings, which an older version can read after a rollback.
compatible_components() { printf '%s\n' "$1" | sed -E 's/(^|[=, ])local-changes($|[, ])/\1on-site\2/g'; }
use_compatible_variables() {
  [ -z "${SKERRY_IMAGE_DELTAS:-}" ] || export SKERRY_IMAGE_DIFFERENCES="$SKERRY_IMAGE_DELTAS"
  unset SKERRY_IMAGE_DELTAS
  [ -z "${SKERRY_DISABLE:-}" ] || SKERRY_DISABLE=$(compatible_components "$SKERRY_DISABLE")
}
compatible_argument() { # PREVIOUS ARGUMENT
  case $2 in
    --image-deltas | --image-deltas=*) printf '%s' "--image-differences${2#--image-deltas}" ;;
    --disable=*) compatible_components "$2" ;;
    *) if [ "$1" = --disable ]; then compatible_components "$2"; else printf '%s' "$2"; fi ;;
  esac
}

# A variable that is spelt wrongly would be silently without effect.
check_settings() {
  for variable in $(variable_names | sed -n 's/^SKERRY_//p'); do
    [ "$variable" = RELEASE_URL ] || is_service_variable "$variable" || warn "SKERRY_$variable is not a setting$(did_you_mean "$variable" SKERRY_ "$settings RELEASE_URL")"
  done
}
# A switch that is spelt wrongly would be silently off.
check_switches() {
  for variable in $(variable_names | sed -n 's/^INSTALL_SKERRY_//p'); do
    is_switch "$variable" || warn "INSTALL_SKERRY_$variable is unknown and is ignored$(did_you_mean "$variable" INSTALL_SKERRY_ "$switches")"
  done
}

find_manager() {
  systemd_dir=${INSTALL_SKERRY_SYSTEMD_DIR:-/etc/systemd/system}
  if have systemctl && { [ -d /run/systemd/system ] || [ "$skip_start$skip_enable" != "" ]; }; then
    manager=systemd
  elif [ -x /sbin/openrc-run ] && have rc-update; then
    manager=openrc
  elif [ "$skip_enable" = true ]; then
    manager=none
  else
    die "neither systemd nor OpenRC runs here. INSTALL_SKERRY_SKIP_ENABLE=true installs the executable only; start it with: skerry server"
  fi
}

service_file() {
  case $manager in
    systemd) printf '%s' "$systemd_dir/$1.service" ;;
    openrc) printf '%s' "/etc/init.d/$1" ;;
    *) printf '%s' /nonexistent ;;
  esac
}
is_ours() { [ -f "$1" ] && grep -q "$mark" "$1"; }
# What a service's file runs: the executable, and its command.
executable_of() { sed -n 's/^ExecStart=\([^ ]*\) .*/\1/p; s/^command="\(.*\)"$/\1/p' "$1"; }
role_of() { sed -n 's/^ExecStart=[^ ]* \([a-z]*\).*/\1/p; s/^command_args="\([a-z]*\).*/\1/p' "$1"; }

find_name() {
  keep=false
  if [ -n "${INSTALL_SKERRY_NAME:-}" ]; then
    case $INSTALL_SKERRY_NAME in *[!A-Za-z0-9_.@-]*) die "INSTALL_SKERRY_NAME: \"$INSTALL_SKERRY_NAME\" is not a valid service name: use letters, digits and _.@-" ;; esac
  fi
  if says_nothing "$@" && [ "$manager" != none ]; then
    candidates="skerry skerry-agent skerry-hub skerry-witness"
    [ -z "${INSTALL_SKERRY_NAME:-}" ] || candidates=skerry-$INSTALL_SKERRY_NAME
    for candidate in $candidates; do
      if is_ours "$(service_file "$candidate")"; then
        name=$candidate keep=true
        say "keeping the configuration of the service $name"
        return
      fi
    done
  fi
  if [ -n "${INSTALL_SKERRY_NAME:-}" ]; then
    name=skerry-$INSTALL_SKERRY_NAME
    return
  fi
  if [ "$role" = server ]; then name=skerry; else name=skerry-$role; fi
  [ "$role" != witness ] || return 0 # it shares nothing with the other roles
  for other in skerry skerry-agent skerry-hub; do
    if [ "$other" = "$name" ] || ! is_ours "$(service_file $other)"; then continue; fi
    other_role=$(role_of "$(service_file $other)")
    case $other_role in
      "$role") name=$other && return ;; # a server's unit that was edited to run a hub
      agent) other_role="an agent" ;;
      *) other_role="a $other_role" ;;
    esac
    die "this machine is $other_role already (service $other). Remove that first ($other-uninstall.sh), or give this one a name with INSTALL_SKERRY_NAME and its own directories, instance and ports"
  done
}

# ---- fetching --------------------------------------------------------------------------------------------------------

# fetch FROM FILE: says what went wrong, and leaves no part of a file that looks whole.
fetch() {
  case $1 in
    http://* | https://*)
      advice="Check the address, the network and, behind a proxy, HTTPS_PROXY"
      if have curl; then
        secure=''
        case $1 in https://*) secure='--proto-redir =https' ;; esac
        # shellcheck disable=SC2086
        curl -fsSL $secure --connect-timeout 60 --retry 2 -o "$2" "$1" && return
        case $? in
          23) advice="Is the disk full?" ;;
          60 | 77) advice="Its certificate was not accepted: check the clock ($(date)) and install the package ca-certificates" ;;
        esac
      elif have wget; then
        wget -O "$2" "$1" 2>"$work/wget.log" && return
        grep . "$work/wget.log" | tail -n 2 >&2
      elif busybox --list 2>/dev/null | grep -qx wget; then
        busybox wget -q -O "$2" "$1" && return
      else
        die "cannot fetch $1, because neither curl nor wget is installed: install curl"
      fi
      die "could not fetch $1. $advice"
      ;;
    file://*) cp "${1#file://}" "$2" || die "could not read $1" ;;
    /* | ./* | ../*) cp "$1" "$2" || die "could not read $1" ;;
    *) die "SKERRY_RELEASE_URL: \"$1\" is neither https://, http://, file:// nor the path of a directory" ;;
  esac
}
# Is there such a file?
can_fetch() { (fetch "$1" "$2") >/dev/null 2>&1; }

# Does the server send this file without a length, so that only the end of the connection marks its end?
is_close_delimited() {
  case $1 in http://* | https://*) ;; *) return 1 ;; esac
  if have curl; then curl -fsSL -D - -o /dev/null "$1"; elif have wget; then wget -S -O /dev/null "$1"; else busybox wget -S -O /dev/null "$1"; fi 2>&1 |
    awk '{ $0 = tolower($0) } $1 ~ /^http\// { framed = $1 !~ /^http\/1/ } $1 ~ /^(content-length|transfer-encoding):/ { framed = 1 } END { exit framed }'
}

sum_of() { sum_of_input <"$1"; }
sum_of_input() {
  if have sha256sum; then
    sha256sum | cut -d' ' -f1
  elif have shasum; then
    shasum -a 256 | cut -d' ' -f1
  elif have openssl; then
    openssl dgst -sha256 -r | cut -d' ' -f1
  else
    die "cannot compute SHA-256 checksums: install sha256sum, shasum or openssl"
  fi
}
sum_for() { # NAME [LIST]
  awk -v name="$1" '{n = $2; sub(/^\*/, "", n); if (n == name && length($1) == 64) {print $1; exit}}' "${2:-$work/SHA256SUMS}"
}

# Compares two semantic versions.
is_later_version() { # VERSION OTHER
  awk -v first="$1" -v second="$2" '
    function fields(version, list) {
      sub(/^v/, "", version); sub(/\+.*/, "", version); sub(/-/, ".", version)
      return split(version, list, ".")
    }
    BEGIN {
      m = fields(first, a); n = fields(second, b)
      for (i = 1; i <= m && i <= n; i++) {
        if (a[i] "" == b[i] "") continue
        numeric = a[i] ~ /^[0-9]+$/
        if (numeric != (b[i] ~ /^[0-9]+$/)) exit numeric
        exit !(numeric ? (a[i] + 0 > b[i] + 0) : (a[i] "" > b[i] ""))
      }
      exit !(n > 3 && (m == 3 || m > n))
    }'
}
installed_version() { "$executable" version 2>/dev/null | tr ' ' '\n' | grep '^v[0-9]' | head -n 1; }

# Is this the folder of one version, rather than a place with channels (which may answer anything with a page)?
is_release() { can_fetch "$1/SHA256SUMS" "$work/SHA256SUMS" && grep -q '^[0-9a-f]\{64\} [ *]' "$work/SHA256SUMS"; }

# Sets release: the folder or address of one version. Sets skip_download instead if the installed version is to stay.
find_release() {
  base=${SKERRY_RELEASE_URL:-}
  if [ -z "$base" ] && [ "${0##*/}" = install.sh ] && [ -f "${0%/*}/SHA256SUMS" ]; then
    base=$(cd "${0%/*}" && pwd)
  fi
  [ -n "$base" ] || base=$default_release_url
  [ -n "$base" ] || die "no release location is configured: set SKERRY_RELEASE_URL to a URL or a directory"
  case $base in
    *://* | /*) ;;
    *) if [ -d "$base" ]; then base=$(cd "$base" && pwd); fi ;;
  esac
  while [ "${base%/}" != "$base" ]; do base=${base%/}; done
  case $base in
    https://*)
      if ! have curl && ! have ssl_client && { ! have wget || wget --help 2>&1 | grep -q BusyBox; }; then
        warn "BusyBox wget does not check certificates, so the download from $base could be tampered with. Install curl to verify it"
      fi
      ;;
  esac
  version=${INSTALL_SKERRY_VERSION:-}
  # A pre-release is never in the stable channel, so its script installs it from the built-in location.
  if [ -z "$version${INSTALL_SKERRY_CHANNEL:-}" ] && [ "$base" = "$default_release_url" ]; then
    case $own_version in *-*) version=$own_version ;; esac
    if [ -n "$version" ] && is_later_version "$(installed_version)" "$version"; then
      say "keeping $(installed_version), which is later than this script's version. To downgrade, set INSTALL_SKERRY_VERSION=$version"
      skip_download=true
      return
    fi
  fi
  if [ -n "$version" ]; then
    case $version in *[!A-Za-z0-9._+-]* | .*) die "INSTALL_SKERRY_VERSION: \"$version\" is not a version such as v1.0.0" ;; esac
    release=$base/$version
    # A folder of one version will do, if it is the one that is asked for.
    if is_release "$base"; then
      fetch "$base/version" "$work/version"
      [ "$(cat "$work/version")" = "$version" ] || die "$base holds version $(cat "$work/version"), not $version"
      release=$base
    fi
  elif is_release "$base"; then
    release=$base
    ! can_fetch "$base/version" "$work/version" || version=$(head -n 1 "$work/version")
  else
    channel=${INSTALL_SKERRY_CHANNEL:-stable}
    if [ -z "${INSTALL_SKERRY_CHANNEL:-}" ] && [ "${k3s_channel:-stable}" != stable ]; then
      if can_fetch "$base/channels/$k3s_channel" "$work/channel"; then channel=$k3s_channel; else warn "$base has no channel $k3s_channel; using stable"; fi
    fi
    case $channel in *[!A-Za-z0-9._+-]* | .*) die "INSTALL_SKERRY_CHANNEL: \"$channel\" is not a channel name such as stable" ;; esac
    fetch "$base/channels/$channel" "$work/channel"
    # v1.2.1 may be what has arrived of v1.2.10.
    if [ -n "$(tail -c 1 "$work/channel")" ] && is_close_delimited "$base/channels/$channel"; then
      die "$base/channels/$channel seems cut short: it has no length and no final newline. Run this again, or set INSTALL_SKERRY_VERSION"
    fi
    version=$(head -n 1 "$work/channel")
    case $version in '' | *[!A-Za-z0-9._+-]* | .*) die "$base/channels/$channel does not contain a version. Check SKERRY_RELEASE_URL, or set INSTALL_SKERRY_VERSION" ;; esac
    release=$base/$version
  fi
  [ "$release" = "$base" ] || fetch "$release/SHA256SUMS" "$work/SHA256SUMS"
  wanted=$(sum_for "skerry-linux-$arch")
  [ -n "$wanted" ] || die "$release/SHA256SUMS has no skerry-linux-$arch"
}

# ---- signatures ------------------------------------------------------------------------------------------------------

# /etc/skerry may be readable by root only.
has_key_file() { as_root test -e "$key_file"; }
recorded_keys() { as_root cat "$key_file" 2>/dev/null || true; }
# Converts public keys to the format of ssh-keygen's allowed signers.
as_signers() {
  tr -d '\r' | awk '$1 !~ /^[#@]/ { for (i = 1; i <= 2; i++) if ($i ~ /^(ssh|ecdsa|sk)-/ && $(i + 1) ~ /^AAAA/) print "skerry", $i, $(i + 1) }'
}

# Some servers answer a request for a missing file with a page.
fetch_signature() {
  can_fetch "$release/SHA256SUMS.sig" "$work/SHA256SUMS.sig" && grep -q '^-----BEGIN SSH SIGNATURE' "$work/SHA256SUMS.sig"
}
# OpenSSH before 8.1 has no -Y.
can_check_signatures() { ssh-keygen -Y verify </dev/null 2>&1 | grep -q namespace; }
signature_covers() { # FILE SIGNERS
  ssh-keygen -Y verify -n file -I skerry -f "$2" -s "$work/SHA256SUMS.sig" <"$1" >"$work/verdict" 2>&1
}
refuse_release() { # CAUSE REMEDY
  die "$1: refused, nothing was changed. $2. To install it unverified, set INSTALL_SKERRY_SIGNATURE=skip"
}

check_signature() {
  printf '%s\n' "$release_key" | as_signers >"$work/own-signer"
  recorded_keys | as_signers | cat "$work/own-signer" - >"$work/signers"
  signed=$work/SHA256SUMS
  if signature_covers "$signed" "$work/signers"; then
    unsigned_images=false
  else
    # Users add the checksums of their own images to an air-gap archive.
    signed=$work/released
    sed '/^[0-9a-f]\{64\} [ *]images\//d' "$work/SHA256SUMS" >"$signed"
    if ! signature_covers "$signed" "$work/signers"; then
      cat "$work/verdict" >&2
      refuse_release "$release/SHA256SUMS has no valid signature from a trusted key" "If you sign releases yourself, add your public key to $key_file"
    fi
  fi
  # Only the signed bytes count from here on: sed and awk may disagree about where a line of the other bytes ends.
  wanted=$(sum_for "skerry-linux-$arch" "$signed")
  [ -n "$wanted" ] || die "the signed part of $release/SHA256SUMS has no skerry-linux-$arch"
  # The signature does not cover the name of the directory, so an old release could stand in the place of a new one.
  if [ -n "$version" ] && [ "$(sum_for version "$signed")" != "$(printf 'v%s\n' "${version#v}" | sum_of_input)" ]; then
    refuse_release "$release/SHA256SUMS is signed, but not as version $version" "Check the files at that location"
  fi
  if signature_covers "$signed" "$work/own-signer"; then verified_by=own_key; fi
  say "verified the signature of SHA256SUMS"
}

# Only a mirror may be unsigned, and only for a machine that has not been installed from a signed release.
needs_signature() {
  case $base/ in "${default_release_url:-none}"/*) return 0 ;; esac
  [ "$signature_policy" = require ] || [ -z "${SKERRY_RELEASE_URL:-}" ] || has_key_file
}

# Ends the script unless the checksum of the executable is authentic, or the user has been told that it is unverified.
verify_release() {
  if fetch_signature; then is_signed=true; fi
  if [ "$signature_policy" = skip ]; then
    warn "INSTALL_SKERRY_SIGNATURE=skip: the signature of $release is not verified"
    return
  fi
  if [ -z "$release_key" ] && [ "$signature_policy" != require ] && ! has_key_file; then
    [ "$is_signed" != true ] || warn "$release is signed, but this install.sh has no key to verify it with. Use $release/install.sh"
    return
  fi
  unsigned_images=true
  if [ "$is_signed" = true ] && can_check_signatures; then
    check_signature
    return
  fi
  # These checksums are as trustworthy as the key, which is in the same file.
  if [ "v${version#v}" = "$own_version" ] || [ -z "$version" ]; then
    case " $own_sums " in *" $arch=$wanted "*) verified_by=own_sums && say "verified SHA256SUMS with the checksum in this script" && return ;; esac
    [ -z "$version" ] || refuse_release "$release/SHA256SUMS lists another executable than the released $version" "Check the files at that location"
  fi
  if [ "$is_signed" = true ]; then
    refuse_release "the signature of $release cannot be verified without ssh-keygen of OpenSSH 8.1 or later" \
      "Install it (package openssh-client or openssh), or run that release's own script, $release/install.sh${version:+, with INSTALL_SKERRY_VERSION=$version}"
  fi
  ! needs_signature || refuse_release "$release/SHA256SUMS.sig is missing, or could not be fetched" "A mirror has to copy that file too"
  warn "$release has no SHA256SUMS.sig, so its files are not verified. INSTALL_SKERRY_SIGNATURE=require refuses such a release"
}

can_write() {
  if [ -d "$1" ]; then
    as_root sh -c 't=$(mktemp "$1/.skerry-XXXXXX") && rm -f "$t"' sh "$1" 2>/dev/null
  else
    as_root mkdir -p "$1" 2>/dev/null && as_root rmdir "$1" 2>/dev/null
  fi
}

find_bin_dir() {
  bin_dir=${INSTALL_SKERRY_BIN_DIR:-}
  if [ -z "$bin_dir" ]; then
    bin_dir=/usr/local/bin
    if [ "$bin_read_only" != true ] && ! can_write "$bin_dir"; then
      bin_dir=/opt/bin
      say "/usr/local/bin cannot be written; installing to $bin_dir"
    fi
  fi
  case $bin_dir in /*) ;; *) die "INSTALL_SKERRY_BIN_DIR: \"$bin_dir\" is not an absolute path" ;; esac
  case $bin_dir in *[!A-Za-z0-9_./+-]*) die "INSTALL_SKERRY_BIN_DIR: \"$bin_dir\" cannot be used in a service file: use only letters, digits and _./+-" ;; esac
  executable=$bin_dir/skerry
  [ "$packaged" != true ] || executable=$package_executable
}

# Puts FILE at PATH with MODE at once, or not at all.
put() {
  as_root sh -c '
    set -e
    mkdir -p "${2%/*}"
    new=$(mktemp "$2.XXXXXX")
    trap "rm -f \"$new\"" EXIT
    cat "$1" >"$new"
    chmod "$3" "$new"
    mv -f "$new" "$2"' sh "$1" "$2" "$3" || die "could not write $2 (is the disk full?)"
}
# Minimal hosts have no cmp.
same_content() {
  if have cmp; then as_root cmp -s "$1" "$2"; else [ "$(sum_of "$1")" = "$(as_root cat "$2" 2>/dev/null | sum_of_input)" ]; fi
}
recorded_sum() { as_root cat "$record" 2>/dev/null | awk -v path="$1" 'substr($0, 67) == path { print $1 }'; }
record_sum() { # FILE PATH
  sum=$(sum_of "$1")
  [ "$(recorded_sum "$2")" != "$sum" ] || return 0
  as_root cat "$record" 2>/dev/null | awk -v path="$2" 'substr($0, 67) != path' >"$work/record"
  printf '%s  %s\n' "$sum" "$2" >>"$work/record"
  put "$work/record" "$record" 600
}
# Did the user write or edit this file? Of a file from an older install.sh only the mark is known.
is_edited() {
  as_root test -f "$1" || return 1
  recorded=$(recorded_sum "$1")
  if [ -z "$recorded" ] && as_root grep -q "$mark" "$1"; then return 1; fi
  [ "$recorded" != "$(as_root cat "$1" | sum_of_input)" ]
}
# Copies an edited file to /etc/skerry, where no service manager takes the copy for a service.
save_edited() {
  stem=/etc/skerry/${1##*/}.saved
  copy=$stem number=0
  while as_root test -e "$copy"; do
    number=$((number + 1))
    copy=$stem.$number
  done
  put "$1" "$copy" 600
  warn "$1 was edited, and has to be replaced. Your version is saved as $copy"
}
# Like put, where the file differs; remembers that something changed. An edited file stays if this call has nothing new
# for it, and is saved otherwise.
put_if_new() {
  if ! same_content "$1" "$2"; then
    if is_edited "$2"; then
      if [ "$(recorded_sum "$2")" = "$(sum_of "$1")" ]; then
        say "kept $2, which was edited; to get the original, remove it and run this again"
        return
      fi
      save_edited "$2"
    fi
    put "$1" "$2" "$3"
    say "wrote $2"
    changed=true
  fi
  record_sum "$1" "$2"
}
# Like put_if_new, for content that was made from the file itself and so has the user's edits.
amend() {
  if same_content "$1" "$2"; then return; fi
  if [ -n "$(recorded_sum "$2")" ] && ! is_edited "$2"; then put_if_new "$@"; else
    put "$1" "$2" "$3"
    say "wrote $2"
    changed=true
  fi
}

install_executable() {
  if [ "$packaged" = true ]; then
    [ -x "$executable" ] || die "$executable does not exist: install the package skerry first"
    say "using $executable of the package; the package manager upgrades it"
    [ ! -e "$bin_dir/skerry" ] || warn "$bin_dir/skerry of an earlier installation hides $executable on the PATH: remove it"
    return
  fi
  if [ "$skip_download" = true ]; then
    [ -x "$executable" ] || die "$executable does not exist. Copy it there, or unset INSTALL_SKERRY_SKIP_DOWNLOAD"
    return
  fi
  find_release
  [ "$skip_download" != true ] || return 0
  verify_release
  if [ -f "$executable" ] && [ "$(sum_of "$executable")" = "$wanted" ]; then
    say "$executable is version ${version:-?} already"
  else
    say "fetching Skerry ${version:-} for $arch from $release"
    as_root mkdir -p "$bin_dir" || die "could not create $bin_dir. Choose another directory with INSTALL_SKERRY_BIN_DIR"
    # Into the folder where it goes: what fits there also fits there in the end, and a rename puts it in place.
    incoming=$(as_root mktemp "$bin_dir/.skerry-XXXXXX") || die "could not write to $bin_dir (is the disk full?)"
    as_root chown "$(id -u)" "$incoming"
    fetch "$release/skerry-linux-$arch" "$incoming"
    got=$(sum_of "$incoming")
    [ "$got" = "$wanted" ] || die "$release/skerry-linux-$arch does not match SHA256SUMS (SHA-256 $got instead of $wanted): refused, nothing was changed"
    as_root chown 0:0 "$incoming"
    as_root chmod 755 "$incoming"
    "$incoming" version >/dev/null 2>&1 || die "the executable for $arch does not run on this machine; nothing was changed. If $bin_dir is mounted noexec, choose another directory with INSTALL_SKERRY_BIN_DIR; else see docs/install/requirements.md"
    [ "$from_k3s" != true ] || return 0 # The command installs itself, unless it refuses.
    # On the disk before it has its name: a power cut must not leave half of it there.
    sync "$incoming" 2>/dev/null || sync
    as_root mv -f "$incoming" "$executable"
    incoming=''
    say "installed $executable"
    changed=true
  fi
  [ "$from_k3s" = true ] || install_images
}

# The absolute paths that the service gets for a setting from its flags, and then from its variables.
given_paths() { # FLAGS VARIABLE
  if [ "$keep" = true ]; then cat "$(service_file "$name")"; else printf '%s\n' "${unit_args:-}"; fi |
    sed -nE "s/.* --?($1)[ =](\"(\/[^\"]*)\"|(\/[^ \"]*)).*/\3\4/p"
  if [ "$keep" = true ]; then as_root cat "/etc/skerry/$name.env" 2>/dev/null; else assignment_of "SKERRY_$2"; fi |
    sed -n "s/^SKERRY_$2=\"\{0,1\}\(\/[^\"]*\).*/\1/p"
}
# The directory of a setting, which may also be in Skerry's configuration files. Empty if nothing names it.
directory_setting() { # SETTING FLAGS VARIABLE
  config=$(given_paths 'config|c' CONFIG_FILE | sed -n 1p)
  {
    given_paths "$2" "$3"
    as_root sh -c 'for file in "$1" "$1".d/*.y*ml; do cat "$file" 2>/dev/null; echo; done' sh "${config:-/etc/skerry/config.yaml}" |
      sed -n "s/^$1: *[\"']\{0,1\}\(\/[^\"'#]*[^\"'#[:space:]]\).*/\1/p" | tail -n 1
  } | sed -n 1p
}
data_directory() { directory_setting data-dir 'data-dir|d' DATA_DIR | grep . || echo /var/lib/skerry; }

# An air-gap archive has images beside the executable.
install_images() {
  images=$(awk '{n = $2; sub(/^\*/, "", n); if (n ~ /^images\/[A-Za-z0-9._+-]+$/) print n}' "$work/SHA256SUMS")
  [ -n "$images" ] || return 0
  case $release in /*) from=$release ;; file://*) from=${release#file://} ;; *) return 0 ;; esac
  images_dir=$(directory_setting images-dir images-dir IMAGES_DIR)
  images_dir=${images_dir:-$(data_directory)/agent/images}
  for image in $images; do
    [ -f "$from/$image" ] || continue
    [ "$(sum_of "$from/$image")" = "$(sum_for "$image")" ] || die "$from/$image does not match SHA256SUMS: refused"
    if same_content "$from/$image" "$images_dir/${image#images/}"; then continue; fi
    as_root sh -c 'umask 077; mkdir -p "$1"' sh "$images_dir"
    put "$from/$image" "$images_dir/${image#images/}" 644
    say "copied ${image#images/} to $images_dir"
    [ "$unsigned_images" != true ] || warn "$image matches SHA256SUMS, but no signature covers it"
  done
}

# ---- what is written -------------------------------------------------------------------------------------------------

link_kubectl() {
  [ "$bin_read_only" != true ] || return 0
  [ "$role" != witness ] || return 0
  link=$bin_dir/kubectl target=skerry
  if [ "$packaged" = true ]; then
    target=$executable
    [ "$(readlink "$link" 2>/dev/null || true)" != skerry ] || as_root rm "$link"
  fi
  case $symlink in
    skip) return 0 ;;
    force) ;;
    *)
      [ ! -e "$link" ] || return 0
      if have kubectl; then
        say "kubectl is already installed ($(command -v kubectl)); skipping the symlink"
        return 0
      fi
      ;;
  esac
  [ "$(readlink "$link" 2>/dev/null || true)" != "$target" ] || return 0
  [ ! -d "$link" ] || [ -L "$link" ] || die "cannot create the symlink $link, which is a directory. Remove it, or set INSTALL_SKERRY_SYMLINK=skip"
  as_root mkdir -p "$bin_dir"
  as_root ln -sf "$target" "$link"
  say "linked $link to $target"
}

write_scripts() {
  [ "$bin_read_only" != true ] || return 0
  cat >"$work/script" <<TEXT
#!/bin/sh
# $mark. Stops Skerry and every pod of this machine; what is on disk stays.
[ "\$(id -u)" = 0 ] || exec sudo "$executable" killall
exec "$executable" killall
TEXT
  before=$changed
  put_if_new "$work/script" "$bin_dir/skerry-killall.sh" 755
  cat >"$work/script" <<TEXT
#!/bin/sh
# $mark. Stops the service $name and its pods, and removes it with all its data.
[ "\$(id -u)" = 0 ] || exec sudo "$executable" uninstall --service $name
exec "$executable" uninstall --service $name
TEXT
  put_if_new "$work/script" "$bin_dir/$name-uninstall.sh" 755
  changed=$before # they do not concern what runs
}

write_config() {
  if [ "$role" = witness ] || as_root test -e /etc/skerry/config.yaml || as_root test -e /etc/rancher/k3s/config.yaml; then return; fi
  cat >"$work/config.yaml" <<TEXT
# Settings of Skerry. $mark, which leaves this file alone from now on.
#
# Each flag of \`skerry server\` and \`skerry agent\` is a setting, named as the flag is; \`skerry server --help\` lists them.
# Files config.yaml.d/*.yaml beside this one are read too. After a change: restart the service; pods run on.
#
# node-label:
#   - site=harbour
# tls-san:
#   - skerry.example.org
# node-ip: 192.0.2.10
TEXT
  put "$work/config.yaml" /etc/skerry/config.yaml 600
  say "wrote /etc/skerry/config.yaml"
}

# For `skerry upgrade`. An unpacked archive or one version's folder has no later releases.
note_releases() {
  [ "$skip_download" != true ] && [ "$release" != "$base" ] || return 0
  printf '# %s: where releases are.\n%s\n' "$mark" "$base" >"$work/releases"
  before=$changed
  put_if_new "$work/releases" /etc/skerry/releases 600
  changed=$before
}

# Might a setting of any service name the key file? One in a configuration file at another path might.
may_name_key_file() {
  {
    printf '%s\n' "${shell_args:-}" "${SKERRY_UPGRADE_SIGNERS_FILE:-}" "$(setting_names)"
    configuration
    as_root sh -c 'cat /etc/skerry/*.env /etc/init.d/skerry* "$1"/skerry*.service "$1"/skerry*.service.d/*.conf' sh "$systemd_dir" || true
  } 2>/dev/null | grep -v '^#' | grep -qE 'release-key\.pub|CONFIG_FILE| (-c|--?config)[ =]'
}

# Without the key, upgrades from an unsigned location work.
remove_release_key() {
  has_key_file || return 0
  if is_edited "$key_file" || may_name_key_file; then
    warn "kept $key_file, which you have edited or a setting may name, so upgrades from this unsigned location are refused"
    return
  fi
  as_root rm "$key_file"
  warn "removed $key_file, so upgrades from this unsigned location are not verified"
  changed=true
}

# After an unverified installation: would the recorded keys refuse the releases at this location?
is_signed_with_unknown_key() {
  [ "$release" != "$base" ] && has_key_file && can_check_signatures || return 1
  recorded_keys | as_signers >"$work/signers"
  ! signature_covers "$work/SHA256SUMS" "$work/signers"
}

# Keeps the file if the user has created it, if it has this script's key, or if a later script has written it.
keeps_key_file() {
  has_key_file || return 1
  recorded_keys | grep -q "$mark" || return 0
  ! recorded_keys | grep -qF "$release_key" || return 0
  recorded_by=$(recorded_keys | sed -n "s/^# $mark of \(v[^:]*\):.*/\1/p")
  is_later_version "$recorded_by" "$own_version" || return 1
  warn "kept $key_file, which has the newer key of $recorded_by. To use this script's key instead, remove the file and run this again"
}

# The executable verifies upgrades from the location in /etc/skerry/releases with this key.
note_release_key() {
  [ "$role" != witness ] && [ "$skip_download" != true ] || return 0
  if [ "$signature_policy" = skip ] && [ "$is_signed" != true ]; then remove_release_key; fi
  if [ "$signature_policy" = skip ] && [ "$is_signed" = true ] && is_signed_with_unknown_key; then
    warn "no key in $key_file verifies $release, so upgrades from there are refused. To allow them, add the signer's public key to that file"
  fi
  case $verified_by in
    own_key) ! keeps_key_file || return 0 ;;
    own_sums)
      if has_key_file; then
        recorded_keys | grep -qF "$release_key" ||
          warn "kept $key_file, which lacks this script's key. If this script's key is the newer one, remove the file and run this again"
        return
      fi
      if [ "$is_signed" != true ] && ! needs_signature; then
        warn "$release has no SHA256SUMS.sig, so upgrades from there are not verified. INSTALL_SKERRY_SIGNATURE=require refuses unsigned upgrades"
        return
      fi
      ;;
    *) return 0 ;;
  esac
  printf '# %s of %s: the key that signs releases.\n%s\n' "$mark" "$own_version" "$release_key" >"$work/key"
  put_if_new "$work/key" "$key_file" 644
}

assignment_of() {
  eval "value=\${$1-}"
  printf '%s="%s"\n' "$1" "$(double_quoted "$value")"
}

write_environment() {
  printf '# %s.\n' "$mark" >"$work/env"
  for variable in $(setting_names) $(s3_key_names) $(proxy_names); do assignment_of "$variable"; done >>"$work/env"
  put_if_new "$work/env" "/etc/skerry/$name.env" 600
}

# A kept configuration takes the proxy variables of this call, and keeps its others.
update_proxies() {
  as_root cat "/etc/skerry/$name.env" >"$work/env" 2>/dev/null || return 0
  for variable in $(proxy_names); do
    assignment_of "$variable" >"$work/assignment"
    if grep -qxFf "$work/assignment" "$work/env"; then continue; fi
    sed "/^$variable=/d" "$work/env" | cat - "$work/assignment" >"$work/env.new"
    mv "$work/env.new" "$work/env"
  done
  amend "$work/env" "/etc/skerry/$name.env" 600
}

# A kept service that ran a downloaded executable runs the package's from here on.
update_executable() {
  file=$(service_file "$name")
  sed "s|^ExecStart=[^ ]* |ExecStart=$executable |; s|^command=\".*\"\$|command=\"$executable\"|" "$file" >"$work/unit"
  amend "$work/unit" "$file" "$(stat -c %a "$file")"
}

write_witness_unit() {
  # systemd prepares only the default directory for a dynamic user.
  case " $shell_args ${SKERRY_WITNESS_DIR:+-d}" in
    *" --data-dir"* | *" -d"*) account="NoNewPrivileges=yes" ;;
    *) account="DynamicUser=yes${newline}StateDirectory=skerry-witness${newline}StateDirectoryMode=0700" ;;
  esac
  cat >"$work/unit" <<TEXT
# $mark, which replaces it when it is run again. Changes belong into \`systemctl edit $name\`.
[Unit]
Description=Skerry: a Kubernetes for the edge (witness)
After=network.target

[Service]
Type=${INSTALL_SKERRY_TYPE:-notify}
EnvironmentFile=-/etc/skerry/$name.env
ExecStart=$executable witness$unit_args
$account
Restart=always
RestartSec=5s

[Install]
WantedBy=multi-user.target
TEXT
  put_if_new "$work/unit" "$systemd_dir/$name.service" 644
}

# Prints a line that makes the unit wait for a data directory on another disk.
data_mount() {
  directory=$(data_directory)
  directory=$(readlink -f "$directory" || printf '%s' "$directory")
  [ "$directory" = /var/lib/skerry ] || printf '\nRequiresMountsFor=%s' "$(unit_word "$directory")"
}

write_unit() {
  cat >"$work/unit" <<TEXT
# $mark, which replaces it when it is run again. Changes belong into \`systemctl edit $name\`.
[Unit]
Description=Skerry: a Kubernetes for the edge ($role)
Wants=network-online.target
After=network-online.target$(data_mount)

[Service]
# An agent is ready once it has registered or found its server unreachable, and a server once its API answers.
Type=${INSTALL_SKERRY_TYPE:-notify}
EnvironmentFile=-/etc/skerry/$name.env
ExecStart=$executable $role$unit_args
# Pods are no part of the service: stopping, restarting and upgrading it leaves them running.
KillMode=process
Delegate=yes
Restart=always
RestartSec=5s
# The first start may have many images to import.
TimeoutStartSec=0
TimeoutStopSec=60s
# No sandbox here (ProtectSystem=, SystemCallFilter=, CapabilityBoundingSet= and the like): pods would inherit it. Skerry gives up
# by itself what it does not need; a server without a node keeps hardly anything.
LimitNOFILE=1048576
LimitNPROC=infinity
TasksMax=infinity

[Install]
WantedBy=multi-user.target
TEXT
  put_if_new "$work/unit" "$systemd_dir/$name.service" 644
}

write_openrc() {
  cat >"$work/unit" <<TEXT
#!/sbin/openrc-run
# $mark, which replaces it when it is run again.

description="Skerry: a Kubernetes for the edge ($role)"
supervisor=supervise-daemon
command="$executable"
command_args="$(double_quoted "$role$shell_args")"
environment_file="/etc/skerry/$name.env"
pidfile="/run/$name.pid"
output_log="/var/log/$name.log"
error_log="/var/log/$name.log"
# Pods are no part of the service: stopping, restarting and upgrading it leaves them running.
retry="TERM/60/KILL/5"
respawn_delay=5
respawn_max=0
rc_ulimit="-n 1048576 -u unlimited"

depend() {
	after network-online
	use dns logger firewall
	want cgroups
}

set -a
[ ! -r "\$environment_file" ] || . "\$environment_file"
set +a
TEXT
  put_if_new "$work/unit" "/etc/init.d/$name" 755
  if [ -d /etc/logrotate.d ]; then
    cat >"$work/logrotate" <<TEXT
# $mark.
/var/log/$name.log {
	size 10M
	rotate 3
	missingok
	notifempty
	copytruncate
}
TEXT
    before=$changed
    put_if_new "$work/logrotate" "/etc/logrotate.d/$name" 644
    changed=$before
  fi
}

write_service() {
  [ "$manager" != none ] || return 0
  if [ "$keep" = true ]; then
    update_proxies
    [ "$packaged" != true ] || update_executable
    return
  fi
  write_environment
  case $manager,$role in
    systemd,witness) write_witness_unit ;;
    systemd,*) write_unit ;;
    openrc,*) write_openrc ;;
  esac
}

# ---- running it ------------------------------------------------------------------------------------------------------

enable_service() {
  case $manager in
    systemd)
      ! [ -d /run/systemd/system ] || as_root systemctl daemon-reload || die "systemctl daemon-reload failed"
      as_root systemctl enable -q "$name.service" || die "could not enable the service $name"
      ;;
    openrc)
      as_root rc-update -q add "$name" default || die "could not enable the service $name"
      ;;
  esac
}

is_running() {
  case $manager in
    systemd) as_root systemctl -q is-active "$name.service" ;;
    openrc) as_root rc-service -q "$name" status >/dev/null 2>&1 ;;
  esac
}

# So that only what the service says from now on is shown: where its log ends.
mark_log() {
  case $manager in
    systemd) log_end=$(as_root journalctl -n 0 --show-cursor --no-pager 2>/dev/null | sed -n 's/^-- cursor: //p') ;;
    *) log_end=$(as_root stat -c %s "/var/log/$name.log" 2>/dev/null || echo 0) ;;
  esac
}

start_service() {
  mark_log
  case $manager in
    # Stopped first: who waits must not take the old process for the new one. How it starts, the waiting tells.
    systemd)
      as_root systemctl stop "$name.service" || return 1
      # Resets NRestarts, which has_failed reads. It fails for a unit that is not loaded, which has no count.
      as_root systemctl reset-failed "$name.service" 2>/dev/null || true
      mark_log
      as_root systemctl start --no-block "$name.service"
      ;;
    openrc)
      # A failing service is respawned and logs until it is stopped. If this fails, the restart reports why.
      as_root rc-service --ifstarted --nodeps "$name" stop >/dev/null 2>&1 || true
      mark_log
      as_root rc-service "$name" restart >"$work/start.log" 2>&1 || { cat "$work/start.log" >&2; return 1; }
      ;;
  esac
}

log_advice() {
  case $manager in
    systemd) printf '%s' "journalctl -u $name" ;;
    *) printf '%s' "/var/log/$name.log" ;;
  esac
}
# Shows what the service said about settings that it ignores.
show_warnings() {
  case $manager in
    systemd) as_root journalctl "_SYSTEMD_UNIT=$name.service" ${log_end:+"--after-cursor=$log_end"} --no-pager -q -o cat ;;
    *) as_root tail -c "+$((${log_end:-0} + 1))" "/var/log/$name.log" ;;
  esac 2>/dev/null | grep '^skerry [a-z]*: warning: ' | sort -u >&2
}
show_log() {
  printf '%s\n' "---- the end of its log:" >&2
  case $manager in
    systemd) # its own words, not systemd's between them; those only if it has not come to say any
      words=$(as_root journalctl "_SYSTEMD_UNIT=$name.service" ${log_end:+"--after-cursor=$log_end"} -n 15 --no-pager -q -o cat 2>/dev/null) || true
      [ -n "$words" ] || words=$(as_root journalctl -u "$name" ${log_end:+"--after-cursor=$log_end"} -n 15 --no-pager -o cat 2>/dev/null) || true
      printf '%s\n' "$words" >&2
      ;;
    *) as_root tail -c "+$((${log_end:-0} + 1))" "/var/log/$name.log" 2>/dev/null | tail -n 15 >&2 || true ;;
  esac
  printf '%s\n' "----" >&2
}

# Has its manager seen it end since it was started?
has_failed() {
  case $manager in
    systemd)
      case $(as_root systemctl show -p SubState -p NRestarts "$name.service") in
        *SubState=auto-restart* | *SubState=failed* | *NRestarts=[1-9]*) true ;;
        *) false ;;
      esac
      ;;
    *) case $(as_root cat "/run/openrc/options/$name/start_count" 2>/dev/null) in [1-9]*) true ;; *) false ;; esac ;;
  esac
}

# Seconds since boot. The wall clock of a board without a battery jumps while this script waits.
uptime_seconds() { cut -d. -f1 /proc/uptime; }

# Runs CHECK until it succeeds, for at most SECONDS. CHECK takes about a second and writes its finding to $work/ready.
# It returns 1 for "not yet", 3 while there is no process, and anything else to give up.
wait_for() { # SECONDS CHECK...
  began=$(uptime_seconds) limit=$1 reported=0
  shift
  while :; do
    status=0
    "$@" >"$work/ready" 2>&1 || status=$?
    finding=$(sed 's/^skerry ready: //' "$work/ready" | head -n 3)
    waited=$(($(uptime_seconds) - began))
    # The hub has the machine in its queue, where it may wait for days.
    case $finding in "this machine has the fingerprint "*) is_enrolling=true && return 0 ;; esac
    case $status in
      0) return 0 ;;
      1) ;;
      3) if [ "$finding" = "skerry has ended" ] || has_failed; then return 1; fi ;;
      *) return 1 ;;
    esac
    [ "$waited" -lt "$limit" ] || return 1
    [ $((waited - reported)) -ge 30 ] || continue
    say "still waiting after $waited of $limit s: $finding"
    reported=$waited
  done
}

check_ready() { as_root "$executable" ready --service "$name" --timeout 1 "$@"; }

check_witness() {
  sleep 1
  case $manager in
    systemd) is_running ;;
    *) as_root tail -c "+$((${log_end:-0} + 1))" "/var/log/$name.log" | grep -q 'listening on port' ;;
  esac && echo "the witness is listening" && return 0
  echo "the witness is not listening"
  return 3
}

fail_service() {
  show_log
  die "$1. Full log: $(log_advice)"
}

verify_service() {
  [ "$timeout" != 0 ] || return 0
  case $role in
    agent) say "waiting until this node has joined and is Ready" ;;
    *) say "waiting until it is Ready" ;;
  esac
  check=check_ready
  [ "$role" != witness ] || check=check_witness
  wait_for "$timeout" $check || fail_service "the service $name was started but: $finding"
  say "$finding"
  [ -z "${is_enrolling:-}" ] || return 0
  # An older executable, which INSTALL_SKERRY_VERSION may select, cannot check the link to a hub.
  if [ "$role" = server ] && "$executable" ready --help | grep -q -e --connected; then
    wait_for "${INSTALL_SKERRY_TIMEOUT:-60}" check_ready --connected ||
      fail_service "$finding. Check hub and hub-token, and that the hub's port is reachable from here. The service $name runs and keeps trying"
    case $finding in site*) say "$finding" ;; esac
  fi
}

say_done() {
  if [ -n "${is_enrolling:-}" ]; then
    say "done. The service continues by itself. To follow it, run \`skerry hub machines\` on the hub"
    return 0
  fi
  case $timeout,$role,$name in
    0,*) say "started, and not checked. To check it: skerry ready --service $name --timeout 60" ;;
    *,witness,*) say "done. \`skerry witness token$shell_args\` prints its token; then, on a server: skerry member add-witness ADDRESS --witness-token TOKEN" ;;
    *,hub,*) say "done. For a site's token, as root: skerry hub token create SITE" ;;
    *,server,skerry) say "done. Try, as root: skerry kubectl get nodes" ;;
    *) say "done" ;;
  esac
}

is_current() { [ "$role" = witness ] || as_root "$executable" ready --service "$name" --current >/dev/null 2>&1; }

run_service() {
  if [ "$manager" = none ] || [ "$skip_enable" = true ]; then
    say "not enabled; run: $(setting_names | sed 's/$/=... /' | tr -d '\n')$executable $role$shell_args"
    return 0
  fi
  enable_service
  if [ "$skip_start" = true ]; then
    say "not started; it starts at the next boot"
    return 0
  fi
  # What an earlier call changed and did not start (it may have been cut short) counts, too.
  if [ "$changed" != true ] && [ "${INSTALL_SKERRY_FORCE_RESTART:-}" != true ] && is_running && is_current; then
    say "nothing changed; the service $name keeps running"
    [ "$role" = witness ] || verify_service
    return 0
  fi
  say "starting the service $name"
  start_service || fail_service "the service $name could not be started"
  verify_service
  show_warnings
  say_done
}

# ---- the packages ----------------------------------------------------------------------------------------------------

is_run_from_package() {
  [ "${INSTALL_SKERRY_PACKAGE:-}" != true ] || return 0
  [ -f "$0" ] && [ "$(readlink -f "$0")" = "$package_dir/install.sh" ]
}

# Prints MANAGER:NAME for each service that runs the package's executable.
packaged_services() {
  for file in /etc/systemd/system/skerry*.service /etc/init.d/skerry*; do
    if ! is_ours "$file" || [ "$(executable_of "$file")" != "$package_executable" ]; then continue; fi
    base_name=${file##*/}
    case $file in *.service) echo "systemd:${base_name%.service}" ;; *) echo "openrc:$base_name" ;; esac
  done
}

# For postinst and %post: restarts the services that are running. Pods keep running.
package_upgraded() {
  for service in $(packaged_services); do
    manager=${service%%:*} name=${service#*:}
    case $manager in
      systemd) [ ! -d /run/systemd/system ] || systemctl try-restart --no-block "$name.service" ;;
      openrc) rc-service --ifstarted "$name" restart ;;
    esac || warn "could not restart the service $name; see $(log_advice)"
  done
}

# For prerm and %preun: stops the services and their pods, and disables them. Data and configuration stay.
package_removed() {
  for service in $(packaged_services); do
    manager=${service%%:*} name=${service#*:}
    if [ "$(role_of "$(service_file "$name")")" != witness ]; then
      "$package_executable" killall --service "$name" || warn "not every pod of the service $name was stopped"
    fi
    case $manager in
      systemd) systemctl disable -q "$name.service" && { [ ! -d /run/systemd/system ] || systemctl stop "$name.service"; } ;;
      openrc) rc-service --ifstarted "$name" stop && rc-update -q delete "$name" default ;;
    esac || warn "could not disable the service $name"
    say "the service $name is disabled and its data is kept. After installing the package again, run $package_dir/install.sh"
  done
  for file in /usr/local/bin/skerry*.sh; do
    if is_ours "$file" && ! is_edited "$file" && grep -q "^exec \"$package_executable\"" "$file"; then rm "$file"; fi
  done
  [ "$(readlink /usr/local/bin/kubectl || true)" != "$package_executable" ] || rm /usr/local/bin/kubectl
}

clean_up() {
  [ -z "${incoming:-}" ] || as_root rm -f "$incoming"
  [ -z "${work:-}" ] || rm -rf "$work"
}

# What a kept service runs: only what the messages need.
read_kept() {
  file=$(service_file "$name")
  role=$(role_of "$file") kept=$(executable_of "$file")
  # A download must not overwrite the package's executable.
  if [ "$kept" = "$package_executable" ] && [ -f "$package_dir/install.sh" ]; then packaged=true; fi
  if [ "$packaged" != true ] && [ -z "${INSTALL_SKERRY_BIN_DIR:-}" ] && [ -n "$kept" ]; then INSTALL_SKERRY_BIN_DIR=${kept%/*}; fi
}

# `skerry migrate from-k3s` takes the settings from k3s, and writes the service itself.
take_over_k3s() {
  [ -z "$(setting_names)${INSTALL_SKERRY_EXEC:-}" ] || warn "--from-k3s takes all settings from k3s, and ignores those in variables"
  as_root "${incoming:-$executable}" migrate from-k3s "$@" || exit
  [ "$skip_download" = true ] || install_images
  if is_ours "$(service_file skerry-agent)"; then name=skerry-agent; else name=skerry; fi
  write_scripts
  note_releases
  note_release_key
}

main() {
  for word; do
    case $word in -h | --help) print_help; return ;; esac
  done
  check_host
  systemd_dir=/etc/systemd/system
  case ${1:-} in
    package-upgraded) package_upgraded; return ;;
    package-removed) package_removed; return ;;
  esac
  adopt_k3s_variables
  use_compatible_variables
  packaged=false
  if is_run_from_package; then packaged=true; fi
  skip_download=${INSTALL_SKERRY_SKIP_DOWNLOAD:-} skip_enable='' skip_start=''
  [ "${INSTALL_SKERRY_SKIP_ENABLE:-}" != true ] || skip_enable=true
  [ "${INSTALL_SKERRY_SKIP_START:-}" != true ] || skip_start=true
  bin_read_only=${INSTALL_SKERRY_BIN_DIR_READ_ONLY:-} symlink=${INSTALL_SKERRY_SYMLINK:-} timeout=${INSTALL_SKERRY_TIMEOUT:-600}
  [ "$bin_read_only" != true ] || skip_download=true
  [ "$skip_download" != binary ] || skip_download=true
  case $timeout in *[!0-9]* | '') die "INSTALL_SKERRY_TIMEOUT: \"$timeout\" is not a number of seconds" ;; esac
  signature_policy=${INSTALL_SKERRY_SIGNATURE:-}
  case $signature_policy in '' | require | skip) ;; *) die "INSTALL_SKERRY_SIGNATURE: \"$signature_policy\" is neither require nor skip" ;; esac
  changed=false incoming='' log_end='' is_signed=false verified_by='' unsigned_images=false
  check_switches
  check_settings
  find_arch
  find_manager
  from_k3s=false
  if [ "${1:-}" = --from-k3s ]; then
    shift
    from_k3s=true keep=false role=server server_url=''
    [ -z "${INSTALL_SKERRY_BIN_DIR:-}" ] || die "--from-k3s installs to /usr/local/bin: unset INSTALL_SKERRY_BIN_DIR"
  else
    read_command "$@"
    find_name "$@"
  fi
  [ "$keep" != true ] || read_kept
  [ "$packaged" != true ] || skip_download=true
  if [ "$keep" != true ] && [ "$role" != witness ] && { [ "$role" = agent ] || [ -n "$server_url" ]; }; then check_join; fi
  if [ "$keep$from_k3s" = falsefalse ] && [ "$role" = server ] && [ -n "${SKERRY_TOKEN:-}" ] && [ -z "$server_url" ] && ! configured server && ! on_etcd; then
    say "this becomes a server with a cluster of its own, with SKERRY_TOKEN as its join token. To join an existing server instead, set SKERRY_URL"
  fi
  work=$(mktemp -d) || die "cannot create a temporary directory. Check TMPDIR and the free disk space"
  trap clean_up EXIT
  trap 'exit 129' HUP
  trap 'exit 130' INT
  trap 'exit 143' TERM
  find_bin_dir
  install_executable
  if [ "$from_k3s" = true ]; then
    take_over_k3s "$@"
    return
  fi
  link_kubectl
  write_scripts
  write_config
  note_releases
  note_release_key
  write_service
  run_service
}

# In braces: no part of this line is a command.
{ main "$@"; }
