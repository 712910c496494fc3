#!/bin/bash
# Runs a Kubernetes end-to-end test program against a fresh Skerry in a network namespace, and writes a summary.
#
#   test/conformance.sh E2E_TEST [FOCUS] [SKIP]       as root
#
# E2E_TEST   the e2e.test program of Kubernetes 1.36
# FOCUS      regular expression of test names, default \[Conformance\]
# SKIP       regular expression of tests to leave out
# Environment:
#   SKERRY     the executable (build/release/skerry)
#   IMAGES     a folder with archives of the images the tests use, imported at start (docker or OCI archives)
#   KUBECTL    for tests that run it: a kubectl of the suite's release (beside E2E_TEST, else build/test-tools/bin/kubectl-1.36)
#   GINKGO     the ginkgo program that belongs to the suite; with it tests run in parallel
#   NODES      how many at once (3); those marked [Serial] come after the others, one by one
#   REPORT     where results go (build/conformance): summary.txt, passed.txt, failed.txt, skerry.log, e2e.log, junit files
#   API_CONTENT_TYPE  the encoding that the tests use (by default their own choice, which is mostly protobuf)
#   SECOND_NODE       1: an agent joins, for the tests that need two nodes
#   ADDRESS_POOL      1: LoadBalancer Services get addresses from a pool
#   DUAL_STACK        1: the cluster has IPv4 and IPv6
#   SERVER_FLAGS      more flags for the server
#   TIMEOUT    of the whole run, as a Go duration (3h)
# Exit status: 0 if every test that ran passed.
# Read as a whole before it runs: a run takes long, and the file may change meanwhile.
main() {
set -u
here=$(cd "$(dirname "$0")/.." && pwd)
die() { echo "conformance: $*" >&2; exit 2; }
[ $# -ge 1 ] || { sed -n '2,21s/^# \{0,1\}//p' "$0"; exit 2; }
[ "$(id -u)" = 0 ] || die "must be run as root"
e2e=$(realpath -e "$1") || die "no such program: $1"
focus=${2:-'\[Conformance\]'}
skip=${3:-}
skerry=$(realpath -e "${SKERRY:-$here/build/release/skerry}") || die "no executable; run make first"
kubectl=${KUBECTL:-$(dirname "$e2e")/kubectl}
[ -x "$kubectl" ] || kubectl=$here/build/test-tools/bin/kubectl-1.36
[ -x "$kubectl" ] || die "no kubectl; run make test-tools or set KUBECTL"
report=$(realpath -m "${REPORT:-$here/build/conformance}")
nodes=1
[ -z "${GINKGO:-}" ] || nodes=${NODES:-3}

rm -rf "$report"
mkdir -p "$report"
work=$(mktemp -d /tmp/skerry-conformance-XXXXXX)
# Short, because the paths of the drivers' sockets in it may have only 107 bytes.
kubelet_dir=$(mktemp -d /tmp/skc-XXXXXX)
id=$((BASHPID % 46656))
instance=c$(printf '%03x' $((id % 4096)))
node=skc-$id-node lan=skc-$id-lan
own=(--data-dir "$work/data" --run-dir "$work/run" --instance "$instance")
agents_own=(--data-dir "$work/data2" --run-dir "$work/run2" --instance "${instance/c/d}")
server_pid='' agent_pid='' runner_pid=''

take_down() { # PID OWN_FLAGS...
  [ -n "$1" ] || return 0
  kill "$1" 2>/dev/null
  for _ in $(seq 150); do kill -0 "$1" 2>/dev/null || break; sleep 0.1; done
  kill -KILL "$1" 2>/dev/null
  wait "$1" 2>/dev/null
  "$skerry" killall "${@:2}" >>"$report/killall.log" 2>&1 || echo "conformance: killall failed, see $report/killall.log" >&2
}
finish() {
  trap '' INT TERM
  [ -z "$runner_pid" ] || { kill -TERM -- "-$runner_pid" 2>/dev/null; sleep 1; kill -KILL -- "-$runner_pid" 2>/dev/null; }
  take_down "$agent_pid" "${agents_own[@]}"
  take_down "$server_pid" "${own[@]}"
  ip netns del "$node" 2>/dev/null
  ip netns del "$lan" 2>/dev/null
  rm -rf --one-file-system "$work" "$kubelet_dir"
}
trap finish EXIT
trap 'exit 130' INT TERM

# Two hosts' worth of network, so that the node has an address and a default route like any other.
ip netns add "$lan" && ip netns add "$node" || die "cannot make network namespaces"
ip -n "$lan" link set lo up
ip -n "$node" link set lo up
ip -n "$lan" link add eth0 type veth peer name eth0 netns "$node"
ip -n "$lan" addr add 10.98.0.1/24 dev eth0
ip -n "$lan" link set eth0 up
ip -n "$node" addr add 10.98.0.2/24 dev eth0
ip -n "$node" link set eth0 up
ip -n "$node" route add default via 10.98.0.1
server_ip=10.98.0.2 agent_ip=10.98.0.1 ranges=()
if [ "${DUAL_STACK:-0}" = 1 ]; then
  ip -n "$lan" addr add fd98::1/64 dev eth0 nodad && ip -n "$node" addr add fd98::2/64 dev eth0 nodad &&
    ip -n "$node" -6 route add default via fd98::1 || die "cannot set up IPv6"
  server_ip+=,fd98::2 agent_ip+=,fd98::1
  ranges=(--cluster-cidr "10.42.0.0/16,fd42::/56" --service-cidr "10.43.0.0/16,fd43::/112")
fi
in_node() { nsenter --net="/run/netns/$node" "$@"; }
# The tests expect a node's host name to be its node name.
# shellcheck disable=SC2016
with_hostname=(unshare --uts sh -c 'hostname "$0" && exec "$@"')
# The tests' drivers use one kubelet directory on all nodes, so the agent mounts its own at that path.
# shellcheck disable=SC2016
with_own_kubelet_dir=(unshare --mount --propagation slave
  sh -c 'mkdir "$0" && mount --bind "$0" "$1" && mount --make-rshared / && shift && exec "$@"' "$work/kubelet2" "$kubelet_dir")

echo "nameserver 10.98.0.1" >"$work/resolv.conf"
echo 'runtime-handler: ["test-handler="]' >"$work/config.yaml" # the handler of the suite's RuntimeClasses
mkdir -p "$work/home"
images=()
if [ -n "${IMAGES:-}" ]; then images=(--images-dir "$(realpath -e "$IMAGES")") || die "no such folder: $IMAGES"; fi
# shellcheck disable=SC2086
nsenter --net="/run/netns/$node" "${with_hostname[@]}" node-1 \
  "$skerry" server "${own[@]}" --config "$work/config.yaml" --node-name node-1 --node-ip "$server_ip" \
  --resolv-conf "$work/resolv.conf" --log-dir "$work/log" "${ranges[@]}" \
  --kubelet-dir "$kubelet_dir" --write-kubeconfig "$work/kubeconfig" "${images[@]}" ${SERVER_FLAGS:-} >"$report/skerry.log" 2>&1 </dev/null &
server_pid=$!

k() { HOME=$work/home in_node "$kubectl" --kubeconfig "$work/kubeconfig" "$@"; }
started=$SECONDS
await_node() { # NAME PID LOG
  until [ "$(k get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}' 2>/dev/null)" = True ] &&
    k get serviceaccount default >/dev/null 2>&1; do
    kill -0 "$2" 2>/dev/null || { tail -20 "$3" >&2; die "skerry has ended"; }
    [ $((SECONDS - started)) -lt 180 ] || { tail -20 "$3" >&2; die "$1 did not get ready"; }
    sleep 0.2
  done
}
await_node node-1 "$server_pid" "$report/skerry.log"
machines=1
if [ "${SECOND_NODE:-0}" = 1 ]; then
  machines=2
  nsenter --net="/run/netns/$lan" "${with_hostname[@]}" node-2 "${with_own_kubelet_dir[@]}" \
    "$skerry" agent "${agents_own[@]}" --config "$work/config.yaml" --node-name node-2 --node-ip "$agent_ip" \
    --server https://10.98.0.2:6443 --token-file "$work/data/server/node-token" --resolv-conf "$work/resolv.conf" --log-dir "$work/log2" \
    --kubelet-dir "$kubelet_dir" "${images[@]}" >"$report/agent.log" 2>&1 </dev/null &
  agent_pid=$!
  await_node node-2 "$agent_pid" "$report/agent.log"
fi
# For the LoadBalancer tests, which expect an address for each Service.
if [ "${ADDRESS_POOL:-0}" = 1 ]; then
  k -n kube-system create configmap skerry-address-pools '--from-literal=default=addresses: [10.98.0.100-10.98.0.199]' >/dev/null ||
    die "cannot create the address pool"
fi
echo "cluster ready after $((SECONDS - started)) s; results in $report"

flags=(--kubeconfig="$work/kubeconfig" --provider=skeleton --kubectl-path="$kubectl" --num-nodes=$machines
  --allowed-not-ready-nodes=100 --node-schedulable-timeout=2m --system-pods-startup-timeout=2m
  --disable-log-dump --dump-logs-on-failure=false --kubelet-root-dir="$kubelet_dir" --report-dir="$report")
content=${API_CONTENT_TYPE:-}
[ -z "$content" ] || flags+=(--kube-api-content-type="$content")

chosen=(no-color silence-skips "focus=$focus" "timeout=${TIMEOUT:-3h}")
[ -z "$skip" ] || chosen+=("skip=$skip")
command=("$e2e" "${chosen[@]/#/--ginkgo.}")
[ "$nodes" = 1 ] || command=("$GINKGO" "--procs=$nodes" "${chosen[@]/#/--}" "$e2e" --)
HOME=$work/home KUBE_TEST_REPO_LIST='' setsid nsenter --net="/run/netns/$node" "${command[@]}" "${flags[@]}" >"$report/e2e.log" 2>&1 </dev/null &
runner_pid=$!
wait "$runner_pid"
runner_pid=''
k get --raw /metrics >"$report/metrics.txt" 2>/dev/null
took=$((SECONDS - started))

python3 - "$report" "$took" <<'P'
import glob, re, sys, xml.etree.ElementTree as ET
report, took = sys.argv[1], int(sys.argv[2])
passed, failed = set(), {}
for path in glob.glob(report + "/junit*.xml"):
    try:
        cases = ET.parse(path).iter("testcase")
    except ET.ParseError as e:
        print(f"unreadable {path}: {e}", file=sys.stderr)
        continue
    for case in cases:
        name = case.get("name")
        if not name.startswith("[It] ") and case.find("failure") is None:  # the suite's own set-up
            continue
        name = name.removeprefix("[It] ")
        if case.find("skipped") is not None:
            continue
        why = next((one for one in case if one.tag in ("failure", "error")), None)
        if why is None:
            passed.add(name)
        else:
            failed[name] = " ".join((why.text or why.get("message") or "").split())[:300]
passed -= set(failed)
groups = {}
for name in list(passed) + list(failed):
    group = re.sub(r"^(\[[^\]]*\] )*", "", name)
    group = " ".join(group.split()[:2])
    entry = groups.setdefault(group, [0, 0])
    entry[name in failed] += 1
with open(report + "/passed.txt", "w") as f:
    f.writelines(n + "\n" for n in sorted(passed))
with open(report + "/failed.txt", "w") as f:
    f.writelines(f"{n}\n    {failed[n]}\n" for n in sorted(failed))
with open(report + "/summary.txt", "w") as f:
    f.write(f"{len(passed)} passed, {len(failed)} failed, of {len(passed) + len(failed)} that ran, in {took // 60} min {took % 60} s\n\n")
    f.writelines(f"{g:<44} {p:>4} passed {x:>4} failed\n" for g, (p, x) in sorted(groups.items()))
    f.write("\nfailed:\n" if failed else "")
    f.writelines(f"  {n}\n" for n in sorted(failed))
print(open(report + "/summary.txt").read())
sys.exit(0 if passed and not failed else 1)
P
exit
}
main "$@"
