#!/usr/bin/env python3
"""ScaledObjects follow a real Prometheus and a schedule, to zero and back, and hold still while a trigger fails."""
import atexit
import json
import os
import subprocess
import time
from pathlib import Path

from lib import Server, check, done, temp_dir
from lib.workloads import APPS, conditions, events, replicas_of, workload

OBJECTS = "/apis/keda.sh/v1alpha1/namespaces/default/scaledobjects/"
HPAS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/"
ADDRESS = "127.0.0.1:9090"
FAST = {"horizontalPodAutoscalerConfig": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 0, "policies": [
    {"type": "Pods", "value": 100, "periodSeconds": 1}]}}}}
s = Server("--horizontal-pod-autoscaler-sync-period=250ms")
s.explain = lambda: json.dumps([one.get("status") for one in s.must("GET", OBJECTS)["items"]]) + s.kubectl("describe", "hpa") + s.tail()
directory = Path(temp_dir())


def start_prometheus(orders):
    """Its one rule records the length of a queue."""
    rule = {"record": "orders_waiting", "expr": f"vector({orders})"}
    (directory / "rules.yml").write_text(json.dumps({"groups": [{"name": "queue", "interval": "200ms", "rules": [rule]}]}))
    (directory / "config.yml").write_text(json.dumps({"rule_files": ["rules.yml"]}))
    program = os.environ["TEST_TOOLS"] + "/prometheus/usr/bin/prometheus"
    process = subprocess.Popen([program, "--config.file=config.yml", "--storage.tsdb.path=data", "--web.listen-address=" + ADDRESS,
                                "--log.level=error"], cwd=directory)
    atexit.register(process.kill)
    return process


def stop(process):
    process.terminate()
    process.wait()


def query(expression="sum(orders_waiting)"):
    return {"type": "prometheus", "metadata": {"serverAddress": "http://" + ADDRESS, "query": expression, "threshold": "10",
                                               "activationThreshold": "2", "ignoreNullValues": "false"}}


def scaled_object(name, trigger, target=None, **spec):
    return {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": name}, "spec": {
        "scaleTargetRef": {"name": target or name}, "pollingInterval": 1, "cooldownPeriod": 1, "maxReplicaCount": 8, "advanced": FAST,
        "triggers": [trigger], **spec}}


def scale(name, trigger, replicas=1, **spec):
    s.must("POST", APPS + "deployments", workload(name, replicas=replicas))
    s.must("POST", OBJECTS, scaled_object(name, trigger, **spec))


def says(name, condition, status, words=""):
    found = conditions(s.must("GET", OBJECTS + name)).get(condition, {})
    return found.get("status") == status and words in found["message"]


def annotate(name, annotations):
    s.patch(OBJECTS + name, {"metadata": {"annotations": annotations}})


prometheus = start_prometheus(35)
scale("worker", query())
s.until("a host that the namespace does not list is refused", lambda: says("worker", "Ready", "False", "skerry.io/analysis-hosts"))
check(replicas_of(s, "worker") == 1, "and the failing trigger takes no pod away")
s.kubectl("annotate", "namespace", "default", "skerry.io/analysis-hosts=127.0.0.1")
s.until("35 orders have four workers", lambda: replicas_of(s, "worker") == 4 and says("worker", "Active", "True"))
check("prometheus" in s.kubectl("get", "so") and "keda-hpa-worker" in s.kubectl("get", "hpa"), "kubectl shows it and its HPA")

stop(prometheus)
s.until("a Prometheus that is down is reported", lambda: says("worker", "Ready", "False", "spec.triggers[0]") and says("worker", "HPAActive", "False"))
s.kill()
s.start()
s.patch(OBJECTS + "worker", {"spec": {"maxReplicaCount": 9}})
s.until("the HPA follows the ScaledObject", lambda: s.must("GET", HPAS + "keda-hpa-worker")["spec"]["maxReplicas"] == 9)
check(replicas_of(s, "worker") == 4, "the workers stay through that and a crash of the server")
s.patch(OBJECTS + "worker", {"spec": {"fallback": {"failureThreshold": 2, "replicas": 6}}})
s.until("the fallback applies", lambda: replicas_of(s, "worker") == 6 and says("worker", "Fallback", "True"))
prometheus = start_prometheus(2)
s.until("at the activation threshold no worker is left", lambda: replicas_of(s, "worker") == 0 and says("worker", "Ready", "True"))
stop(prometheus)
s.until("the fallback also wakes from zero", lambda: replicas_of(s, "worker") == 6)
prometheus = start_prometheus(15)
s.until("and ends with the failure", lambda: replicas_of(s, "worker") == 2 and says("worker", "Fallback", "False"))

annotate("worker", {"autoscaling.keda.sh/paused-replicas": "5"})
s.until("a pause sets the replicas and removes the HPA", lambda: replicas_of(s, "worker") == 5 and s.admin("GET", HPAS + "keda-hpa-worker")[0] == 404)
annotate("worker", {"autoscaling.keda.sh/paused-replicas": None})
s.until("after it, scaling resumes", lambda: replicas_of(s, "worker") == 2 and says("worker", "Paused", "False"))

hour = time.gmtime().tm_hour
for name, start in ("open", hour - 1), ("closed", hour + 5):
    scale(name, {"type": "cron", "metadata": {"timezone": "UTC", "start": f"0 {start % 24} * * *", "end": f"0 {(start + 4) % 24} * * *",
                                              "desiredReplicas": "3"}}, 2, advanced={"restoreToOriginalReplicaCount": True})
s.until("a schedule scales one up and one to zero", lambda: (replicas_of(s, "open"), replicas_of(s, "closed")) == (3, 0))
s.kubectl("delete", "so", "closed")
check(replicas_of(s, "closed") == 2, "its deletion restores the original replicas")

restored = scaled_object("closed", query(), advanced={"restoreToOriginalReplicaCount": True})
restored["metadata"]["annotations"] = {"skerry.io/original-replica-count": "7"}
s.must("POST", OBJECTS, restored)
s.until("one from a backup is carried out", lambda: says("closed", "Paused", "False"))
check(s.must("GET", OBJECTS + "closed")["status"]["originalReplicaCount"] == 7, "with the original replicas of the backup")

scale("busy", {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "60"}}, 0, minReplicaCount=2)
s.until("a CPU trigger is left to the HPA, which gets its minimum", lambda: replicas_of(s, "busy") == 2 and "cpu: <unknown>/60%" in s.kubectl("get", "hpa"))
scale("broken", query("sum("))
scale("queue", {"type": "kafka", "metadata": {}})
s.must("POST", OBJECTS, scaled_object("worker-2", query(), "worker"))
s.must("POST", OBJECTS, scaled_object("lost", query()))
for name, words in (("broken", "parse error"), ("queue", 'spec.triggers[0].type: "kafka" is not supported'),
                    ("worker-2", "the ScaledObject worker already scales it"), ("lost", "spec.scaleTargetRef")):
    s.until(f"{name} is refused: {words}", lambda name=name, words=words: says(name, "Ready", "False", words))
check([replicas_of(s, name) for name in ("broken", "queue", "worker")] == [1, 1, 2], "and none of them scales anything")

s.kubectl("create", "clusterrole", "scaler", "--verb=create", "--resource=scaledobjects.keda.sh")
code, created = s.call("POST", OBJECTS, scaled_object("tenant", query()), token=s.account_token(role="scaler"))
check(code == 201 and "skerry.io/written-by-tenant" in created["metadata"]["annotations"], "a tenant's ScaledObject is marked as such")
s.must("DELETE", OBJECTS + "open")
s.until("the HPA goes with its ScaledObject", lambda: s.admin("GET", HPAS + "keda-hpa-open")[0] == 404)

s.namespace("keda")
s.must("POST", "/apis/apps/v1/namespaces/keda/deployments", workload("keda-operator", replicas=0, image="registry.example/kedacore/keda:2.17.0"))
annotate("worker", {"autoscaling.keda.sh/paused-replicas": "3"})
s.until("an image of KEDA's name without its rights turns nothing off", lambda: replicas_of(s, "worker") == 3)
s.kubectl("create", "clusterrole", "keda", "--verb=*", "--resource=scaledobjects.keda.sh")
s.kubectl("create", "rolebinding", "keda", "--clusterrole=keda", "--serviceaccount=keda:default")
s.until("with its rights, the objects are left to KEDA", lambda: any(event.startswith("worker:") for event in events(s, "LeftToKEDA")))
check(says("worker", "Ready", "Unknown"), "and are not Ready until it says so")
annotate("worker", {"autoscaling.keda.sh/paused-replicas": "4"})
s.must("POST", OBJECTS.replace("default", "keda"), scaled_object("elsewhere", query()))
s.until("but not those of other namespaces", lambda: "status" in s.must("GET", OBJECTS.replace("default", "keda") + "elsewhere"))
check(replicas_of(s, "worker") == 3, "the built-in controller does not scale beside it")
s.must("DELETE", "/apis/apps/v1/namespaces/keda/deployments/keda-operator")
s.until("and resumes after its removal", lambda: replicas_of(s, "worker") == 4)
done()
