#!/usr/bin/env python3
"""The ingress (IPv4) and the API (IPv6) each have a floating address, on three servers and an agent. The first server has no node."""
import socket
import time

from lib import IMAGES, SKERRY, Lan, check, done, failures, sh, temp_dir
from lib.failover import fetch, holder, holders_during, power_off, unplug

INGRESS, API = "10.98.7.200", "fd98:7::200"
API_URL = f"https://[{API}]:6443"
FLAGS = ["--ingress-address", INGRESS, "--api-address", API]
SERVICES, INGRESSES = "/api/v1/namespaces/default/services", "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
GENEROUS_SECONDS = 8  # Less than the 10 s for which peers wait after a clean stop.

lan = Lan()
sh("ip", "addr", "add", "fd98:7::2/64", "dev", "eth0", "nodad")


def new_machine():
    machine = lan.machine()
    sh("ip", "-n", machine.net_name, "addr", "add", f"fd98:7::{10 + len(lan.machines)}/64", "dev", "eth0", "nodad")
    return machine


def accepts(address, port):
    try:
        socket.create_connection((address, port), timeout=0.1).close()
        return True
    except OSError:
        return False


def measure(what, since, works):
    lan.until(what, works)
    elapsed = time.monotonic() - since
    check(elapsed < GENEROUS_SECONDS, f"  after {elapsed:.2f} s")


for flags, message in [
    (["--ingress-address", "10.98.7.200/24"], 'ingress-address: "10.98.7.200/24" is not one IP address'),
    (["--api-address", "127.0.0.2"], "api-address: 127.0.0.2 cannot be announced"),
    (["--api-address", "10.43.0.9"], "api-address: 10.43.0.9 is in service-cidr"),
    (["--ingress-address", "10.98.7.2", "--node-ip", "10.98.7.2"], "is also this machine's node-ip"),
    (["--api-address", INGRESS, "--bind-address", "10.98.7.2"], "because bind-address is 10.98.7.2"),
    (["--api-address", INGRESS, "--ingress-address", INGRESS], "it must differ from ingress-address"),
]:
    directory = temp_dir()
    ended = sh(SKERRY, "server", "--config", "/dev/null", "--disable-agent", "--data-dir", directory, "--run-dir", directory + "/run",
               "--write-kubeconfig", directory + "/kubeconfig", *flags, check=False, timeout=60)
    check(ended.returncode != 0 and message in ended.stderr, f"{' '.join(flags)} is refused: {ended.stderr.strip()}")

first = new_machine().run("server", "--cluster-init", *FLAGS)
lan.until("a server without a node holds the API address", lambda: holder(API, [first]))
servers = [first] + [new_machine().run("server", "--server", API_URL, "--token", first.token(), *FLAGS, node=True) for _ in range(2)]
agent = new_machine().run("agent", "--server", API_URL, "--token", first.join_token(), "--images-dir", IMAGES)
nodes = [*servers[1:], agent]
lan.wait_voters(first, 3)
lan.until("two servers and an agent have joined through it", lambda: all(first.is_ready(node) for node in nodes))
view = first.kubectl("--context", "api-address", "config", "view", "--minify")
check(API_URL in view, "the admin kubeconfig has a context for it")

web = {"terminationGracePeriodSeconds": 0, "containers": [{"name": "web", "image": "skerry.local/demo:1"}]}
first.must("POST", "/apis/apps/v1/namespaces/default/daemonsets", {"metadata": {"name": "web"}, "spec": {
    "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": web}}})
ports = [{"port": 80, "targetPort": 8080}]
cluster_ip = first.must("POST", SERVICES, {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": ports}})["spec"]["clusterIP"]
first.must("POST", INGRESSES, {"metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})


def addresses(path):
    return [entry["ip"] for entry in first.must("GET", path)["status"].get("loadBalancer", {}).get("ingress", [])]


lan.until("the Ingress shows only the floating address", lambda: addresses(INGRESSES + "/web") == [INGRESS])
answers = set()
lan.until("three pods answer there", lambda: answers.add(fetch(INGRESS, "/")) or len(answers - {None}) == 3)

POOLS = "/api/v1/namespaces/kube-system/configmaps"
first.must("POST", POOLS, {"metadata": {"name": "skerry-address-pools"}, "data": {"shop": f"addresses: [{INGRESS}-10.98.7.201]"}})
first.must("POST", SERVICES, {"metadata": {"name": "pooled"}, "spec": {"type": "LoadBalancer", "loadBalancerClass": "skerry.io/shop", "ports": ports}})
check(lan.until("a Service gets an address of a pool", lambda: addresses(SERVICES + "/pooled")) == ["10.98.7.201"], "which is not the ingress's")
first.must("DELETE", SERVICES + "/pooled")

restarted = holder(INGRESS, nodes)
restarted.stop()
holders = holders_during(2, INGRESS, nodes)
restarted.start(wait=False)
lan.until("the holder of the ingress address restarts", lambda: holders.add(holder(INGRESS, nodes)) or accepts(restarted.host, 10250))
holders |= holders_during(3, INGRESS, nodes)
check(holders == {restarted}, f"the address has stayed with it: {holders}")

restarted = lan.until("one server holds the API address", lambda: holder(API, servers))
began = time.monotonic()
restarted.process.terminate()
measure("it moves when that server stops", began, lambda: holder(API, servers) not in (None, restarted) and accepts(API, 6443))
restarted.stop()
restarted.start()
lan.until("the new holder's certificate is valid for it", lambda: agent.name in first.kubectl("--context", "api-address", "get", "nodes"))

# Heartbeats are not IP packets, so they still arrive. IPv6 is blocked too, or the servers would find each other there.
isolated = holder(API, servers)
others = ", ".join(server.host for server in servers if server is not isolated)
sh(*isolated.inside, "nft", f"add table inet isolate; add chain inet isolate in {{ type filter hook input priority 0; }};"
                            f"add rule inet isolate in ip saddr {{ {others} }} drop; add rule inet isolate in meta nfproto ipv6 meta l4proto tcp drop")
lan.until("a server that loses its quorum loses the API address", lambda: holder(API, servers) not in (None, isolated))
sh(*isolated.inside, "nft", "delete table inet isolate")
isolated.wait_ready()

dead = holder(INGRESS, nodes)
nodes.remove(dead)
unplug(dead)
measure("the ingress address moves when its machine dies", time.monotonic(), lambda: accepts(INGRESS, 80))
power_off(dead)


def count_backends(node):
    return sh(*node.inside, "nft", "list", "ruleset").stdout.count(f" {cluster_ip} . tcp . 80 : ")


measure("the cluster IP no longer leads to the dead node's pod", time.monotonic(), lambda: all(count_backends(node) == 2 for node in nodes))

servers = [server for server in servers if server is not dead]
while len(servers) > 1:
    dead = lan.until("one server holds the API address", lambda: holder(API, servers))
    servers.remove(dead)
    unplug(dead)
    measure(f"it moves when that machine dies and {len(servers)} of 3 servers remain", time.monotonic(), lambda: accepts(API, 6443))
    power_off(dead)
if failures:
    print(lan.explain())
done()
