# shellcheck shell=sh
# Runs the container image under Podman. The guest of cgroup2_vm.sh sources this file, and defines the checks.
mkdir -p /etc/containers /etc/cni/net.d /var/tmp
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
printf '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\n' >/etc/containers/containers.conf
# The default network needs iptables, which the guest lacks.
cat >/etc/cni/net.d/podman.conflist <<'END'
{"cniVersion": "0.4.0", "name": "podman", "plugins": [{"type": "bridge", "bridge": "podman0", "isGateway": true,
  "ipam": {"type": "host-local", "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[{"subnet": "10.88.0.0/16"}]]}}]}
END

in_pod() { podman exec skerry kubectl exec ledger-0 -- sh -c "$1"; }
expect_cluster() { # LEDGER
  until_is "the PersistentVolume holds: $1" "$1" in_pod 'xargs </data/ledger'
  until_is "a pod reaches a Service by its name" ok in_pod 'timeout 20 wget -qO- http://web/healthz'
  check "the pod has its memory limit" 67108864 "$(in_pod 'cat /sys/fs/cgroup/memory.max')"
}

podman load -q -i /images/skerry.tar || fail "podman load"
podman run -d --name skerry --hostname skerry --privileged --cgroupns=private --stop-timeout 60 -v skerry:/var/lib/skerry \
  localhost/skerry:test || fail "podman run"
if podman exec skerry skerry ready --timeout 300; then
  contains "PID 1 has left the root cgroup" /init "$(cat "/proc/$(podman inspect -f '{{.State.Pid}}' skerry)/cgroup")"
  podman exec -i skerry skerry images import - </images/demo-1.tar || fail "import"
  podman exec -i skerry kubectl apply -f - </root/container_workload.yaml || fail "apply"
  expect_cluster start
  podman restart skerry || fail "podman restart"
  expect_cluster "start stop start"
else
  fail "the node is not ready"
fi
podman stop skerry
check "the container stops cleanly" 0 "$(podman inspect -f '{{.State.ExitCode}}' skerry)"
podman logs skerry >/root/skerry.log 2>&1
podman rm skerry
check "no cgroup is left" "" "$(find /sys/fs/cgroup -name 'skerry-*')"
