#!/usr/bin/env python3
"""What `kubectl top pods` costs with 30 pods, and how long a request waits for a pod that is not there. Prints "name value unit"."""
import os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/control/autoscaling")
from workloads import *

PODS = 30
s = Cluster()
processor = ctypes.c_int()
libc.clock_getcpuclockid(s.process.pid, ctypes.byref(processor))


def top():
    """Milliseconds that it takes, and that server and node work for it."""
    begin, worked = time.perf_counter(), time.clock_gettime(processor.value)
    assert s.kubectl("top", "pods").count("idle-") == PODS
    return (time.perf_counter() - begin) * 1000, (time.clock_gettime(processor.value) - worked) * 1000


s.deploy("idle", "exec sleep 999", replicas=PODS)
s.until("the pods run", lambda: s.must("GET", DEPLOYMENTS + "/idle")["status"].get("readyReplicas") == PODS)
print("top_first_ms %.1f ms" % top()[0])
runs = [time.sleep(2.2) or top() for _ in range(3)]  # the server keeps a node's answer for two seconds
print("top_ms %.1f ms\ntop_processor_ms %.1f ms" % tuple(map(statistics.median, zip(*runs))))

address = s.must("POST", CORE + "services", {"metadata": {"name": "web", "annotations": {"skerry.io/hold-connections": "60s"}},
                                             "spec": {"selector": {"app": "web"}, "ports": [{"port": 8080}]}})["spec"]["clusterIP"]
s.deploy("web", "exec nc -ll -p 8080 -e echo hello")
s.autoscale("web", "Object", average("skerry_connections", 10) | of("Service", "web"), least=0, window=1)
s.until("it is at zero", lambda: s.replicas("web") == 0 and not s.pods("web"))
begin = time.perf_counter()
assert socket.create_connection((address, 8080), timeout=60).recv(5) == b"hello"
print("from_zero_ms %.1f ms" % ((time.perf_counter() - begin) * 1000))
