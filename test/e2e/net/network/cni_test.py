#!/usr/bin/env python3
"""A node whose pods get their network from Debian's CNI plugins, and from one that notes how it is called."""
import os, sys, tempfile
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *
import pods

CORE = "/api/v1/namespaces/default/"
here = tempfile.mkdtemp()
atexit.register(shutil.rmtree, here)
with open(here + "/note", "w") as f:
    f.write("""#!/bin/sh
input=$(cat)
echo "$input" | jq -c '{command: env.CNI_COMMAND, args: env.CNI_ARGS, netns: env.CNI_NETNS, input: .}' >>%s/calls
case "$CNI_COMMAND $CNI_ARGS" in ADD*NAME=refused*) echo '{"code": 100, "msg": "not this one"}'; exit 1;; esac
[ "$CNI_COMMAND" != ADD ] || echo "$input" | jq .prevResult
""" % here)
os.chmod(here + "/note", 0o755)
open(here + "/calls", "w").close()
s = Server("--flannel-backend=none", "--cni-conf-dir", here, "--cni-bin-dir", here,
           "--cni-bin-dir", os.path.dirname(os.path.abspath(IMAGES)) + "/cni/usr/lib/cni", node=True)


def calls(command, pod):
    lines = [json.loads(line) for line in open(here + "/calls") if line.endswith("\n")]
    return [c for c in lines if c["command"] == command and "K8S_POD_NAMESPACE=default;K8S_POD_NAME=%s;" % pod in c["args"]]


def leases():
    return {os.path.basename(path) for path in glob.glob(here + "/ipam/pods/10.*")}


def ready():
    conditions = s.admin("GET", "/api/v1/nodes/node-1")[1].get("status", {})
    return next((c for c in conditions.get("conditions", []) if c["type"] == "Ready"), {}) if isinstance(conditions, dict) else {}


def reaches(name):
    pods.make(s, name, pods.shell("until nslookup -type=a web.default.svc.cluster.local | grep {0} && wget -qO- {0}; do sleep 0.2; done".format(service)))
    s.until("%s finds a Service by its name, and reaches it" % name, lambda: "hello" in pods.log(s, name))


s.until("without a configuration the node is not ready", lambda: ready().get("status") == "False" and "no CNI configuration" in ready()["message"])
with open(here + "/10-pods.conflist", "w") as f:
    json.dump({"cniVersion": "1.0.0", "name": "pods", "plugins": [
        {"type": "bridge", "isDefaultGateway": True, "ipam": {"type": "host-local", "dataDir": here + "/ipam"}, "capabilities": {"ipRanges": True}},
        {"type": "note", "capabilities": {"portMappings": True}}]}, f)
s.until("with one it is", lambda: ready().get("status") == "True")

s.until("there is a service account", lambda: s.admin("GET", CORE + "serviceaccounts/default")[0] == 200)
service = s.must("POST", CORE + "services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}})["spec"]["clusterIP"]
s.must("POST", CORE + "pods", {"metadata": {"name": "web", "labels": {"app": "web"}}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [
    pods.shell("mkdir /w; echo hello >/w/index.html; exec httpd -f -h /w", ports=[{"containerPort": 80, "hostPort": 8080}])]}})
reaches("first")
address, added = s.must("GET", CORE + "pods/web")["status"]["podIP"], calls("ADD", "web")[0]["input"]
check(address in leases() and added["prevResult"]["ips"][0]["address"].startswith(address + "/"), "the pod has the plugins' address, and the second heard it from the first")
check(added["runtimeConfig"] == {"portMappings": [{"hostPort": 8080, "containerPort": 80, "protocol": "tcp"}]}, "a plugin gets the capabilities that it has")

pods.make(s, "refused", pods.shell("true"))
s.until("a plugin's refusal is an event", lambda: "CNI plugin note failed (ADD): not this one" in s.kubectl("get", "events"))
s.must("DELETE", CORE + "pods/refused")
s.until("neither it nor a pod that has ended keeps an address", lambda: leases() == {address})

s.kill()
s.start()
reaches("second")
check(len(calls("ADD", "web")) == 1 and not calls("DEL", "web"), "a restart leaves pods alone")
s.until("only one pod is attached", lambda: len(os.listdir(s.dir + "/data/agent/network/cni")) == 1)
s.kill()
with open(here + "/host-local", "w") as f:
    f.write("#!/bin/sh\nrm $0; exec sleep 20\n")
os.chmod(here + "/host-local", 0o755)
killall = subprocess.Popen([SKERRY, "killall", *s.own])
require("killall calls DEL", lambda: not os.path.exists(here + "/host-local"))
killall.kill()
s.start()
reaches("after-interrupted-killall")
added = calls("ADD", "web")[-1]["input"]
open(here + "/calls", "w").close()
os.remove(here + "/10-pods.conflist")
s.must("DELETE", CORE + "pods/web")
s.until("DEL needs no configuration", lambda: calls("DEL", "web") and not leases())
check(calls("DEL", "web")[0]["netns"] and calls("DEL", "web")[0]["input"]["prevResult"] == added["prevResult"], "and gets the namespace and what ADD had made")
done()
