#!/usr/bin/env python3
"""SIGTERM ends a server whatever it is doing, and the work that it interrupts is neither skipped nor held against a pod."""
import base64
import contextlib
import http.server
import json
import os
import signal
import socket
import ssl
import subprocess
import threading

from e2e.api.extension.sample_api import make_certificate
from lib import IP, Server, check, done, poll, require

MAPS = "/api/v1/namespaces/big/configmaps"
PODS = "/api/v1/namespaces/default/pods"
FORCED = "exiting without waiting"
server = Server(node=True)


def terminate():
    """The exit code. The limit is far above the 10 s that are promised, and far below what the blocked work would take."""
    server.process.send_signal(signal.SIGTERM)
    try:
        return server.process.wait(40)
    except subprocess.TimeoutExpired:
        server.kill()
        return "it did not exit"


# A namespace deletion, stuck at its third object in a webhook that may be ignored if it fails.
reviewed, released = [], threading.Event()


class Webhook(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        reviewed.append(request["oldObject"]["metadata"]["name"])
        if len(reviewed) > 2:
            released.wait()
        text = json.dumps({**review, "response": {"uid": request["uid"], "allowed": True}}).encode()
        with contextlib.suppress(OSError):  # the server has hung up
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(text), text))


ca, certificate, key = make_certificate(server.dir, "localhost")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
webhook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
webhook.socket = tls.wrap_socket(webhook.socket, server_side=True)
threading.Thread(target=webhook.serve_forever, daemon=True).start()
server.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {"metadata": {"name": "slow"}, "webhooks": [{
    "name": "slow.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "failurePolicy": "Ignore",
    "objectSelector": {"matchLabels": {"review": "yes"}},
    "clientConfig": {"url": f"https://localhost:{webhook.server_port}/", "caBundle": base64.b64encode(ca.encode()).decode()},
    "rules": [{"operations": ["DELETE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}]})
server.namespace("big")
names = [f"map-{n:02}" for n in range(20)]
for name in names:
    server.must("POST", MAPS, {"metadata": {"name": name, "labels": {"review": "yes"}}})

# Probes and a hook that would take ten minutes.
silent = socket.create_server((IP, 0))
silent.settimeout(90)
port = silent.getsockname()[1]
slow = {"timeoutSeconds": 600, "failureThreshold": 1}
containers = {
    "http": {"livenessProbe": {"httpGet": {"port": port}, **slow}},
    "grpc": {"livenessProbe": {"grpc": {"port": port}, **slow}},
    "hook": {"lifecycle": {"postStart": {"exec": {"command": ["sh", "-c", f"echo run >>/runs; nc {IP} {port}; sleep 600"]}}}},
}
server.until("the service account exists", lambda: server.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
for name, more in containers.items():
    server.must("POST", PODS, {"metadata": {"name": name}, "spec": {"hostNetwork": True, "terminationGracePeriodSeconds": 0, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "3600"], **more}]}})
waiting = [silent.accept()[0] for _ in containers]
server.must("DELETE", "/api/v1/namespaces/big")
server.until("the deletion is stuck", lambda: len(reviewed) > 2)

code = terminate()
check(code == 0 and FORCED not in server.tail(1 << 20), f"the server stops in order: {code} {server.tail()}")
server.start()
left = [item["metadata"]["name"] for item in server.must("GET", MAPS + "?labelSelector=review")["items"]]
check(left == names[2:], f"the deletion has stopped where it was, and nothing has bypassed the webhook: {left}")
released.set()
server.until("the deletion resumes", lambda: server.admin("GET", "/api/v1/namespaces/big")[0] == 404)


def running():
    statuses = [s for pod in server.must("GET", PODS)["items"] for s in pod["status"].get("containerStatuses", [])]
    return statuses if len(statuses) == len(containers) and all("running" in s["state"] for s in statuses) else None


check(not any(s["restartCount"] for s in server.until("the containers run", running)), "no container was restarted")
reasons = {event["reason"] for event in server.must("GET", "/api/v1/namespaces/default/events")["items"]}
check(not reasons & {"Unhealthy", "FailedPostStartHook", "Killing"}, f"a cancelled probe or hook is no failure: {reasons}")
check(poll(lambda: server.kubectl("exec", "hook", "--", "cat", "/runs").split() == ["run", "run"]), "the interrupted hook runs again")
check(not server.must("GET", PODS + "/hook")["status"]["containerStatuses"][0]["ready"], "and its container is not ready meanwhile")
check(terminate() == 0, "the server stops again")

# A call that cannot be cancelled: the start reads a file that never ends.
pipe = server.dir + "/data/agent/node-ip"
os.remove(pipe)
os.mkfifo(pipe)
server.start(wait=False)


def open_for_writing():
    with contextlib.suppress(OSError):
        return os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)


require("the server reads the pipe", open_for_writing, explain=server.tail)
code = terminate()
check(code == -signal.SIGTERM and FORCED in server.tail(), f"a start that is stuck ends at the deadline: {code} {server.tail()}")
os.remove(pipe)
done()
