"""The web applications that benchmarks deploy through GitOps, each behind an Ingress."""
import http.client
import json

from lib import Machine


def manifests(number: int, version: int, replicas: int) -> dict[str, str]:
    """The file of one application. Its pods serve for 3 s after SIGTERM, so that a rollout loses no request."""
    name = f"web-{number}"
    script = f"mkdir /w; echo {version} >/w/index.html; trap 'exec sleep 3' TERM; httpd -f -p 8080 -h /w & wait"
    container = {"name": "web", "image": "skerry.local/busybox:1", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script],
                 "readinessProbe": {"httpGet": {"port": 8080}}}
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 8080}}}}
    objects = [
        ("apps/v1", "Deployment", {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod,
                                   "strategy": {"rollingUpdate": {"maxSurge": replicas, "maxUnavailable": 0}}}),
        ("v1", "Service", {"selector": {"app": name}, "ports": [{"port": 8080}]}),
        ("networking.k8s.io/v1", "Ingress", {"rules": [{"host": f"{name}.example", "http": {"paths": [path]}}]}),
    ]
    documents = ({"apiVersion": api, "kind": kind, "metadata": {"name": name, "namespace": "default"}, "spec": spec} for api, kind, spec in objects)
    return {f"{name}.yaml": "".join(f"---\n{json.dumps(document)}\n" for document in documents)}


def request(server: Machine, number: int) -> str:
    """The version that an application serves through the ingress, or the reason for the failure."""
    connection = http.client.HTTPConnection(server.host, 80, timeout=5)
    try:
        connection.request("GET", "/", headers={"Host": f"web-{number}.example"})
        response = connection.getresponse()
        return response.read().decode().strip() if response.status == 200 else f"status {response.status}"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


def ready_pods(server: Machine) -> int:
    code, deployments = server.ask("GET", "/apis/apps/v1/namespaces/default/deployments")
    return sum(item["status"].get("readyReplicas", 0) for item in deployments["items"]) if code == 200 else 0
