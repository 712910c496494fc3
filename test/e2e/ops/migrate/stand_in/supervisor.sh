# shellcheck shell=sh
# The main process of k3s.service and k3s-agent.service. It runs as children what k3s has built in, and ends when one of them ends.

# The settings are NAME, ADDRESS, POD_NETWORK, MAC, PEERS, ETCD_MEMBERS and LEADER_ELECT; see k3s_files.py. k3s_vm.py adds APISERVER_FLAGS.
# shellcheck source=/dev/null
. /opt/stand-in/settings
data=/var/lib/rancher/k3s
tls=$data/server/tls
agent=$data/agent
version=--version=v1.34.3+k3s1
# Connecting to this port of a server takes the place of an agent's request for /v1-k3s/config.
supervisor_port=6445
children=

start() {
  setpriv --pdeathsig KILL env -u NOTIFY_SOCKET "$@" &
  children="$children $!"
}

# shellcheck disable=SC2086
stop_children() {
  kill -KILL $children 2>/dev/null
  wait $children 2>/dev/null
}

pause() { # SECONDS
  for child in $children; do
    kill -0 "$child" 2>/dev/null || { echo "Process $child has ended." >&2; exit 1; }
  done
  setpriv --pdeathsig KILL sleep "$1" &
  wait $!
}

wait_for() { until "$@" >/dev/null 2>&1; do pause 0.3; done; }

# shellcheck disable=SC2317 # wait_for calls it.
accepts() { perl -MIO::Socket::INET -e 'exit !IO::Socket::INET->new(PeerAddr => shift, Timeout => 1)' "$1"; }

as_node() { curl -s -m 5 --cacert $agent/server-ca.crt --cert $agent/client-kubelet.crt --key $agent/client-kubelet.key "$@"; }

start_datastore() {
  if [ -z "$ETCD_MEMBERS" ]; then
    datastore=http://127.0.0.1:2399
    start /opt/stand-in/tools/etcd --logger zap --log-level error --data-dir $data/server/db/stand-in \
      --listen-client-urls $datastore --advertise-client-urls $datastore --listen-peer-urls http://127.0.0.1:2400
    return
  fi
  datastore=https://127.0.0.1:2379
  start /opt/stand-in/tools/etcd --logger zap --log-level error --data-dir $data/server/db/etcd --name "$NAME" \
    --initial-cluster "$ETCD_MEMBERS" --heartbeat-interval 500 --election-timeout 5000 \
    --listen-client-urls "$datastore,https://$ADDRESS:2379" --advertise-client-urls "https://$ADDRESS:2379" \
    --listen-peer-urls "https://$ADDRESS:2380" --initial-advertise-peer-urls "https://$ADDRESS:2380" \
    --client-cert-auth --trusted-ca-file $tls/etcd/server-ca.crt \
    --cert-file $tls/etcd/server-client.crt --key-file $tls/etcd/server-client.key \
    --peer-client-cert-auth --peer-trusted-ca-file $tls/etcd/peer-ca.crt \
    --peer-cert-file $tls/etcd/peer-server-client.crt --peer-key-file $tls/etcd/peer-server-client.key
}

start_control_plane() {
  issuer=https://kubernetes.default.svc.cluster.local
  start_datastore
  wait_for accepts "${datastore#*//}"
  set --
  [ -z "$ETCD_MEMBERS" ] || set -- --etcd-cafile $tls/etcd/server-ca.crt --etcd-certfile $tls/etcd/client.crt --etcd-keyfile $tls/etcd/client.key
  # shellcheck disable=SC2086
  start /opt/stand-in/kubernetes/kube-apiserver $version ${APISERVER_FLAGS:-} "$@" --etcd-servers $datastore --secure-port 6443 --advertise-address "$ADDRESS" \
    --tls-cert-file $tls/serving-kube-apiserver.crt --tls-private-key-file $tls/serving-kube-apiserver.key \
    --client-ca-file $tls/client-ca.crt --anonymous-auth=false --authorization-mode Node,RBAC --enable-bootstrap-token-auth \
    --enable-admission-plugins NodeRestriction --allow-privileged --profiling=false --service-cluster-ip-range 10.43.0.0/16 \
    --service-account-key-file $tls/service.key --service-account-signing-key-file $tls/service.current.key \
    --service-account-issuer $issuer --api-audiences $issuer,k3s \
    --kubelet-certificate-authority $tls/server-ca.crt --kubelet-preferred-address-types InternalIP,ExternalIP,Hostname \
    --kubelet-client-certificate $tls/client-kube-apiserver.crt --kubelet-client-key $tls/client-kube-apiserver.key \
    --requestheader-client-ca-file $tls/request-header-ca.crt --requestheader-allowed-names system:auth-proxy \
    --requestheader-username-headers X-Remote-User --requestheader-group-headers X-Remote-Group \
    --requestheader-extra-headers-prefix X-Remote-Extra- \
    --proxy-client-cert-file $tls/client-auth-proxy.crt --proxy-client-key-file $tls/client-auth-proxy.key \
    --audit-policy-file /opt/stand-in/scripts/audit-policy.yaml --audit-log-path /opt/stand-in/audit.log
  wait_for as_node -f https://127.0.0.1:6443/readyz
  start /opt/stand-in/kubernetes/kube-controller-manager --kubeconfig $data/server/cred/controller.kubeconfig --secure-port 0 \
    --leader-elect="$LEADER_ELECT" --use-service-account-credentials --kube-api-qps 200 --kube-api-burst 200 \
    --service-account-private-key-file $tls/service.current.key --root-ca-file $tls/server-ca.crt \
    --cluster-signing-cert-file $tls/client-ca.nochain.crt --cluster-signing-key-file $tls/client-ca.key \
    --allocate-node-cidrs --cluster-cidr 10.42.0.0/16 --service-cluster-ip-range 10.43.0.0/16 --controllers '*,tokencleaner'
  start /opt/stand-in/kubernetes/kube-scheduler --kubeconfig $data/server/cred/scheduler.kubeconfig --secure-port 0 --leader-elect="$LEADER_ELECT"
  start SYSTEMD_LOG_LEVEL=err systemd-socket-activate --listen "$ADDRESS:$supervisor_port" --accept true
}

# As in k3s, an agent starts nothing until its server responds, and reaches the API through a local port.
connect_to_server() {
  server=${K3S_URL#https://}
  start systemd-socket-activate --listen 127.0.0.1:6444 /lib/systemd/systemd-socket-proxyd "$server"
  wait_for accepts "${server%:*}:$supervisor_port"
}

start_containerd() {
  start containerd -c $agent/etc/containerd/config.toml -a /run/k3s/containerd/containerd.sock --state /run/k3s/containerd \
    --root $agent/containerd >>$agent/containerd/containerd.log 2>&1
  wait_for k3s ctr version
  for archive in "$agent"/images/*.tar; do [ ! -e "$archive" ] || k3s ctr images import "$archive"; done
}

# Each peer is ADDRESS,POD_NETWORK,MAC.
set_up_flannel() {
  sysctl -q -e net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
  if [ ! -e /sys/class/net/flannel.1 ]; then
    ip link add flannel.1 address "$MAC" mtu 1450 type vxlan id 1 local "$ADDRESS" dev eth0 dstport 8472 nolearning || exit 1
  fi
  ip address replace "$POD_NETWORK/32" dev flannel.1
  ip link set flannel.1 up
  for peer in $PEERS; do
    mac=${peer##*,} network=${peer#*,}
    network=${network%,*}
    ip neighbour replace "$network" lladdr "$mac" dev flannel.1 nud permanent
    /usr/sbin/bridge fdb replace "$mac" dev flannel.1 dst "${peer%%,*}" self permanent
    ip route replace "$network/24" via "$network" dev flannel.1 onlink
  done
  if iptables -t nat -N FLANNEL-POSTRTG 2>/dev/null; then
    iptables -t nat -A FLANNEL-POSTRTG -s 10.42.0.0/16 ! -d 10.42.0.0/16 -j MASQUERADE
    iptables -t nat -A POSTROUTING -j FLANNEL-POSTRTG
    iptables -N FLANNEL-FWD
    iptables -A FLANNEL-FWD -s 10.42.0.0/16 -j ACCEPT
    iptables -A FLANNEL-FWD -d 10.42.0.0/16 -j ACCEPT
    iptables -A FORWARD -j FLANNEL-FWD
  fi
  mkdir -p /run/flannel
  printf 'FLANNEL_NETWORK=10.42.0.0/16\nFLANNEL_SUBNET=%s.1/24\nFLANNEL_MTU=1450\nFLANNEL_IPMASQ=true\n' "${POD_NETWORK%.0}" >/run/flannel/subnet.env
}

start_node() { # API_PORT
  # The Node is created here, so that its pod range is the one that the other machines route to. It usually exists already.
  wait_for as_node -H 'Content-Type: application/json' --data @/opt/stand-in/node.json "https://127.0.0.1:$1/api/v1/nodes"
  start /opt/stand-in/kubernetes/kubelet $version --config $agent/etc/kubelet.conf.d/00-k3s-defaults.conf \
    --kubeconfig $agent/kubelet.kubeconfig --hostname-override "$NAME" --node-ip "$ADDRESS"
  start /opt/stand-in/kubernetes/kube-proxy --kubeconfig $agent/kubeproxy.kubeconfig --hostname-override "$NAME" --proxy-mode iptables \
    --cluster-cidr 10.42.0.0/16 --healthz-bind-address 127.0.0.1 --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0s --conntrack-tcp-timeout-close-wait 0s
}

supervise() { # server|agent
  bin=$(readlink -f $data/data/current)/bin
  export PATH="$bin:$PATH:$bin/aux"
  trap stop_children EXIT
  trap 'exit 0' TERM INT
  if [ "$1" = server ]; then
    start_control_plane
    api_port=6443
  else
    connect_to_server
    api_port=6444
  fi
  start_containerd
  set_up_flannel
  start_node $api_port
  systemd-notify --ready
  while :; do pause 1; done
}
