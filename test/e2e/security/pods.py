"""Pods for the tests of this folder: made from the test image, watched through the API."""
import time

IMAGE = "skerry.local/busybox:1"


def shell(script, **container):
    """A container that runs a script."""
    return dict({"name": "c", "image": IMAGE, "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script]}, **container)


def make(server, name, *containers, ns="default", **spec):
    spec = dict({"restartPolicy": "Never", "terminationGracePeriodSeconds": 0, "containers": list(containers)}, **spec)
    return server.admin("POST", "/api/v1/namespaces/%s/pods" % ns, {"metadata": {"name": name}, "spec": spec})


def wait(server, name, holds, ns="default", seconds=60):
    """The pod's status once `holds(status)`; the last one seen when time runs out."""
    end = time.monotonic() + seconds
    while True:
        status = server.must("GET", "/api/v1/namespaces/%s/pods/%s" % (ns, name))["status"]
        if holds(status) or time.monotonic() > end:
            return status
        time.sleep(0.05)


def ended(status):
    return status.get("phase") in ("Succeeded", "Failed")


def log(server, name, ns="default"):
    code, text = server.admin("GET", "/api/v1/namespaces/%s/pods/%s/log" % (ns, name), raw=True)
    return text.decode(errors="replace") if code == 200 else "log: %d %s" % (code, text[:200])
