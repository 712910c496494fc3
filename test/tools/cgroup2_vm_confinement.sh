# Sourced inside cgroup2_vm.sh: swap, and AppArmor or SELinux, whichever the kernel was started with.
# shellcheck shell=sh

create() { # NAME SECURITY_CONTEXT
  kubectl create -f - >/dev/null <<YAML || fail "create $1"
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  volumes: [{name: own, emptyDir: {}}, {name: host, hostPath: {path: /tmp}}]
  containers:
  - name: c
    image: skerry.local/demo:1
    command: [sleep, "100000"]
    volumeMounts: [{name: own, mountPath: /own}, {name: host, mountPath: /host}]
    resources: {requests: {memory: 200Mi}, limits: {memory: 300Mi}}
    securityContext: {$2}
YAML
}
run() { create "$@"; kubectl wait --for=condition=Ready --timeout=30s "pod/$1" || fail "$(pod "$1" .status.containerStatuses)"; }
inside() { kubectl exec "$1" -- sh -c "$2" 2>&1 | tr -d '\0'; }
waits_with() { pod "$1" .status.containerStatuses | grep -o "$2"; }

apparmor() {
  check "a new cluster gives a container the default profile" "skerry-default (enforce)" "$(inside plain 'cat /proc/1/attr/current')"
  kubectl annotate node v2 skerry.io/apparmor-default- >/dev/null
  may_mount='capabilities: {add: [SYS_ADMIN]}'
  run free "$may_mount, appArmorProfile: {type: Unconfined}"
  check "without a profile a container mounts" mounted "$(inside free 'mount -t tmpfs x /own && echo mounted')"
  run earlier ""
  check "a node without the annotation gives none" unconfined "$(inside earlier 'cat /proc/1/attr/current')"
  kubectl delete pod earlier --force >/dev/null 2>&1
  run usual "$may_mount, appArmorProfile: {type: RuntimeDefault}"
  check "the default profile" "skerry-default (enforce)" "$(inside usual 'cat /proc/1/attr/current')"
  contains "under it not even exec mounts" "denied" "$(inside usual 'mount -t tmpfs x /own')"
  echo 'profile shop flags=(attach_disconnected) { file, deny /own/** w, }' | apparmor_parser -K 2>/dev/null
  run shop "allowPrivilegeEscalation: false, appArmorProfile: {type: Localhost, localhostProfile: shop}"
  contains "a profile of the machine" "denied" "$(inside shop 'touch /own/x')"
  create unknown "appArmorProfile: {type: Localhost, localhostProfile: none}"
  until_is "a profile that is not loaded" "profile not found" waits_with unknown "profile not found"
}

selinux() {
  run one "seLinuxOptions: {level: 's0:c1'}"
  run two "allowPrivilegeEscalation: false, seLinuxOptions: {level: 's0:c2'}"
  check "a container's label" system_u:system_r:container_t:s0:c1 "$(inside one 'cat /proc/1/attr/current')"
  check "that of exec" system_u:system_r:container_t:s0:c2 "$(inside two 'cat /proc/self/attr/current')"
  check "it reads what it wrote" "a b" "$(inside one 'echo a >/host/note; echo b >/own/note; cat /host/note /own/note | xargs')"
  contains "one of another level does not" "denied" "$(inside two 'cat /host/note')"
  check "a container reads its namespace" default "$(inside two 'cat /var/run/secrets/*/*/namespace')"
  create unknown "seLinuxOptions: {type: none_t, level: s0}"
  until_is "a type that the policy lacks" "policy has no" waits_with unknown "policy has no"
}

module=$(sed 's/.*security=//' /proc/cmdline)
mount -t securityfs securityfs /sys/kernel/security
if [ "$module" = selinux ]; then
  mount -t selinuxfs selinuxfs /sys/fs/selinux
  dd if=/root/policy of=/sys/fs/selinux/load bs=1M 2>/dev/null && echo 1 >/sys/fs/selinux/enforce || fail "the policy"
fi
modprobe brd rd_nr=1 rd_size=500000 && mkswap /dev/ram0 >/dev/null && swapon /dev/ram0 || fail "swap"
start --swap-behavior LimitedSwap
until_is "the node is ready" True kubectl get node v2 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'
run plain ""
share=$(awk '/^MemTotal/ {m = $2} /^SwapTotal/ {print int(200 * $2 / m)}' /proc/meminfo)
check "a burstable container's share of swap" "$share" $(($(cat "$(group plain)/memory.swap.max") >> 20))
"$module"
