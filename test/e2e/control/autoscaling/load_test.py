#!/usr/bin/env python3
"""What a node measures reaches kubectl, monitoring tools and autoscalers, which follow a load and a queue, and come back."""
import re
from workloads import *
from pods import log, make
from lib import skip_check
from lib.kernel import has_loop_devices

METRICS = "/apis/metrics.k8s.io/v1beta1/"
s = Cluster()
s.deploy("busy", "while :; do until [ -e /load ]; do sleep 0.5; done; while [ -e /load ]; do :; done; done",
         resources={"requests": {"cpu": "500m"}, "limits": {"cpu": "500m"}})
s.deploy("queue", "mkdir /w; exec httpd -f -p 9000 -h /w", pod_notes={"prometheus.io/port": "9000"})
s.deploy("worker", "exec sleep 999")
s.deploy("helper", "exec sleep 999")
s.deploy("sized", "exec sleep 999", notes={"skerry.io/requests": "resize"}, resources={"requests": {"cpu": "1m", "memory": "200Mi"}})
s.until("the metrics API knows all pods", lambda: len(s.must("GET", METRICS + "pods")["items"]) == 5)
busy, queue = (s.pods(name)[0]["metadata"]["name"] for name in ("busy", "queue"))

# ---- a load
s.autoscale("busy", "Resource", {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 4}}, most=2)
s.kubectl("exec", busy, "--", "touch", "/load")
s.until("a load brings another pod", lambda: s.told("New size: 2; reason: cpu resource utilization (percentage of request) above target"))
s.kubectl("exec", busy, "--", "rm", "/load")

# ---- who else reads
for client in (SKERRY, "kubectl"), (os.path.dirname(IMAGES) + "/bin/kubectl-1.36",):
    s.until("top pods", lambda: re.search(queue + r" +\d+m +\d+Mi", s.kubectl("top", "pods", client=client)))
    s.until("top nodes", lambda: re.search(r"node-1 +[1-9]\d*m +\d+% +[1-9]\d*Mi", s.kubectl("top", "nodes", client=client)))
viewer = s.account_token(name="viewer", role="view")
check([s.call("GET", METRICS + path, token=viewer)[0] for path in ("namespaces/default/pods", "pods", "nodes")] == [200, 403, 403],
      "who may view a namespace sees its pods' use, and no more")
for path, pattern in (("stats/summary", r'"usageNanoCores":[1-9].*"name":"eth0","rxBytes"'), ("configz", '"maxPods":110'),
                      ("metrics", r"\nkubelet_running_pods [56]\n"), ("metrics/resource", r"\nnode_cpu_usage_seconds_total [1-9]"),
                      ("metrics/cadvisor", r'\ncontainer_spec_cpu_quota\{container="c",.*pod="busy-.*"\} 50000\n')):
    check(re.search(pattern, s.must("GET", "/api/v1/nodes/node-1/proxy/" + path, raw=True).decode()), "the node serves /" + path)
    check(s.call("GET", "/" + path, token=viewer, port=10250)[0] == 403, "but not to him")


# ---- a queue
def publish(orders):
    text = 'waiting{queue="orders"} %d\nwaiting{queue="mail"} 20\n' % orders
    s.kubectl("exec", queue, "--", "sh", "-c", "echo '%s' >/w/new; mv /w/new /w/metrics" % text)


s.autoscale("worker", "External", average("waiting", 10, selector={"matchLabels": {"queue": "orders"}}), least=0)
s.autoscale("helper", "Object", average("waiting", 15) | of("Deployment", "queue"))
s.until("a metric that cannot be read is explained", lambda: s.says("worker", ":9000/metrics answers 404"))
check(s.replicas("worker") == 1, "and takes no pod away")
for orders, workers, helpers in (0, 0, 2), (15, 2, 3), (0, 0, 2):
    publish(orders)
    s.until("%d orders have %d workers" % (orders, workers), lambda: (s.replicas("worker"), s.replicas("helper")) == (workers, helpers))
s.autoscale("queue", "Pods", average("waiting", 10))
s.until("pods are scaled by what they publish", lambda: s.told("New size: 2; reason: pods metric waiting above target"))

# ---- recommendations
notes = lambda: s.must("GET", DEPLOYMENTS + "/sized")["metadata"]["annotations"]
recommended = lambda: json.loads(notes().get("skerry.io/recommended-requests", "{}")).get("c", {})
s.until("an idle container is recommended little memory", lambda: recommended().get("memory") == "16Mi")
running = lambda: s.pods("sized")[0]["status"]["containerStatuses"][0]
s.until("and gets it without a restart", lambda: running()["resources"]["requests"]["memory"] == "16Mi" and running()["restartCount"] == 0)

# ---- disks
s.must("POST", CORE + "persistentvolumeclaims", {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
make(s, "writer", shell("head -c 1000000 /dev/urandom | tee /file >/data/file; echo written; exec sleep 999", volumeMounts=[{"name": "v", "mountPath": "/data"}]),
     volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}])
s.until("a pod has written a megabyte twice", lambda: log(s, "writer") == "written\n")
writer = next(p for p in s.must("GET", "/api/v1/nodes/node-1/proxy/stats/summary")["pods"] if p["podRef"]["name"] == "writer")
check(1e6 <= writer["containers"][0]["rootfs"]["usedBytes"] <= writer["ephemeral-storage"]["usedBytes"] < 2e6, "one is its ephemeral storage")
if has_loop_devices():
    check(re.search(r'volume_stats_used_bytes\{.*claim="data"\} \d{7}', s.must("GET", "/api/v1/nodes/node-1/proxy/metrics")), "the other in its claim")
else:
    skip_check("the usage of a claim needs loop devices")

s.until("without the load, the other pod goes", lambda: s.replicas("busy") == 1)

# ---- a node that takes connections and says nothing
mute = socket.create_server((IP, 0))
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "mute"}, "spec": {"unschedulable": True}})
s.patch("/api/v1/nodes/mute/status", {"status": {"addresses": [{"type": "InternalIP", "address": IP}], "conditions": [
    {"type": "Ready", "status": "True"}], "daemonEndpoints": {"kubeletEndpoint": {"Port": mute.getsockname()[1]}}}})
s.until("a silent node is left out", lambda: [n["metadata"]["name"] for n in s.must("GET", METRICS + "nodes", timeout=20)["items"]] == ["node-1"])
mute.settimeout(10)
check(mute.accept()[0].recv(1), "though it was asked")
done()
