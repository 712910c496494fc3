#!/usr/bin/env python3
"""Default deny with explicit allows in three tenants on two nodes, connection by connection; who tries to get past; life without the server.

By nftables; tenants_ebpf_test.py runs the same by eBPF."""
from tenants import *
from lib import skip_check
from lib.kernel import runs_ebpf_policies

FAMILIES = ["--cluster-cidr", "10.42.0.0/16,fd42::/56", "--service-cidr", "10.43.0.0/16,fd43::/112"]
ENGINE = globals().get("ENGINE", "nftables")
own_mounts()
c = Tenants(*FAMILIES, "--policy-engine", ENGINE, node=True)
switch = Switch(c)
agent = Agent(c, switch, 2, "--images-dir", IMAGES, "--service-proxy", "nftables", "--policy-engine", ENGINE)
node1, node2 = Place("node-1", "/proc/self/ns/net", [IP]), Place("node-2", agent.skerry[1].split("=")[1], ["10.98.7.12"])
for tenant in ("shop", "till", "watch"):
    c.namespace(tenant, {"tenant": tenant})
LAYOUT = {"shop/web": 1, "shop/db": 2, "shop/cache": 1, "till/app": 2, "till/db": 2, "watch/probe": 1}
for key, node in LAYOUT.items():
    c.pod(*key.split("/"), "node-%d" % node)
pods = {}


def find_pods(*keys):
    for key in keys:
        pods[key] = c.place(*key.split("/"))
        pods[key].listen(80), pods[key].listen(5432), pods[key].listen(9105)


def matrix(what, allowed):
    """`allowed(from, to, port)`, for all pods, ports and families."""
    attempts = {(a, b, port, address): (pods[a], address, port) for a in LAYOUT for b in LAYOUT if a != b
                for port in (80, 5432, 9105) for address in pods[b].addresses}
    c.expect(what, attempts, {key for key in attempts if allowed(*key[:3])})
    for pod in pods.values():
        for listener in pod.listeners.values():
            drain(listener)


def tables(node):
    return [line for line in node.run("nft", "list", "tables").splitlines() if line.endswith("-policy")]


def pins(machine):
    return glob.glob(machine.dir + "/run/policy-bpf/link_*")


def engines(machine, node):
    """Those that judge there."""
    rules = sh("nsenter", "--net=" + node.path, "nft", "list", "table", "inet", "skerry%s-policy" % machine.instance, check=False).stdout
    return ["ebpf"] * bool(pins(machine)) + ["nftables"] * ("vmap" in rules)


find_pods(*LAYOUT)
check(all(len(pod.addresses) == 2 for pod in pods.values()), "pods have addresses of both families")
matrix("without a policy all talk to all", lambda *_: True)
check(not tables(node1) and not pins(c) and c.must("GET", "/apis/skerry.io/v1/networkidentities")["items"] == [], "and nothing is made for policies")

# ---- no window
web = pods["shop/web"]
c.policy("till", "first", labelled(app="early"), egress=[])
c.pod("till", "early", "node-2", first="nc -w 1 %s 80 </dev/null" % web.addresses[0])
early = c.place("till", "early")
check(early.addresses[0] not in drain(web.listen(80)), "a pod that comes right behind the cluster's first policy is isolated from its first packet")

# ---- the textbook
DNS = {"to": [{"namespaceSelector": named("kube-system"), "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}], "ports": [{"port": 53, "protocol": "UDP"}]}
for tenant in ("shop", "till", "watch"):
    c.policy(tenant, "deny", {}, ingress=[], egress=[])
matrix("default deny: nobody talks to anybody", lambda *_: False)
c.policy("shop", "web", labelled(app="web"), egress=[{"to": [{"podSelector": {}}]}, DNS],
         ingress=[{"from": [{"namespaceSelector": labelled(tenant="till"), "podSelector": labelled(app="app")}], "ports": [{"port": "http"}]}])
c.policy("shop", "stores", {"matchExpressions": [{"key": "app", "operator": "In", "values": ["db", "cache"]}]},
         ingress=[{"from": [{"podSelector": labelled(app="web")}], "ports": [{"port": 5432}, {"port": 5432, "protocol": "UDP"}]}])
c.policy("till", "app", labelled(app="app"), egress=[{"to": [{"podSelector": labelled(app="db")}]}, {"to": [{"namespaceSelector": named("shop")}], "ports": [{"port": "http"}]}])
c.policy("till", "db", labelled(app="db"), ingress=[{"from": [{"podSelector": labelled(app="app")}], "ports": [{"port": 5432}]}])
c.policy("watch", "out", {}, egress=[{"to": [{"ipBlock": {"cidr": "::/0" if ":" in a else "0.0.0.0/0", "except": [a + ("/128" if ":" in a else "/32")]}}
                                             for a in pods["shop/cache"].addresses]}])
for tenant in ("shop", "till"):
    c.policy(tenant, "metrics", {}, ingress=[{"from": [{"namespaceSelector": labelled(tenant="watch")}],
                                             "ports": [{"port": 9100, "endPort": 9110}] + [{"port": p} for p in range(9200, 9220, 2)]}])
ALLOWED = {("shop/web", "shop/db", 5432), ("shop/web", "shop/cache", 5432), ("till/app", "till/db", 5432), ("till/app", "shop/web", 80),
           *(("watch/probe", to, 9105) for to in ("shop/web", "shop/db", "till/app", "till/db"))}
textbook = lambda *connection: connection in ALLOWED
matrix("just what is allowed gets through", textbook)
check(engines(c, node1) == engines(agent, node2) == [ENGINE], "by %s alone" % ENGINE)


def policy(*argv, kubeconfig=c.kubeconfig):
    return sh(SKERRY, "policy", "--kubeconfig", kubeconfig, *argv, check=False)


said = policy("check", "till/app", "shop/web", "80")
check(said.returncode == 0 and "NetworkPolicy till/app, egress rule 2" in said.stdout and "NetworkPolicy shop/web, ingress rule 1" in said.stdout,
      "skerry policy check names the rules that allow: " + said.stdout + said.stderr)
said = policy("check", "web", "db", "80", "-n", "shop")
check(said.returncode == 1 and "isolated by NetworkPolicy shop/deny" in said.stdout, "and the policies that isolate")
check("3   +   +   +  web" in policy("matrix", "5432", "-n", "shop").stdout, "skerry policy matrix")
with open(c.dir + "/tenant", "w") as f:
    json.dump({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "shop"}}],
               "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}}],
               "users": [{"name": "u", "user": {"token": c.account_token("shop", role="view")}}]}, f)
check("you may not read them: adminnetworkpolicies" in policy("check", "web", "db", "5432", kubeconfig=f.name).stdout and
      "forbidden" in policy("check", "web", "till/db", "5432", kubeconfig=f.name).stderr, "a tenant learns no more by it than he may read")

# ---- Services, DNS, nodes
services = {key: c.must("POST", "/api/v1/namespaces/%s/services" % key.split("/")[0], {"metadata": {"name": key.split("/")[1]}, "spec": {
    "selector": {"app": key.split("/")[1]}, "ports": [{"port": 1, "targetPort": 5432}]}})["spec"]["clusterIP"] for key in ("shop/db", "till/db")}
c.expect("through Services, by eBPF and by nftables, it is the pod's port that counts; a pod reaches itself",
         {(a, b): (pods[a], address, 1) for a in LAYOUT for b, address in services.items()},
         {("shop/web", "shop/db"), ("till/app", "till/db"), ("shop/db", "shop/db"), ("till/db", "till/db")})


def resolves(pod, seconds):
    with pod.open(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0\12kubernetes\7default\3svc\7cluster\5local\0\0\1\0\1", ("10.43.0.10", 53))
        return bool(select.select([s], [], [], seconds)[0])


c.policy("till", "dns", labelled(app="app"), egress=[DNS])
c.until("the usual rule for kube-dns allows the node's DNS", lambda: resolves(web, 1) and resolves(pods["till/app"], 1))
check(not resolves(pods["shop/cache"], 0.1) and not resolves(pods["till/db"], 0.1), "default deny denies it")
from_nodes = {(node, address): (node, address, 80) for node in (node1, node2) for address in web.addresses}
c.expect("a pod's own node reaches it, another does not", from_nodes, {(node1, address) for address in web.addresses})
c.policy("shop", "door", labelled(app="web"), ingress=[{"from": [
    {"namespaceSelector": named("kube-system"), "podSelector": {"matchLabels": {"app.kubernetes.io/name": "skerry-ingress"}}}]}])
c.expect("a policy admits the ingress of all nodes", from_nodes, set(from_nodes))
node1.listen(9106)
to_node = {(key, address): (pods[key], address, 9106) for key in ("shop/web", "watch/probe") for address in (IP, web.addresses[1].rsplit(":", 1)[0] + ":1")}
c.expect("towards its node it is egress like any other", to_node, {key for key in to_node if key[0] == "watch/probe"})


def is_refused(address):
    with web.open(family(address), socket.SOCK_DGRAM) as s:
        s.connect((address, 5432))
        s.send(b"anybody?")
        return select.select([s], [], [], 1)[0] and s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNREFUSED


c.until("ICMP errors about what is allowed come back", lambda: all(map(is_refused, pods["shop/db"].addresses + pods["shop/cache"].addresses)))

# ---- who tries to get past
cache, probe = pods["shop/cache"], pods["watch/probe"]
c.policy("watch", "all", {}, egress=[{}])
c.expect("(the attacker may send anything)", {1: (probe, cache.addresses[0], 9105)}, {1})
inbox = cache.listen(5432, socket.SOCK_DGRAM)


def mac(text):
    return bytes.fromhex(text.replace(":", ""))


def checksum(data):
    return struct.pack("!H", 0xffff - int.from_bytes(data + b"\0" * (len(data) % 2), "big") % 0xffff)


def packet(source, target, body, protocol=17):
    """`body` has its checksum at 6 (UDP), at 16 (TCP) or at 2 (ICMPv6)."""
    ends = socket.inet_pton(family(source), source) + socket.inet_pton(family(target), target)
    at = {17: 6, 6: 16, 58: 2}[protocol]
    body = body[:at] + checksum(ends + struct.pack("!HH", protocol, len(body)) + body) + body[at + 2:]
    if ":" in source:
        return b"\x86\xdd" + struct.pack("!IHBB", 6 << 28, len(body), protocol, 255) + ends + body
    head = struct.pack("!BBHIBB", 0x45, 0, 20 + len(body), 0, 64, protocol)
    return b"\x08\x00" + head + checksum(head + ends) + ends + body


def datagram(source, target, text):
    return packet(source, target, struct.pack("!HHHH", 4000, 5432, 8 + len(text), 0) + text)


def send_frame(pod, source, rest, to=None):
    with pod.open(socket.AF_PACKET, socket.SOCK_RAW) as s:
        s.sendto(mac(to or cache.mac) + mac(source) + rest, ("eth0", 0))


def send(pod, address, port, text):
    with pod.open(family(address), socket.SOCK_DGRAM) as s:
        s.sendto(text, (address, port))


def link_local(pod):
    return next(a["local"] for a in json.loads(pod.run("ip", "-j", "addr", "show", "eth0"))[0]["addr_info"] if a.get("scope") == "link")


segments = [cache.open(family(target), socket.SOCK_RAW, socket.IPPROTO_TCP) for target in cache.addresses]
for target in cache.addresses:
    allowed, own = web.address_like(target), probe.address_like(target)
    send_frame(probe, probe.mac, datagram(allowed, target, b"forged address"))
    send_frame(probe, web.mac, datagram(allowed, target, b"forged address and MAC"))
    send_frame(probe, probe.mac, b"\x81\0\0\0" + datagram(own, target, b"VLAN 0"))
    send_frame(probe, probe.mac, datagram(own, "ff02::1" if ":" in own else "255.255.255.255", b"broadcast"))
    send(probe, target, 5432, b"fragments" * 500)
    send_frame(probe, probe.mac, packet(own, target, struct.pack("!HHIIBBHI", 4000, 5432, 0, 0, 0x50, 3, 0, 0) + b"SYN and FIN", 6))
    if ":" in own:
        send_frame(probe, probe.mac, packet(own, target, b"\x88\0\0\0\x20\0\0\0" + socket.inet_pton(socket.AF_INET6, allowed) + b"\2\1" + mac(probe.mac), 58))
    else:
        send_frame(probe, probe.mac, b"\x08\x06\0\1\x08\0\6\4\0\1" + mac(probe.mac) + socket.inet_aton(allowed) + bytes(6) + socket.inet_aton(target))
send_frame(probe, probe.mac, datagram(link_local(probe), link_local(cache), b"link-local"))
far = pods["shop/db"]
far_inbox = far.listen(5432, socket.SOCK_DGRAM)
tunnel = json.loads(node2.run("ip", "-j", "link", "show", "type", "vxlan"))[0]["address"]
send(probe, node2.addresses[0], 8472, b"\x08\0\0\0\0\0\1\0" + mac(tunnel) + mac(probe.mac) + datagram(web.addresses[0], far.addresses[0], b"tunnel"))
uplink = json.loads(node2.run("ip", "-j", "link", "show", "eth0"))[0]["address"]
for target in far.addresses:  # as any neighbour on the machines' link could
    with node1.open(socket.AF_PACKET, socket.SOCK_RAW) as s:
        s.sendto(mac(uplink) + mac(probe.mac) + datagram(web.address_like(target), target, b"beside the tunnel"), ("eth0", 0))
overheard = far.open(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
with cache.open(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as s:
    s.sendto(b"\x87" + bytes(23) + b"smuggled", (far.addresses[1], 0))
check(probe.mac not in "".join(cache.run("ip", "neigh", "show", a) for a in web.addresses), "no pod takes another's place by ARP or NDP")
got = set()
honest = {b"honest %d" % i for i in range(len(cache.addresses))} | {b"honest" * 900, b"far"}


def honest_ones_came():
    for i, target in enumerate(cache.addresses):
        send_frame(web, web.mac, datagram(web.address_like(target), target, b"honest %d" % i))
        send(web, target, 5432, b"honest" * 900)
    send(web, far.addresses[0], 5432, b"far")
    got.update(drain(inbox) + drain(far_inbox))
    return got >= honest


c.until("the frames and fragments of who is allowed arrive", honest_ones_came)
check(got == honest, "forged addresses, VLAN tags, broadcast, link-local, fragments and packets for the tunnel do not: %s" % [g[:30] for g in got - honest])
for s in segments:
    while select.select([s], [], [], 0)[0]:
        got.add(s.recv(65536))
    s.close()
check(not any(b"SYN and FIN" in g for g in got), "nor does a packet that belongs to no connection")
while select.select([overheard], [], [], 0)[0]:
    check(b"smuggled" not in overheard.recv(2000), "nor does what looks like a question for a neighbour")
overheard.close()

c.policy("shop", "all", labelled(app="web"), egress=[{}])
held = c.must("POST", "/api/v1/namespaces/shop/services", {"metadata": {"name": "held", "annotations": {"skerry.io/hold-connections": "60s"}},
                                                          "spec": {"selector": {"app": "cache"}, "ports": [{"port": 5432}]}})["spec"]["clusterIP"]


def relayed(pod, seconds):
    with pod.open(family(held), socket.SOCK_STREAM) as s:
        s.settimeout(1)
        s.connect_ex((held, 5432))
        select.select([cache.listen(5432)], [], [], seconds)
        return drain(cache.listen(5432))


def accept_marked(listener):
    """Skips the connections of earlier attempts, which may arrive late and have sent nothing."""
    while select.select([listener], [], [], 60)[0]:
        accepted = listener.accept()[0]
        accepted.settimeout(60)
        try:
            if accepted.recv(1) == b"k":
                return accepted
        except ConnectionError:
            pass
        accepted.close()
    raise TimeoutError("the connection has not arrived")


c.until("a Service that holds connections passes those on that are allowed", lambda: set(relayed(web, 1)) - set(web.addresses))
with probe.open(family(held), socket.SOCK_STREAM) as refused:
    refused.settimeout(60)
    check(refused.connect_ex((held, 5432)) == errno.ECONNRESET or select.select([refused], [], [], 60)[0],
          "and ends the others, though they would come from the pod's own node")
with web.open(family(held), socket.SOCK_STREAM) as kept:
    kept.connect((held, 5432))
    kept.sendall(b"k")
    with accept_marked(cache.listen(5432)):
        c.put(ADMIN, {"apiVersion": "policy.networking.k8s.io/v1alpha1", "kind": "AdminNetworkPolicy", "metadata": {"name": "held"}, "spec": {
            "priority": 1, "subject": {"namespaces": named("shop")},
            "egress": [{"action": "Deny", "to": [{"pods": {"namespaceSelector": named("shop"), "podSelector": labelled(app="cache")}}]}]}})
        check(select.select([kept], [], [], 60)[0], "a new egress rule of the client ends an open connection")
check(not relayed(web, 1), "and refuses the next one")
c.delete(ADMIN, "held")
c.delete(POLICIES % "watch", "all"), c.delete(POLICIES % "shop", "all")

# ---- what is open is cut
drain(far.listen(5432))
client = web.open(socket.AF_INET, socket.SOCK_STREAM)
client.connect((far.addresses[0], 5432))
select.select([far.listen(5432)], [], [], 60)
served = far.listen(5432).accept()[0]
client.send(b"1")
check(served.recv(1) == b"1", "a connection is open")
c.patch("/api/v1/namespaces/shop/pods", "web", metadata={"labels": {"app": "former"}})
matrix("a pod loses its label, and what it was allowed", lambda a, b, port: textbook(a, b, port) and (a == "watch/probe" or "shop/web" not in (a, b)))
client.send(b"2"), served.send(b"3")
check(select.select([client, served], [], [], 0.2)[0] == [], "its open connection carries nothing any more, in either direction")
client.close(), served.close()
c.patch("/api/v1/namespaces/shop/pods", "web", metadata={"labels": {"app": "web"}})

# ---- the administrator
KIND = {"apiVersion": "policy.networking.k8s.io/v1alpha1", "kind": "AdminNetworkPolicy"}
c.put(ADMIN, {**KIND, "metadata": {"name": "a"}, "spec": {"priority": 20, "subject": {"namespaces": labelled(tenant="till")}, "ingress": [
    {"action": "Deny", "from": [{"namespaces": {}}]}]}})
c.put(ADMIN, {**KIND, "metadata": {"name": "b"}, "spec": {"priority": 10, "subject": {"namespaces": labelled(tenant="till")}, "ingress": [
    {"action": "Allow", "from": [{"namespaces": labelled(tenant="watch")}], "ports": [{"namedPort": "http"}]},
    {"action": "Pass", "from": [{"pods": {"namespaceSelector": named("till"), "podSelector": labelled(app="app")}}]}]}})
ALLOWED -= {("watch/probe", to, 9105) for to in ("till/app", "till/db")}
ALLOWED |= {("watch/probe", to, 80) for to in ("till/app", "till/db")}
matrix("AdminNetworkPolicies allow, deny and pass, by priority", textbook)
c.patch("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "baselineadminnetworkpolicies.policy.networking.k8s.io",
        spec={"names": {"categories": ["somebody-elses"]}})
c.delete(POLICIES % "watch", "deny")
c.put(BASELINE, {**KIND, "kind": "BaselineAdminNetworkPolicy", "metadata": {"name": "default"}, "spec": {"subject": {"namespaces": {}}, "ingress": [
    {"action": "Deny", "from": [{"namespaces": {}}], "ports": [{"portRange": {"start": 1, "end": 1023}}]}]}})
c.policy("shop", "anywhere", labelled(app="cache"), egress=[{"to": [{"namespaceSelector": named("watch")}]}])
ALLOWED |= {("shop/cache", "watch/probe", port) for port in (5432, 9105)}
matrix("the baseline holds where no NetworkPolicy isolates, also under somebody else's definition", textbook)

# ---- failure
for table in tables(node2):
    node2.run("nft", "delete", *table.split())
c.until("tables that are deleted come back", lambda: len(tables(node2)) == 2)
if ENGINE == "ebpf":
    detached = pins(agent)
    for pin in detached:
        sh("bpftool", "link", "detach", "pinned", pin, check=False)  # unless it has been replaced meanwhile
    sh("umount", os.path.dirname(pins(c)[0]), "--lazy")
    c.until("and links that are detached or unpinned", lambda: len(pins(c)) == len(pins(agent)) == 6 and not set(pins(agent)) & set(detached))
c.stop(), agent.stop()
matrix("the rules hold while no skerry runs", textbook)
cut_power(agent)
check(not tables(node2) and not os.path.exists(agent.dir + "/run/policy-bpf"), "skerry killall leaves nothing of them")
for lost in [key for key, node in LAYOUT.items() if node == 2]:
    for listener in pods[lost].listeners.values():
        listener.close()
agent.start(wait=False)
find_pods("till/app", "till/db", "shop/db")
local = {(a, b, port): (pods[a], pods[b].addresses[0], port) for a in LAYOUT for b in LAYOUT if a != b and LAYOUT[a] == LAYOUT[b] == 2 for port in (80, 5432)}
check(connects(local, set()) <= ALLOWED, "a node boots without its server: its pods are isolated as they start")
c.expect("and may do what they may", local, {("till/app", "till/db", 5432)})
c.start()
matrix("the server is back", textbook)

for path in (ADMIN, BASELINE, *(POLICIES % tenant for tenant in ("shop", "till", "watch"))):
    c.must("DELETE", path)
matrix("without policies all is open again", lambda *_: True)
c.until("and nothing of them is left", lambda: not tables(node1) + tables(node2) + pins(c) + pins(agent) and not c.must("GET", "/apis/skerry.io/v1/networkidentities")["items"])

c.policy("shop", "deny", {}, ingress=[])
c.until("(a policy is enforced)", lambda: len(tables(node1) + tables(node2)) == 4)
OTHER = "ebpf" if ENGINE == "nftables" else "nftables"
if not runs_ebpf_policies():
    skip_check("the change of the policy engine needs a kernel that enforces policies with eBPF")
    OTHER = ENGINE
into_shop = lambda a, b, port: not b.startswith("shop/")
matrix("(on both nodes)", into_shop)
agent.stop()
agent.argv[agent.argv.index("--policy-engine") + 1] = "auto"
if ENGINE == "ebpf":
    sh("mount", "-t", "tmpfs", "none", "/sys/kernel/btf")  # a kernel that does not describe its types
agent.start(wait=False)
into_db, leaked = {1: (pods["till/app"], pods["shop/db"].addresses[0], 80)}, set()
c.until("left to choose, a node changes to " + OTHER, lambda: leaked.update(connects(into_db, set())) or engines(agent, node2) == [OTHER])
check(not leaked, "without a gap")
matrix("and holds the same", into_shop)
c.stop()
c.argv.append("--disable-network-policy")
c.start()
c.pod("shop", "late", "node-2")
c.place("shop", "late")
matrix("with --disable-network-policy no node enforces it, and pods start", lambda *_: True)
done()
