#!/usr/bin/env python3
"""Traefik's annotations and Middlewares on a running proxy, and ExternalName backends."""
import base64
import gzip
import json
import socket
import ssl
import subprocess
import threading
import zlib

from lib import check, done
from shop import CORE, INGRESSES, IP, Pod, Shop, ask, rule

TRAEFIK = "traefik.ingress.kubernetes.io/"
KINDS = "/apis/traefik.io/v1alpha1/namespaces/%s/"
PUBLISHED = "/api/v1/namespaces/kube-system/secrets/skerry-ingress-references"

s = Shop()
web, other = s.pod("web"), s.pod("other")


def middleware(name, ns="default", **spec):
    s.must("POST", KINDS % ns + "middlewares", {"apiVersion": "traefik.io/v1alpha1", "kind": "Middleware", "metadata": {"name": name}, "spec": spec})


def ingress(name, *middlewares, service="web", host=None, path="/", ns="default", port=80, **router):
    notes = {TRAEFIK + "router." + key: value for key, value in router.items()}
    if middlewares:
        notes[TRAEFIK + "router.middlewares"] = ", ".join(one if "@" in one else "default-%s@kubernetescrd" % one for one in middlewares)
    one = rule(host or name, service, path)
    one["http"]["paths"][0]["backend"]["service"]["port"]["number"] = port
    s.must("POST", INGRESSES % ns, {"metadata": {"name": name, "annotations": notes}, "spec": {"ingressClassName": "traefik", "rules": [one]}})


def annotate(path, notes):
    s.patch(path, {"metadata": {"annotations": notes}})


def login(credentials):
    return {"Authorization": "Basic " + base64.b64encode(credentials.encode()).decode()}


def reported(words):
    s.until("an event says: " + words, lambda: words in json.dumps(s.must("GET", "/api/v1/events")))


def scripted_pod(name, serve):
    """A Service whose pod runs serve(connection, head) for each connection."""
    listener = socket.create_server((IP, 0))

    def accept():
        while True:
            with listener.accept()[0] as connection:
                serve(connection, connection.recv(1 << 16).decode())
    threading.Thread(target=accept, daemon=True).start()
    s.service(name, listener.getsockname()[1])


ingress("plain")
s.serves("plain")
check(s.admin("GET", PUBLISHED)[0] == 404, "nothing is published for nodes while no Ingress needs it")
check(ask("plain", headers={"api_key": "1"}).said["headers"].get("api_key") == "1", "headers with underscores pass, as with Traefik")

print("a Middleware that comes, changes and goes")
ingress("late", "late")
reported("default-late@kubernetescrd (it does not exist)")
s.serves("late", status=503)
middleware("late", ipAllowList={"sourceRange": [IP]})
s.serves("late")
s.patch(KINDS % "default" + "middlewares/late", {"spec": {"ipAllowList": {"sourceRange": ["192.0.2.0/24"]}}})
s.serves("late", status=403)
s.must("DELETE", KINDS % "default" + "middlewares/late")
s.serves("late", status=503)

print("order, and passwords")
s.secret("users", {"users": "ann:" + subprocess.check_output(["openssl", "passwd", "-apr1", "right"], text=True)})
middleware("https", redirectScheme={"scheme": "https", "permanent": True})
middleware("login", basicAuth={"secret": "users", "headerField": "X-User", "removeHeader": True})
middleware("strip", stripPrefix={"prefixes": ["/app"]})
middleware("secured", chain={"middlewares": [{"name": "https"}, {"name": "login"}]})
ingress("shop", "secured", "strip")
s.serves("shop", status=301)
check(ask("shop", "/app/a?b").headers["Location"] == "https://shop/app/a?b", "the redirect comes before the password is asked for")
refused = ask("shop", "/app", login("ann:wrong"), over=s.secure("shop"))
check((refused.status, refused.headers["WWW-Authenticate"]) == (401, 'Basic realm="traefik"'), "a wrong password is refused")
said = ask("shop", "/app/a?b", {**login("ann:right"), "X_User": "root"}, b"body", over=s.secure("shop")).said
check(said["path"] == "/a?b" and said["headers"]["x-forwarded-prefix"] == "/app", "the right one passes, without the prefix")
check(said["headers"]["x-user"] == "ann" and not {"x_user", "authorization"} & set(said["headers"]), "the pod learns the user from the proxy alone")
s.secret("users", {"users": "bob:{PLAIN}new"})
s.until("a changed Secret takes effect", lambda: ask("shop", headers=login("bob:new"), over=s.secure("shop")).status == 200)
node = s.join("far")[2]
check([s.call("GET", path, cert=node)[0] for path in (PUBLISHED, CORE + "secrets/users")] == [200, 403], "a node reads what was published, not the Secret")

print("one Ingress for each entry point")
ingress("twin-http", "https", host="twin", entrypoints="web")
ingress("twin-https", "login", host="twin", entrypoints="websecure")
s.until("HTTPS gets the route with the password", lambda: ask("twin", over=s.secure("twin")).status == 401)
check(ask("twin").status == 301, "and HTTP the redirect")

print("a canary")
s.must("POST", INGRESSES % "default", {"metadata": {"name": "canary", "annotations": {
    "nginx.ingress.kubernetes.io/canary": "true", "nginx.ingress.kubernetes.io/canary-weight": "100",
    TRAEFIK + "router.middlewares": "default-login@kubernetescrd"}}, "spec": {"ingressClassName": "traefik", "rules": [rule("plain", "other", "/")]}})
reported("a canary gets no requests")
ingress("after-canary", "login")
s.serves("after-canary", status=401)
check(ask("plain").said["pod"] == "web", "it is not served without the Middleware that it names")

print("other namespaces")
s.namespace("guest")
s.service("web", web.port, ns="guest")
ingress("redirected", "https", ns="guest")
ingress("borrowed", "login", ns="guest")
s.serves("redirected", status=301)
reported("annotate middleware login skerry.io/calls-from=guest")
s.serves("borrowed", status=503)
annotate(KINDS % "default" + "middlewares/login", {"skerry.io/calls-from": "guest"})
s.serves("borrowed", status=401)

print("forwardAuth")
asked = []


def decide(connection, head):
    asked.append(head)
    connection.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\nRemote-User: ann\r\nSet-Cookie: session=2\r\nSet-Cookie: inner=1\r\n\r\n" if "session=1" in head else
                       b"HTTP/1.1 302 Found\r\nConnection: close\r\nLocation: https://login/\r\n\r\nsign in")


scripted_pod("sso", decide)
middleware("sso", forwardAuth={"address": "http://sso.default.svc.cluster.local/verify?x", "authResponseHeaders": ["Remote-User", "Remote-Groups"],
                               "addAuthCookiesToResponse": ["session"]})
ingress("office", "sso", "strip")
s.serves("office", status=302)
web.seen.clear()
answer = ask("office", "/app/a?b", body=b"x")
check((answer.headers["Location"], answer.text, web.seen) == ("https://login/", b"sign in", []), "a refusal goes to the client, and nothing to the pod")
check(all(part in asked[-1] for part in ("GET /verify?x ", "X-Forwarded-Method: POST", "X-Forwarded-Uri: /app/a?b", "X-Forwarded-Host: office")), "the Service learns what is asked for")
answer = ask("office", "/app/a", {"Cookie": "session=1", "Remote-User": "root", "Remote_Groups": "admins"}, b"body")
check(answer.said["headers"]["remote-user"] == "ann" and "remote_groups" not in answer.said["headers"] and web.seen == [("/a", 4)], "only it says who the user is")
check(answer.headers.get_all("Set-Cookie") == ["session=2"], "the cookies that are named reach the client")
ingress("intruder", "sso", ns="guest")
reported("Service default/sso does not allow calls from the namespace guest")
s.serves("intruder", status=500)

print("limits and compression")
middleware("rate", rateLimit={"average": 1, "period": "1h", "burst": 3})
middleware("small", buffering={"maxRequestBodyBytes": 10})
middleware("gzip", compress={})
middleware("digest", digestAuth={"secret": "users"})
middleware("pages", errors={"status": ["500"]})
for name in "rate", "small", "gzip", "digest", "pages":
    ingress(name, name)
s.serves("rate")
check([ask("rate").status for _ in range(3)] == [200, 200, 429], "a burst passes, and no more")
s.serves("small")
check([ask("small", body=bytes(size)).status for size in (10, 11)] == [200, 413], "buffering limits the body")
s.serves("gzip")
answer = ask("gzip", headers={"Accept-Encoding": "br, gzip", "Long": "a" * 5000})
check(json.loads(gzip.decompress(answer.text))["headers"]["long"] == "a" * 5000 and len(answer.text) < 1000, "a long response is compressed")
check(ask("gzip", headers={"Accept-Encoding": "gzip"}).said and ask("gzip", headers={"Long": "a" * 5000}).said, "a short one is not, nor one for a client without gzip")
scripted_pod("events", lambda connection, _: (connection.sendall(b"HTTP/1.1 200 OK\r\n\r\nfirst"), connection.recv(1)))
ingress("events", "gzip", service="events")


def first_event():
    with socket.create_connection((IP, 80), timeout=60) as connection:
        connection.sendall(b"GET / HTTP/1.0\r\nHost: events\r\nAccept-Encoding: gzip\r\n\r\n")
        reader = connection.makefile("rb")
        return b" 200 " in b"".join(iter(lambda: reader.readline().strip(), b"")) and zlib.decompressobj(31).decompress(reader.read1())


check(s.until("a stream begins", first_event) == b"first", "compression holds nothing back")
reported("Middleware default/digest: digestAuth")
reported("Middleware default/pages: errors")
s.serves("pages")
s.serves("digest", status=503)

print("annotations of Services")
s.certificate("pod")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(s.dir + "/pod.crt", s.dir + "/pod.key")
secure = s.pod("secure", tls=tls)
ingress("secure", service="secure")
s.serves("secure", status=502)
annotate(CORE + "services/secure", {TRAEFIK + "service.serversScheme": "https", TRAEFIK + "service.passhostheader": "false"})
s.serves("secure")
check(ask("secure").said["headers"]["host"] == "%s:%d" % (IP, secure.port), "without passhostheader the pod gets its own address")
annotate(CORE + "services/secure", {TRAEFIK + "service.serverstransport": "default-trusting@kubernetescrd"})
s.serves("secure", status=503)
s.must("POST", KINDS % "default" + "serverstransports", {
    "apiVersion": "traefik.io/v1alpha1", "kind": "ServersTransport", "metadata": {"name": "trusting"}, "spec": {"insecureSkipVerify": True}})
s.serves("secure")
s.service("pair", web.port, other.port)
annotate(CORE + "services/pair", {TRAEFIK + "service.sticky.cookie.name": "pod", TRAEFIK + "service.sticky.cookie.httponly": "true"})
ingress("pair", service="pair")
s.until("both pods answer", lambda: {ask("pair").said.get("pod") for _ in range(4)} == {"web", "other"})
cookie, attributes = s.until("a cookie is set", lambda: ask("pair").headers["Set-Cookie"]).split(";", 1)
check(attributes == " Path=/; HttpOnly" and len({ask("pair", headers={"Cookie": cookie}).said["pod"] for _ in range(6)}) == 1, "it keeps a client with its pod")

print("ExternalName")


def alias(name, host, port):
    s.must("POST", "/api/v1/namespaces/guest/services", {"metadata": {"name": name}, "spec": {"type": "ExternalName", "externalName": host}})
    ingress(name, service=name, ns="guest", port=port)


alias("inner", "other.default.svc.cluster.local", 80)
annotate(CORE + "services/other", {"skerry.io/auth-url-from": "*"})
reported("Service default/other does not allow calls from the namespace guest")
s.serves("inner", status=503)
annotate(CORE + "services/other", {"skerry.io/calls-from": "guest"})
s.until("a Service that has invited the namespace is reached", lambda: ask("inner").said.get("pod") == "other")

LAN = "192.168.77.5"
subprocess.run(["ip", "address", "add", LAN + "/32", "dev", "lo"], check=True)
printer, local = Pod("printer", address=LAN), Pod("local", address="127.0.0.1")
alias("printer", LAN, printer.port)
alias("local", "localhost", local.port)
alias("node", IP, 80)
reported("names the host %s, which its namespace may not call" % LAN)
s.serves("printer", status=503)
annotate("/api/v1/namespaces/guest", {"skerry.io/backend-hosts": "*, localhost"})
s.until("a host that an administrator has listed is reached", lambda: ask("printer").said.get("pod") == "printer")
reported("names the host localhost, which has a loopback")
check([ask(name).status for name in ("local", "node")] == [503, 503] and not local.seen, "loopback never is, and a node not by a wildcard")
annotate("/api/v1/namespaces/guest", {"skerry.io/backend-hosts": IP})
s.serves("node", status=508)
s.serves("printer", status=503)

published = s.must("GET", PUBLISHED)["metadata"]["resourceVersion"]
s.stop()
s.start()
s.serves("borrowed", status=401)
s.must("DELETE", CORE + "services/pair")
reported("default/pair does not exist")
check(s.must("GET", PUBLISHED)["metadata"]["resourceVersion"] == published, "a restart changes nothing that was published")

for ns in "default", "guest":
    s.must("DELETE", INGRESSES % ns)
s.until("what was published goes with the last Ingress", lambda: s.admin("GET", PUBLISHED)[0] == 404)
done()
