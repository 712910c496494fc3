#!/usr/bin/env python3
"""The API server and the kubelet API serve the series that Prometheus' rules for Kubernetes need, to tokens with the usual rights."""
import os
import re
from pathlib import Path

from lib import Server, check, done, skip_check
from lib.kernel import runs_pods_in_user_namespaces
from lib.sanitizers import HAS_SANITIZER_THREAD

PODS = "/api/v1/namespaces/default/pods"
KUBELET = 10250
server = Server(node=True)


def token_with(name, *rules):
    server.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": name}, "rules": rules})
    return server.account_token(name=name, role=name, cluster=True)


def on_nodes(subresource):
    return {"apiGroups": [""], "resources": ["nodes/" + subresource], "verbs": ["get"]}


def create_pod(name, command, spec=None, **container):
    server.must("POST", PODS, {"metadata": {"name": name}, "spec": {
        "restartPolicy": "Never", "terminationGracePeriodSeconds": 0, **(spec or {}),
        "containers": [{"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": command, **container}]}})


class Scrape:
    def __init__(self, path, port=None):
        code, text = server.call("GET", path, token=prometheus, port=port)
        assert code == 200, (path, code, text)
        samples = [line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#")]
        self.samples = {series: float(value) for series, value in samples}
        assert len(self.samples) == len(samples), path + " repeats a series"

    def total(self, metric, **labels):
        """The sum of the matching series, or -1 if there is none."""
        values = [value for series, value in self.samples.items()
                  if series.split("{")[0] == metric and labels.items() <= dict(re.findall(r'(\w+)="([^"]*)"', series)).items()]
        return sum(values) if values else -1


prometheus = token_with("prometheus", on_nodes("metrics"), {"nonResourceURLs": ["/metrics", "/metrics/slis"], "verbs": ["get"]})
server.wait_node()
server.account_token()
check(server.admin("GET", "/api/v1/nodes/node-1/proxy/logs/")[0] == 200, "/logs/ answers before the first pod has created the directory")
create_pod("probed", ["sleep", "999"], {"volumes": [{"name": "v", "emptyDir": {}}]}, volumeMounts=[{"name": "v", "mountPath": "/v"}],
           livenessProbe={"exec": {"command": ["true"]}, "periodSeconds": 2, "timeoutSeconds": 60},
           readinessProbe={"tcpSocket": {"port": 1}, "periodSeconds": 2})
create_pod("crashed", ["sh", "-c", "exit 139"])

# ---- The node
server.until("an exit is counted by its code", lambda: Scrape("/metrics", KUBELET).total(
    "kubelet_terminated_containers_total", container_type="container", exit_code="139", reason="Error") == 1)
for probe_type, result in ("Liveness", "successful"), ("Readiness", "failed"):
    server.until("%s probes are counted as %s" % (probe_type, result), lambda: Scrape("/metrics/probes", KUBELET).total(
        "prober_probe_total", namespace="default", pod="probed", container="c", probe_type=probe_type, result=result) > 0)
node = Scrape("/metrics", KUBELET)
check(node.total("kubelet_started_pods_total") == 2 and node.total("kubelet_started_pods_errors_total") == 0, "sandboxes are counted")
check(node.total("kubelet_pod_worker_duration_seconds_count", operation_type="create") == 2, "each pod has one first sync")
check(node.total("kubelet_pod_start_duration_seconds_sum") > 0, "the start of a pod is timed")
check(node.total("kubelet_runtime_operations_total", operation_type="start_container") == 2, "operations of the runtime are counted")
check(node.total("kubelet_cgroup_manager_duration_seconds_count", operation_type="create") == 2, "the creation of cgroups is timed")
check(node.total("volume_manager_total_volumes", plugin_name="kubernetes.io/empty-dir", state="actual_state_of_world") == 1, "volumes are counted")
check(node.total("storage_operation_duration_seconds_count", volume_plugin="kubernetes.io/empty-dir", status="success") > 0, "mounts are timed")
check(node.total("rest_client_requests_total", method="POST", code="201") > 0, "the node's requests are counted")
check(node.total("kubelet_evictions", eviction_signal="memory.available") == 0, "evictions have a series before the first one")
check(86400 < node.total("kubelet_certificate_manager_server_ttl_seconds") < 400 * 86400, "the serving certificate has a lifetime")
check(node.total("kubelet_certificate_manager_client_ttl_seconds") == float("inf"), "the node of a single server uses no client certificate")
check(Scrape("/metrics/cadvisor", KUBELET).total("container_memory_cache", pod="probed", container="c") >= 0, "a container reports its page cache")
check(Scrape("/metrics/slis", KUBELET).total("kubernetes_healthcheck", name="syncloop") == 1, "the node reports its health")

if HAS_SANITIZER_THREAD:
    skip_check("a sanitizer runs a thread, so no process can enter a user namespace")
elif runs_pods_in_user_namespaces():
    create_pod("unmapped", ["no-such-command"], {"hostUsers": False})
    server.until("a container that cannot start in a user namespace is counted",
                 lambda: Scrape("/metrics", KUBELET).total("kubelet_started_user_namespaced_pods_errors_total") == 1)
    check(Scrape("/metrics", KUBELET).total("kubelet_started_user_namespaced_pods_total") == 1, "its sandbox is counted")
else:
    skip_check("this kernel cannot run pods in user namespaces")

# ---- The kubelet API's other paths
proxy, logs = token_with("proxy", on_nodes("proxy")), token_with("logs", on_nodes("log"))


def node_status(path, token, method="GET"):
    """The node reviews only a few unknown tokens per second."""
    return server.until("the node decides on " + path, lambda: (code := server.call(method, path, token=token, port=KUBELET)[0]) != 429 and code)


check(node_status("/healthz", proxy) == 200 and node_status("/healthz", prometheus) == 403, "nodes/proxy gives /healthz, and nodes/metrics does not")
check(node_status("/exec/default/probed/c?command=id&output=1", proxy) == 403, "the verb get does not allow exec")
check(node_status("/logs/", logs) == 200 and node_status("/pods", logs) == 403, "nodes/log gives the logs and nothing else")
check(node_status("/metrics", logs, "HEAD") == 403, "the right is checked before the method")
check(node_status("/healthz", "no-token") == 401, "an unknown token is refused")

PROXY = "/api/v1/nodes/node-1/proxy"
running = {pod["metadata"]["name"]: [c["name"] for c in pod["spec"]["containers"]] for pod in server.must("GET", PROXY + "/runningpods")["items"]}
check(running["probed"] == ["c"] and not running.get("crashed"), "/runningpods lists what runs")

log_dir = Path(server.dir, "log")
content = os.urandom(200_000)
(log_dir / "a<b.log").write_bytes(content)
(log_dir / "inside").symlink_to(log_dir / "a<b.log")
(log_dir / "outside").symlink_to(server.kubeconfig)
os.mkfifo(log_dir / "fifo")
listing = server.must("GET", PROXY + "/logs/")
check('<a href="pods/">' in listing and "a<b" not in listing, "/logs/ lists the log directory, with names escaped")
check(all(server.must("GET", PROXY + "/logs/" + name, raw=True) == content for name in ("a%3Cb.log", "inside")), "a log file is served whole")
for name in "outside", "fifo", "../kubeconfig", "%2e%2e/kubeconfig", "..%2Fkubeconfig":
    check(server.call("GET", "/logs/" + name, token=logs, port=KUBELET)[0] == 404, "/logs/%s is not served" % name)

server.must("DELETE", PODS + "/probed")
server.until("the probes of a deleted pod are not reported", lambda: Scrape("/metrics/probes", KUBELET).total("prober_probe_total") == -1)

# ---- The API server
server.must("POST", "/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": "v1.example.com"}, "spec": {
    "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1, "insecureSkipTLSVerify": True,
    "service": {"namespace": "default", "name": "absent"}}})
for path in "/api/v1/secrets", "/api/v1/made-up":
    server.call("GET", path)
api = Scrape("/metrics")
check(api.total("aggregator_unavailable_apiservice", name="v1.example.com") == 1 and api.total("aggregator_unavailable_apiservice", name="v1.apps") == 0,
      "an APIService without a Service is unavailable")
check(api.total("apiserver_request_sli_duration_seconds_bucket", verb="DELETE", resource="pods", le="60") == 1, "requests are timed for the objective")
check(api.total("apiserver_request_total", resource="secrets", code="401") == 1
      and api.total("apiserver_request_duration_seconds_count", resource="secrets") == -1, "an anonymous request is counted, but creates no histogram")
check(not any("made-up" in series for series in api.samples), "a path that the client made up is no label")
check(api.total("apiserver_client_certificate_expiration_seconds_count") > 0
      and api.total("apiserver_client_certificate_expiration_seconds_bucket", le="604800") == 0, "no client certificate expires within a week")
check(api.total("apiserver_request_terminations_total") == 0, "no request was refused for overload")
check(api.total("rest_client_requests_total", code="201") > 0, "requests inside the process are counted")
check(api.total("workqueue_adds_total", name="api-endpoints") > 0 and api.total("workqueue_queue_duration_seconds_count", name="api-endpoints") > 0,
      "work queues are counted and timed")
check(abs(api.total("process_resident_memory_bytes") / (server.rss_mb() << 20) - 1) < 0.5, "the resident memory is the process'")
health = Scrape("/metrics/slis")
check(health.total("kubernetes_healthcheck", name="store", type="readyz") == 1
      and health.total("kubernetes_healthchecks_total", name="store", type="readyz", status="success") > 0, "the server reports its health")
for endpoint in "healthz", "livez", "readyz":
    lines = server.must("GET", "/%s?verbose=1" % endpoint).splitlines()
    check({"[+]etcd ok", "[+]poststarthook/bootstrap-controller ok"} <= set(lines), "/%s has Kubernetes' names of checks" % endpoint)
check(server.must("GET", "/readyz/poststarthook/rbac/bootstrap-roles") == "ok", "a check can be requested by such a name")
done()
