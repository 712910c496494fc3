#!/usr/bin/env python3
"""A server and an agent move from the stand-in for k3s to Skerry and back, and then for good."""
import json
import os
import signal
from pathlib import Path

from k3s_packaged import make
from k3s_site import Site
from shop import SKERRY, ApiWriter, Shop, busybox, migrate, phase, picky_workload, runs

from lib import check, done, poll, require

K3S = "/var/lib/rancher/k3s"
IPTABLES = K3S + "/data/current/bin/aux/iptables"
KEPT = "namespaces,nodes,secrets,services,deployments,statefulsets,pods,pvc,pv,tills"

site = Site(servers=1, agents=1, start=False)
server, agent = site.server, site.agents[0]
agent.path("/mnt").mkdir(exist_ok=True)  # Its data directory is a link, as if it had been moved to another disk.
agent.path(K3S).rename(agent.path("/mnt/k3s-data"))
agent.path(K3S).symlink_to("../../../mnt/k3s-data")
site.start()
shop = Shop(site)


def migrate_site(*flags):
    follower = agent.spawn(SKERRY, "migrate", "from-k3s", *flags)
    result = migrate(server, "from-k3s", *flags)
    print(result.stdout, result.stderr, "---- agent", sep="\n")
    print(follower.communicate(timeout=60)[0])
    check(follower.returncode == result.returncode, "both commands end alike")
    return result


def identities():
    items = site.get(KEPT, "--show-managed-fields")["items"]
    return {(item["kind"], item["metadata"]["name"]): (item["metadata"]["uid"], item.get("data"), item.get("spec", {}).get("clusterIP")) for item in items}


def k3s_files(machine):
    return machine.run("sh", "-c", "cd /etc/systemd/system; sha256sum k3s* /usr/local/bin/k3s*; ls -d k3s*", check=False).stdout


def create_user_objects():
    site.create(make("apiextensions.k8s.io/v1", "CustomResourceDefinition", "tills.example.test", spec={
        "group": "example.test", "scope": "Namespaced", "names": {"plural": "tills", "kind": "Till"},
        "versions": [{"name": name, "served": True, "storage": name == "v1beta1", "schema": {"openAPIV3Schema": {
            "type": "object", "x-kubernetes-preserve-unknown-fields": True}}} for name in ("v1", "v1beta1")]}))
    till = make("example.test/v1", "Till", "front", spec={"drawer": 1, "printer": 2})
    require("the CRD is served", lambda: site.kubectl("apply", "--server-side", "-f", "-", input=json.dumps(till)))
    site.kubectl("create", "secret", "generic", "password", "--from-literal=value=correct-horse")
    chart = Path(site.directory, "prices")
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("apiVersion: v2\nname: prices\nversion: 1.0.0\n")
    (chart / "templates/map.yaml").write_text(json.dumps(make("v1", "ConfigMap", "prices", data={"revision": "{{ .Release.Revision }}"})))
    site.helm("install", "prices", str(chart))
    server.write(K3S + "/server/manifests/own.yaml", json.dumps(make("v1", "ConfigMap", "from-file", data={"a": "b"})))
    once = {"restartPolicy": "Never", "nodeName": server.name, "volumes": [{"name": "runs", "hostPath": {"path": "/srv/runs"}}]}
    mounts = [{"name": "runs", "mountPath": "/runs"}]
    site.create(make("v1", "Pod", "done", spec={**once, "containers": [busybox("main", "echo ran >>/runs/done", volumeMounts=mounts)]}))
    require("a pod completes", lambda: site.get("pod", "done")["status"]["phase"] == "Succeeded", 120)
    script = "trap 'sleep 4; touch /runs/flushed; exit 1' TERM; echo ran >>/runs/busy; sleep 100000 & wait"
    return chart, make("v1", "Pod", "busy", spec={**once, "terminationGracePeriodSeconds": 9_999_999_999,
                                                  "containers": [busybox("main", script, volumeMounts=mounts)]})


chart, busy = create_user_objects()
server.write("/etc/rancher/k3s/registries.yaml", "mirrors: {}\n")
server.run(IPTABLES, "-A", "INPUT", "-p", "tcp", "--dport", "2323", "-j", "DROP")
files = [k3s_files(machine) for machine in site.machines]

print("what would fail is refused, and with --force k3s returns by itself")
site.create(picky_workload())
site.wait_until_ready()
refused = migrate(server, "from-k3s")
check(refused.returncode == 1 and "a-picky" in refused.stdout and "--force" in refused.stderr, "a blocker is refused: " + refused.stderr)
agent.run("mv", K3S + "/agent/server-ca.crt", "/root/")
refused = migrate(agent, "from-k3s", "--force")
check(refused.returncode == 1 and "server-ca.crt" in refused.stdout, "so is an unknown layout, even with --force: " + refused.stderr)
agent.run("mv", "/root/server-ca.crt", K3S + "/agent/")
check(not any(machine.path(path).exists() for machine in site.machines for path in ("/etc/skerry", "/var/lib/skerry")), "nothing has changed")
failed = migrate_site("--force", "--timeout", "20s")
check(failed.returncode == 1 and "Deployment default/a-picky has 0 of 1 ready pods" in failed.stderr, "the rollback names the workload")
check(not server.path("/etc/skerry/registries.yaml").exists(), "it leaves no copy of registries.yaml that could become outdated")
check("Accepted with --force" in failed.stdout and "a-picky" in failed.stdout.split("Copying")[0], "--force has named what it accepts")
check("No API change is left behind" in failed.stdout, "and finds no change by a user")
shop.check_served_by("k3s", "after the automatic rollback")
site.kubectl("delete", "deployment", "a-picky", "--cascade=foreground")

print("the migration outlasts its command")
site.create(busy)
require("a pod that may not restart runs", lambda: server.path("/srv/runs/busy").exists() and site.get("pod", "busy")["status"]["phase"] == "Running", 120)
writer = ApiWriter(site)
require("the API takes writes", lambda: writer.acknowledged)
before, writes, lines = identities(), site.admin_writes(), len(shop.journal())
session = server.spawn(SKERRY, "migrate", "from-k3s")
require("the server waits for its agent", lambda: "has not prepared agent-1" in migrate(server, "status").stdout, 120)
os.killpg(session.pid, signal.SIGHUP)
session.wait()
check(runs(server) == {"k3s"}, "k3s runs meanwhile")
moved = migrate_site()
check(moved.returncode == 0 and "Skerry has taken over" in moved.stdout, "it succeeds")
shop.check_served_by("skerry", "after the migration")
check(site.get("secrets", "-n", "kube-system", "-l", "owner=helm")["items"][-1]["metadata"]["name"] == "sh.helm.release.v1.traefik-crd.v1",
      "the release of a HelmChart is not upgraded")
rules = server.run(IPTABLES, "-S").stdout
check("--dport 2323" in rules and "KUBE-" not in rules, "the user's firewall rules stay, and those of k3s are gone: " + rules)
check(site.admin_writes() == writes, "it has sent k3s no write")
count = len(writer.acknowledged)
check(poll(lambda: len(writer.acknowledged) > count), "a service account token from k3s works")
writer.stop()
lost = set(writer.acknowledged) - {item["metadata"]["name"] for item in site.get("configmaps", "-n", "writes")["items"]}
check(not lost, f"none of {count} acknowledged writes is lost: {lost}")
after = identities()
check(all(after.get(key) == value for key, value in before.items()), f"UIDs, Secrets and cluster IPs are kept: {before.keys() ^ after.keys()}")
check(shop.journal()[lines:] == ["hook", "stop", "sidecar", "start"], f"a pod has restarted once, gracefully: {shop.journal()[lines:]}")
ran = [server.path("/srv/runs/" + name).read_text() for name in ("done", "busy")]
check(ran == ["ran\n"] * 2, f"no pod that must run once has run again: {ran}")
check(site.get("pod", "busy")["status"]["phase"] == "Failed", "the interrupted one has failed")
check(server.path("/srv/runs/flushed").exists(), "its grace period of centuries has given it time to stop")
check(site.kubectl("get", "pods,deployments,daemonsets,jobs", "-n", "kube-system", "-o", "name") == "", "k3s's own workloads are gone")
check("10.43.0.1" in site.kubectl("exec", "deploy/journal", "-c", "main", "--", "nslookup", "-type=a", "kubernetes.default.svc.cluster.local"), "DNS works")
check(poll(lambda: site.get("configmap", "from-file")), "the user's manifest is applied")
site.kubectl("apply", "--server-side", "-f", "-", input=json.dumps(make("example.test/v1", "Till", "front", spec={"drawer": 1})))
check(site.get("till", "front")["spec"] == {"drawer": 1}, "a field manager still owns its fields")
site.helm("upgrade", "prices", str(chart))
check(site.get("configmap", "prices")["data"] == {"revision": "2"}, "Helm continues its release")
status = server.run("skerry", "status", check=False)
print(status.stdout)

print("nothing destroys the way back")
for machine, script in ((server, "k3s-uninstall.sh"), (agent, "k3s-agent-uninstall.sh"), (server, "k3s-killall.sh")):
    check("skerry migrate finish" in machine.run(script, check=False).stderr, f"{script} only prints a message")
check("migrate rollback" in server.run("skerry", "uninstall", "--force", check=False).stderr, "Skerry is not uninstalled")
server.run("systemctl", "start", "k3s")
check(runs(server) == {"skerry"}, "k3s does not start")
for subcommand in ("rollback", "finish"):
    check("first server" in migrate(agent, subcommand).stderr, f"an agent leaves `{subcommand}` to the server")

server.run("mv", "/usr/local/bin/k3s", "/root/")
check("k3s cannot return" in migrate(server, "rollback", "--force").stderr and runs(server) == {"skerry"}, "there is no rollback without k3s")
server.run("mv", "/root/k3s", "/usr/local/bin/")

print("a rollback")
site.kubectl("delete", "secret", "password")
lines = len(shop.journal())
back = migrate(server, "rollback")
print(back.stdout, back.stderr)
changes = {line.strip() for line in back.stdout.splitlines() if line.startswith("  ")}
check(back.returncode == 0 and "changed configmaps default/prices" in changes, "it lists the changes that are left behind")
listed = server.path("/var/lib/skerry/server-old/left-behind.txt").read_text().splitlines()
check({line for line in listed if "writes/w-" not in line} == {
    "changed configmaps default/prices", "changed tills.example.test default/front", "deleted secrets default/password",
    "created secrets default/sh.helm.release.v1.prices.v2", "changed secrets default/sh.helm.release.v1.prices.v1"}, f"and no others: {listed}")
shop.check_served_by("k3s", "after the rollback")
check(shop.journal()[lines:] == ["hook", "stop", "sidecar", "start"], f"the pod has restarted once, gracefully: {shop.journal()[lines:]}")
check([k3s_files(machine) for machine in site.machines] == files, "k3s's units and scripts are as they were")

print("for good, with Traefik")
site.create(make("traefik.io/v1alpha1", "IngressRoute", "shop"))
site.wait_until_ready()
traefik = site.get("deployment", "traefik", "-n", "kube-system")["metadata"]
server.run("cp", "/usr/local/bin/k3s-uninstall.sh", "/root/original-uninstall.sh")
check(migrate_site().returncode == 0, "a second migration succeeds")
kept = site.get("deployment", "traefik", "-n", "kube-system")
check((kept["metadata"]["uid"], kept["status"]["readyReplicas"]) == (traefik["uid"], 1) and site.get("ingressroute", "shop"), "Traefik stays")
site.create(make("helm.cattle.io/v1", "HelmChartConfig", "traefik-crd", {"namespace": "kube-system"}, spec={"valuesContent": "a: b"}))
check(poll(lambda: site.get("secret", "-n", "kube-system", "sh.helm.release.v1.traefik-crd.v2")), "a change of a HelmChart upgrades its release")
own_files = [K3S + path for path in ("/data/shop/orders", "/server/tls/root-ca.key")]
for path in own_files:
    server.write(path, "mine")
for machine in site.machines:
    finished = migrate(machine, "finish")
    check(finished.returncode == 0 and phase(machine) == "Finished", f"{machine.name} finishes: {finished.stdout}{finished.stderr}")
    check(not any(machine.path(path).exists() for path in (K3S + "/agent/containerd", K3S + "/data/current", "/usr/local/bin/k3s")), "k3s is deleted")
    machine.run(machine.unit + "-uninstall.sh")
check(all(server.path(path).exists() for path in own_files), "the user's files stay")
check("server-1" in server.run("kubectl", "get", "nodes").stdout, "kubectl works on the server")
check("has removed k3s" in migrate(server, "rollback").stderr, "there is no rollback any more")
shop.check_served_by("skerry", "after k3s is gone")

print("a power cut, and k3s's own script")
shop.journal_directory = site.get("pv", site.get("pvc", "journal")["spec"]["volumeName"])["spec"]["local"]["path"]
server.run("rm", "-rf", K3S, "/etc/rancher/k3s")
server.run("rm", "-rf", "/var/lib/kubelet", check=False)  # The agent creates its plugin directories again at once.
journal = shop.journal()
for machine in site.machines:
    machine.power_cut()
    machine.boot()
shop.check_served_by("skerry", "without k3s's directories and after a power cut")
check("~local-volume/" not in server.run("cat", "/proc/mounts").stdout, "the volume is not in the kubelet's directory")
server.run("rm", "/var/lib/skerry/agent/no-kubelet-volumes")
server.run("systemctl", "restart", "skerry")
require("until the owner asks for it", lambda: "~local-volume/" in server.run("cat", "/proc/mounts").stdout)
uninstall = server.run("sh", "/root/original-uninstall.sh", check=False)
check(uninstall.returncode != 0 and "Stopping the calling script" in uninstall.stderr, "a copy of k3s's uninstall script is stopped")
for line in ("  rm -rf /var/lib/kubelet/", "rm -rf /var/lib/kubelet/*", 'rm -rf /etc/rancher "/var/lib/kubelet" /run/k3s'):
    server.write("/root/reset.sh", f"#!/bin/sh\nk3s-killall.sh\n{line}\n")
    check("Stopping the calling script" in server.run("sh", "/root/reset.sh", check=False).stderr, f"so is a script with: {line}")
check(shop.journal()[:len(journal)] == journal, "and the volume has its data")
server.write("/root/automation.sh", "#!/bin/sh\nrm -rf /var/lib/kubelet-backup\nk3s-killall.sh && k3s-uninstall.sh && echo done\n")
check(server.run("sh", "/root/automation.sh").stdout == "done\n", "another script that calls k3s's scripts goes on")
site.wait_until_ready()
site.kubectl("delete", "deployment/journal", "pvc/journal")
check(poll(lambda: not server.path(shop.journal_directory).exists(), 120), "a volume from k3s is deleted with its claim")
check("deleted" in site.kubectl("delete", "node", agent.name, "--timeout=30s", check=False), "no finalizer of k3s keeps a Node")
done()
