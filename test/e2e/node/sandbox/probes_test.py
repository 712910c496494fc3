#!/usr/bin/env python3
"""Probes and hooks behave as kubelet's, and those that hang delay no others (docs/workloads/pods.md)."""
import http.server
import os
import threading

import pods
from lib import Server, check, done, poll, temp_dir

PODS = "/api/v1/namespaces/default/pods/"
STAY = "trap 'exit 0' TERM; sleep 999 & wait"
HANGING = 18  # Each of these containers has two probes that never get a response.

requests = []  # (path, headers)
hanging = set()  # connections


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        requests.append((self.path, self.headers))
        if self.path.startswith("/hang"):
            hanging.add(self.connection)
            self.connection.recv(1)
            hanging.remove(self.connection)
            return
        status, headers, body = {
            "/large": (200, {}, b"x" * 3_000_000),
            "/encoded": (200, {"Content-Encoding": "br"}, b"not decoded"),
            "/cut": (200, {"Content-Length": "100"}, b"short"),
            "/away": (302, {"Location": "http://127.0.0.2:9/"}, b"moved"),
            "/app/start": (302, {"Location": "broken"}, b""),
            "/app/broken": (500, {}, b""),
            "/loop": (307, {"Location": "/loop"}, b""),
            "/hook": (500, {}, b""),
        }.get(self.path, (200, {}, b""))
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):  # A probe closes its connection after 10 KiB.
        pass


class PlainBackend(Backend):
    def finish_request(self, request, address):
        """Responds to a TLS handshake at once, as Go's server and nginx do."""
        if request.recv(1, 2) == b"\x16":  # MSG_PEEK
            request.recv(65536)
            request.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        else:
            super().finish_request(request, address)


s = Server(node=True)
backend = PlainBackend(("127.0.0.1", 0), Handler)
threading.Thread(target=backend.serve_forever, daemon=True).start()
s.wait_node()
s.account_token()


def get(path, **more):
    return {"httpGet": {"host": "127.0.0.1", "port": backend.server_port, "path": path, **more}}


def probed(name, handler, **more):
    return pods.shell(STAY, name=name, readinessProbe={**handler, "periodSeconds": 2, "timeoutSeconds": 30}, **more)


def container(pod, name):
    return next((c for c in s.must("GET", PODS + pod)["status"].get("containerStatuses", []) if c["name"] == name), {})


def events(name, reason):
    return [e["message"] for e in s.must("GET", "/api/v1/namespaces/default/events")["items"]
            if e["reason"] == reason and e["involvedObject"].get("fieldPath", "").endswith(name)]


def expect_event(name, reason, text):
    check(poll(lambda: any(text in message for message in events(name, reason))), f"{name} {reason}: {text} {events(name, reason)}")


def headers_of(path):
    return s.until("a request for " + path, lambda: next((headers for seen, headers in requests if seen == path), None))


hang = {**get("/hang"), "timeoutSeconds": 3600}
pods.make(s, "stuck", *(pods.shell(STAY, name=f"c{n}", livenessProbe=hang, readinessProbe=hang) for n in range(HANGING)),
          pods.shell(STAY, name="last", lifecycle={"postStart": get("/hang")}))
s.until("all probes and the hook of one pod hang at once", lambda: len(hanging) == 2 * HANGING + 1)

custom = [{"name": "Accept", "value": ""}, {"name": "Host", "value": "app.example"}, {"name": "user-agent", "value": "mine"}]
READY = [probed("large", get("/large")), probed("encoded", get("/encoded")), probed("away", get("/away")),
         probed("spaces", get("a b?c=d#e")), probed("custom", get("/custom", httpHeaders=custom)),
         probed("variable", {"exec": {"command": ["test", "$(COLOR)", "=", "blue"]}}, env=[{"name": "COLOR", "value": "blue"}])]
NOT_READY = [probed("relative", get("/app/start")), probed("loop", get("/loop")), probed("cut", get("/cut")),
             probed("tls", get("/", scheme="HTTPS")), probed("port", get("/", port="absent"))]
pods.make(s, "probed", *READY, *NOT_READY)
for one in READY:
    check(poll(lambda: container("probed", one["name"]).get("ready")), one["name"] + " becomes ready meanwhile")
expect_event("{away}", "ProbeWarning", "Readiness probe warning: Probe terminated redirects, Response body: moved")
expect_event("{relative}", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 500")
expect_event("{loop}", "Unhealthy", 'Readiness probe failed: Get "/loop": stopped after 10 redirects')
expect_event("{cut}", "Unhealthy", "Readiness probe errored and resulted in failure state: ")
expect_event("{tls}", "Unhealthy", "http: server gave HTTP response to HTTPS client")
expect_event("{port}", "Unhealthy", "Readiness probe errored and resulted in unknown state: port absent not found")
check(not any(container("probed", one["name"])["ready"] for one in NOT_READY), "those with an Unhealthy event are not ready")
sent = dict(headers_of("/a%20b?c=d"))
check(sent == {"Host": f"127.0.0.1:{backend.server_port}", "User-Agent": "kube-probe/1.36", "Accept": "*/*", "Connection": "close"},
      f"a probe sends kubelet's headers: {sent}")
sent = {name.lower(): value for name, value in headers_of("/custom").items()}
check(sent == {"host": "app.example", "user-agent": "mine", "connection": "close"}, f"httpHeaders replace and remove them: {sent}")
s.must("DELETE", PODS + "probed")

secret = [{"name": "Authorization", "value": "Bearer secret"}]
pods.make(s, "hooked", pods.shell(STAY, name="status", lifecycle={"postStart": get("/hook")}),
          pods.shell(STAY, name="fallback", lifecycle={"postStart": get("/fallback", scheme="HTTPS", httpHeaders=secret)}),
          pods.shell(STAY, name="socket", lifecycle={"postStart": {"tcpSocket": {"port": 9}}}),
          pods.shell(STAY, name="refused", lifecycle={"postStart": get("/", port=9)}))
expect_event("{refused}", "FailedPostStartHook", "PostStartHook failed")
check(poll(lambda: all(container("hooked", name).get("ready") for name in ("status", "fallback"))), "a hook succeeds with any HTTP status")
check(poll(lambda: container("hooked", "socket").get("ready")) and not events("{socket}", "FailedPostStartHook"), "a tcpSocket hook does nothing")
check(headers_of("/hook")["User-Agent"] == "kube-lifecycle/1.36", "hooks have their own user agent")
expect_event("", "LifecycleHTTPFallback", "got HTTP response, retry with HTTP succeeded")
check("Authorization" not in headers_of("/fallback"), "credentials for HTTPS are not sent over HTTP")

s.must("DELETE", PODS + "stuck")
check(poll(lambda: not hanging), "requests that hang are cancelled when their containers stop")

# The main container exits only after the sidecar's preStop hook has run, and the sidecar must outlive it.
shared = temp_dir()
mounts = [{"name": "shared", "mountPath": "/shared"}]
MAIN = "trap 'until test -e /shared/hook; do sleep 0.1; done; sleep 1; touch /shared/main; exit' TERM; touch /shared/up; sleep 999 & wait"
sidecar = pods.shell("trap 'cp /shared/main /shared/sidecar; exit' TERM; touch /shared/side; sleep 999 & wait", name="sidecar", restartPolicy="Always",
                     volumeMounts=mounts, lifecycle={"preStop": {"exec": {"command": ["touch", "/shared/hook"]}}})
pods.make(s, "ordered", pods.shell(MAIN, volumeMounts=mounts), initContainers=[sidecar], terminationGracePeriodSeconds=600,
          volumes=[{"name": "shared", "hostPath": {"path": shared}}])
s.until("a pod with a sidecar runs", lambda: set(os.listdir(shared)) == {"up", "side"})
s.must("DELETE", PODS + "ordered")
check(poll(lambda: os.path.exists(shared + "/sidecar")), "a sidecar's preStop hook runs at once, and its stop signal comes last")
done()
