"""Instructions and allocations for each request of the main paths, through HTTPS and the real store."""
import gzip
import http.client
import json
import random
from typing import Any

from lib import Server

from .callgrind import SECONDS_TO_WAIT, restart_under_callgrind
from .comparison import Figures
from .meter import Meter

STORED_MAPS, WATCHERS, NODES = 100, 10, 50
NAMESPACE = "/api/v1/namespaces/budgets"
MAPS, PODS = NAMESPACE + "/configmaps", NAMESPACE + "/pods"
MERGE_PATCH, STRATEGIC_PATCH, APPLY = (f"application/{name}" for name in ("merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml"))
PROTOBUF = "application/vnd.kubernetes.protobuf"
TIME = "2026-01-01T00:00:00Z"


class Client:
    """One connection, which stays open. With a token, it asks for protobuf as a controller does."""

    def __init__(self, server: Server, certificate: tuple[str, str] | None = None, token: str = "") -> None:
        admin = server.dir + "/data/server/tls/client-admin"
        context = server.context(None if token else certificate or (admin + ".crt", admin + ".key"))
        self.headers = {"Accept": PROTOBUF, "Authorization": "Bearer " + token} if token else {"Accept": "application/json"}
        self.connection = http.client.HTTPSConnection(server.host, server.port, context=context, timeout=SECONDS_TO_WAIT)

    def begin(self, method: str, path: str, body: object = None, content_type: str = "application/json") -> http.client.HTTPResponse:
        headers = {**self.headers, "User-Agent": "budgets", "Content-Type": content_type}
        self.connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode(), headers)
        response = self.connection.getresponse()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {response.status} {response.read()[:500]!r}")
        return response

    def call(self, method: str, path: str, body: object = None, content_type: str = "application/json") -> Any:
        return json.load(self.begin(method, path, body, content_type))


def config_map(name: str, value: int = 0) -> object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "labels": {"app": "budgets"}},
            "data": {"value": str(value), "payload": "0123456789abcdef" * 64}}


def distinct_config_map(number: int) -> bytes:
    """In protobuf."""
    def field(tag: int, value: bytes) -> bytes:
        size = len(value)
        return bytes([tag << 3 | 2, *([size] if size < 128 else [size & 127 | 128, size >> 7])]) + value

    data = field(1, b"payload") + field(2, random.Random(number).randbytes(512).hex().encode())
    return b"k8s\0" + field(1, field(1, b"v1") + field(2, b"ConfigMap")) + field(2, field(1, field(1, b"distinct-%03d" % number)) + field(2, data))


def pod(name: str, **spec: str) -> object:
    container = {"name": "app", "image": "registry.example/shop/till:1.4.2", "env": [{"name": "A", "value": "b"}],
                 "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}}, "ports": [{"containerPort": 8080}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": "budgets"}}, "spec": dict(spec, containers=[container])}


def running_status() -> object:
    conditions = [{"type": kind, "status": "True", "lastTransitionTime": TIME} for kind in ("Initialized", "ContainersReady", "Ready")]
    container = {"name": "app", "image": "registry.example/shop/till:1.4.2", "imageID": "till", "restartCount": 0, "ready": True,
                 "started": True, "state": {"running": {"startedAt": TIME}}}
    return {"status": {"phase": "Running", "podIP": "10.42.0.2", "startTime": TIME, "conditions": conditions, "containerStatuses": [container]}}


def node(name: str) -> object:
    resources = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
            "status": {"capacity": resources, "allocatable": resources, "conditions": [{"type": "Ready", "status": "True"}]}}


def measure_config_maps(meter: Meter, server: Server) -> None:
    client = Client(server)
    meter.measure("get", lambda n: client.call("GET", f"{MAPS}/map-{n:03}"), writes=False)
    meter.measure("list", lambda n: client.call("GET", MAPS), writes=False)
    meter.measure("create", lambda n: client.call("POST", MAPS, config_map(f"new-{n:03}")))
    meter.measure("merge_patch", lambda n: client.call("PATCH", f"{MAPS}/map-{n:03}", {"data": {"value": "1"}}, MERGE_PATCH))
    meter.measure("apply", lambda n: client.call("PATCH", f"{MAPS}/map-{n:03}?fieldManager=applier&force=true", config_map(f"map-{n:03}", 2), APPLY))


def measure_watch_events(meter: Meter, server: Server) -> None:
    client = Client(server)
    version = client.call("GET", MAPS + "?limit=1")["metadata"]["resourceVersion"]
    watchers = [Client(server) for _ in range(WATCHERS)]
    watches = [watcher.begin("GET", f"{MAPS}?watch=1&resourceVersion={version}") for watcher in watchers]

    def patch_and_receive(n: int) -> None:
        patched = client.call("PATCH", f"{MAPS}/map-{n:03}", {"data": {"value": "3"}}, MERGE_PATCH)
        if any(json.loads(watch.readline())["object"]["metadata"]["name"] != patched["metadata"]["name"] for watch in watches):
            raise RuntimeError("a watcher has received another event")

    meter.measure("watched_patch", patch_and_receive)
    for watcher in watchers:
        watcher.connection.close()


def measure_pods(meter: Meter, server: Server) -> None:
    client = Client(server)
    certificate = server.join("box")[2]
    if not certificate:
        raise RuntimeError("a node cannot join: " + server.tail())
    box = Client(server, certificate)
    client.call("POST", "/api/v1/nodes", node("box"))
    meter.measure("pod_create", lambda n: client.call("POST", PODS, pod(f"bound-{n:03}", nodeName="box")))
    meter.measure("pod_status", lambda n: box.call("PATCH", f"{PODS}/bound-{n:03}/status", running_status(), STRATEGIC_PATCH))


def controller_token(admin: Client) -> str:
    rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/budgets"
    name = {"name": "controller"}
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", **name}
    account = {"kind": "ServiceAccount", "namespace": "budgets", **name}
    admin.call("POST", NAMESPACE + "/serviceaccounts", {"metadata": name})
    admin.call("POST", rbac + "/roles", {"metadata": name, "rules": [{"apiGroups": [""], "resources": ["pods", "configmaps"], "verbs": ["*"]}]})
    admin.call("POST", rbac + "/rolebindings", {"metadata": name, "roleRef": role, "subjects": [account]})
    return str(admin.call("POST", NAMESPACE + "/serviceaccounts/controller/token", {"spec": {}})["status"]["token"])


def measure_controller(meter: Meter, server: Server) -> None:
    admin = Client(server)
    token = controller_token(admin)
    version = admin.call("GET", PODS + "?limit=1")["metadata"]["resourceVersion"]
    client, *watchers = (Client(server, token=token) for _ in range(1 + WATCHERS))
    meter.measure("controller_get", lambda n: client.begin("GET", PODS + "/bound-001").read(), writes=False)
    meter.measure("controller_list", lambda n: client.begin("GET", PODS + "?resourceVersion=0").read(), writes=False)
    meter.measure("controller_create", lambda n: client.begin("POST", MAPS, distinct_config_map(n), PROTOBUF).read())
    client.headers["Accept-Encoding"] = "gzip"
    meter.measure("controller_gzip_list", lambda n: gzip.decompress(client.begin("GET", MAPS).read()), writes=False)
    watches = [watcher.begin("GET", f"{PODS}?watch=1&resourceVersion={version}") for watcher in watchers]

    def patch_and_receive(n: int) -> None:
        patched = client.begin("PATCH", f"{PODS}/bound-{n:03}", {"metadata": {"labels": {"seen": "yes"}}}, MERGE_PATCH).read()
        if not all(watch.read(int.from_bytes(watch.read(4), "big")).endswith(patched) for watch in watches):
            raise RuntimeError("a watcher has received another event")

    meter.measure("controller_patch", patch_and_receive)
    for watcher in watchers:
        watcher.connection.close()


def measure_scheduling(meter: Meter, server: Server) -> None:
    client = Client(server)
    for n in range(NODES):
        client.call("POST", "/api/v1/nodes", node(f"box-{n:02}"))
    server.until("the nodes take pods", lambda: not any(n["spec"].get("taints") for n in client.call("GET", "/api/v1/nodes")["items"]))
    watcher = Client(server)
    version = client.call("GET", PODS + "?limit=1")["metadata"]["resourceVersion"]
    watch = watcher.begin("GET", f"{PODS}?watch=1&resourceVersion={version}")

    def create_and_wait(n: int) -> None:
        name = client.call("POST", PODS, pod(f"scheduled-{n:03}"))["metadata"]["name"]
        while (seen := json.loads(watch.readline())["object"])["metadata"]["name"] != name or "nodeName" not in seen["spec"]:
            pass

    meter.measure("scheduled_pod", create_and_wait)
    watcher.connection.close()


def measure_paths() -> Figures:
    server = Server("--node-monitor-grace-period=24h")
    server.namespace("budgets")
    client = Client(server)
    for n in range(STORED_MAPS):
        client.call("POST", MAPS, config_map(f"map-{n:03}"))
    client.connection.close()
    meter = Meter(restart_under_callgrind(server))
    for measure in (measure_config_maps, measure_watch_events, measure_pods, measure_controller, measure_scheduling):
        measure(meter, server)
    server.kill()
    return meter.figures
