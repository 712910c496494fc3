#!/usr/bin/env python3
"""Before a request: other ports, both families, PROXY protocol, trusted proxies, passthrough, resumption, client certificates, the log."""
import struct, urllib.parse
from shop import *

BALANCER, PROXY = "127.0.0.2", "127.0.0.3"
s = Shop("--ingress-http-port=8080", "--ingress-https-port=8443", "--ingress-access-log",
         "--ingress-proxy-protocol-from=" + BALANCER, "--ingress-forwarded-from=%s,10.9.0.0/16" % PROXY)
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"


def dial(port=8080, source="127.0.0.1", first=b""):
    sock = socket.create_connection(("::1" if ":" in source else "127.0.0.1", port), 60, (source, 0))
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.sendall(first)
    return sock


def get(host, sock, path="/", **headers):
    connection = http.client.HTTPConnection(host)
    connection.sock = sock
    return ask(host, path, {name.replace("_", "-"): value for name, value in headers.items()}, over=connection) if sock else Unanswered


def told(answer, name="x-forwarded-for"):
    return answer.said.get("headers", {}).get(name)


def client(certificate=None, version=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if certificate:
        context.load_cert_chain("%s/%s.crt" % (s.dir, certificate), "%s/%s.key" % (s.dir, certificate))
    if version:
        context.maximum_version = version
    return context


def tls(name, context=None, session=None, **how):
    try:
        return (context or client()).wrap_socket(dial(8443, **how), server_hostname=name, session=session)
    except OSError:
        return None


def whole(sock):
    try:
        return sock.makefile("rb").read()
    except ConnectionResetError:
        return b""


def until_open(what, condition):
    def tried():
        try:
            return condition()
        except OSError:
            return False
    s.until(what, tried)


web = s.pod("web")
s.ingress("web", "web")
s.certificate("shop")
s.ingress("shop", "web", tls=[{"secretName": "shop"}])
until_open("the ports are those of the settings", lambda: get("web", dial()).status == 200 and get("shop", tls("shop")).status == 200)
check(ask("web").status == 0 and told(get("web", dial()), "x-forwarded-port") == "8080", "and 80 stays closed")
check([get(host, dial()).getheader("Location") for host in ("shop:8080", "shop")] == ["https://shop:8443/", "https://shop/"],
      "a redirect names the port to who has named one")
check(told(get("web", dial())) == "127.0.0.1", "an IPv4 client is not told as ::ffff:")
if os.path.exists("/proc/net/if_inet6"):
    check(told(get("web", dial(source="::1"))) == "::1", "IPv6 is served")
else:
    print("skipped: this kernel has no IPv6")

# Whose word counts.
line = b"PROXY TCP4 203.0.113.5 198.51.100.1 5000 80\r\n"
block = SIGNATURE + b"\x21\x21\0\x2b" + b"".join(socket.inet_pton(socket.AF_INET6, a) for a in ("2001:db8::5", "2001:db8::1"))
block += struct.pack("!HH", 5000, 443) + b"\x04\0\x04pads"
check(told(get("web", dial(source=BALANCER, first=line))) == "203.0.113.5", "a balancer tells the client by version 1")
answer = get("shop", tls("shop", source=BALANCER, first=block))
check((told(answer), told(answer, "x-forwarded-port")) == ("2001:db8::5", "443"), "and by version 2, before TLS")
check(told(get("web", dial(source=BALANCER, first=SIGNATURE + b"\x20\0\0\0"))) == BALANCER, "its health check is its own")
check(get("web", dial(source=BALANCER)).status == 0, "it has to tell")
check(get("web", dial(first=line)).status // 100 in (4, 5), "others cannot")
hops = "6.6.6.6, 203.0.113.6, 10.9.1.1"
check(told(get("web", dial(), X_Forwarded_For=hops)) == "127.0.0.1", "X-Forwarded-For of a client is dropped")
kept = dial(source=PROXY)
check([told(get("web", kept, X_Forwarded_For=hops)), told(get("web", kept))] == ["203.0.113.6", PROXY],
      "of a trusted proxy it counts as far as it is trusted, and for one request")
check(get("shop", kept, X_Forwarded_Proto="https").status == 200, "which may have ended TLS")


def agrees(group):
    return sh("openssl", "s_client", "-connect", "127.0.0.1:8443", "-tls1_3", "-groups", group, check=False, input="").returncode == 0


check(agrees("P-256") and not agrees("ffdhe8192"), "a client cannot choose a costly group")

# Resumption.
for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
    context = client(version=version)
    first = tls("shop", context)
    get("shop", first)
    check(tls("shop", context, first.session).session_reused, "a session of %s is resumed" % version.name)
    check(not tls("web", context, first.session).session_reused, "but not under another name")


# Client certificates. Each of these is its own authority.
def trust(secret, name):
    s.secret(secret, {"ca.crt": open("%s/%s.crt" % (s.dir, name)).read()})


ann = s.certificate("ann")
s.certificate("eve")
trust("staff", "ann")
trust("gang", "eve")
s.ingress("den", "web", {"auth-tls-secret": "gang"})
s.ingress("lax", "web", {"auth-tls-secret": "default/staff", "auth-tls-verify-client": "optional"})
s.ingress("lost", "web", {"auth-tls-secret": "missing"})
s.ingress("till", "web", {"auth-tls-secret": "staff", "auth-tls-pass-certificate-to-upstream": "true"})
s.until("a certificate of the authority lets in", lambda: get("till", tls("till", client("ann"))).status == 200)
s.until("at each host of its own", lambda: get("den", tls("den", client("eve"))).status == 200)
answer = get("till", tls("till", client("ann")), ssl_client_subject_dn="CN=boss")
check((told(answer, "ssl-client-verify"), told(answer, "ssl-client-subject-dn")) == ("SUCCESS", "CN=ann") and
      ssl.PEM_cert_to_DER_cert(urllib.parse.unquote(told(answer, "ssl-client-cert"))) == ann, "pods are told who it is")
check(not told(get("web", dial(), ssl_client_verify="SUCCESS"), "ssl-client-verify"), "which no client can say himself")
check([get("till", tls("till", client(who))).status for who in (None, "eve")] == [0, 0], "none does not, nor another's")
check(told(get("lax", tls("lax")), "ssl-client-verify") == "NONE" and get("lax", tls("lax", client("eve"))).status == 0, "optional")
check(get("lost", tls("lost", client("ann"))).status == 0, "without the authority nobody gets in")
check([get("till", tls(name, client(who))).status for name, who in [("shop", None), (None, None), ("lax", None), ("den", "eve")]] == [421] * 4,
      "another SNI is no way around")
check(get("web", tls("den", client("eve"))).status == 421, "nor does one host's authority vouch at another")
check([get("till", dial(), path).status for path in ("/", "/.well-known/acme-challenge/x")] == [308, 308], "nor is plain HTTP")
check(get("till", dial(source=PROXY), X_Forwarded_Proto="https").status == 421, "nor a proxy's word")
for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
    context = client(version=version)
    first = tls("web", context)
    get("web", first)
    check(get("till", tls("till", context, first.session)).status == 0, "nor a resumed session of " + version.name)
kept = tls("till", client("ann"))
check(get("till", kept).status == 200, "a connection is open")
trust("staff", "eve")
s.until("and is not served any more under another authority", lambda: get("till", kept).status == 421)

# Passthrough.
plain = socket.create_server((IP, 0))
plain.settimeout(60)
s.service("plain", plain.getsockname()[1])
inner = s.certificate("inner")
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(s.dir + "/inner.crt", s.dir + "/inner.key")
secure = s.pod("inner", tls=context)
with socket.create_server((IP, 0)) as dead:
    s.must("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
        "metadata": {"name": "dead", "labels": {"kubernetes.io/service-name": "inner"}},
        "addressType": "IPv4", "ports": [{"port": dead.getsockname()[1]}], "endpoints": [{"addresses": [IP]}]})
s.ingress("plain", "plain", {"ssl-passthrough": "true", "skerry.io/proxy-protocol": "v1"})
s.ingress("guarded", "inner", {"ssl-passthrough": "true", "auth-type": "basic", "auth-secret": "users"})
s.ingress("inner", "inner", {"ssl-passthrough": "true", "denylist-source-range": "127.0.0.9"})
s.until("passthrough shows the pod's own certificate", lambda: (sock := tls("inner")) and sock.getpeercert(True) == inner)
check(all(get("inner", tls("inner")).status == 200 for _ in range(4)), "a pod that refuses is passed over")
check(not tls("inner", source="127.0.0.9"), "source ranges hold")
check([get("inner", tls("shop")).status, get("inner", dial()).status] == [421, 308], "its requests are not taken any other way")
check(get("guarded", tls("guarded")).status == 503, "with a password, which nobody would ask for, it is closed")

sock = tls("inner")
sock.sendall(b"GET /flood HTTP/1.1\r\nHost: inner\r\n\r\n")
s.until("a client that does not read holds the pod up", lambda: secure.held_up)
check(len(whole(sock).partition(b"\r\n\r\n")[2]) == FLOOD, "and loses nothing")

message = client_hello("plain")[5:]
hello = b"".join(b"\x16\3\1" + struct.pack("!H", len(message[i:i + 3])) + message[i:i + 3] for i in range(0, len(message), 3))
sock = dial(8443)
for i in range(0, len(hello), 50):
    sock.sendall(hello[i:i + 50])
    get("web", dial())  # so the proxy has seen that piece
sock.sendall(b"more")
sock.shutdown(socket.SHUT_WR)
with plain.accept()[0] as pod:
    pod.settimeout(60)
    check(whole(pod) == b"PROXY TCP4 127.0.0.1 127.0.0.1 %d 8443\r\n" % sock.getsockname()[1] + hello + b"more",
          "a hello in many records and segments arrives as it was, behind a PROXY header, and so does its end")
    pod.sendall(b"still open")
check(whole(sock) == b"still open", "the other direction goes on")
check(whole(dial(8443, first=b"GET / HTTP/1.1\r\n\r\n")) == b"", "what is no TLS is closed")

# The log.
def logged(**wanted):
    with open(s.dir + "/log/skerry-ingress/access.log") as f:
        return [one for one in (json.loads(text) for text in f if text.endswith("\n")) if wanted.items() <= one.items()]


agent = '"},\t{"x":"\\ \xff'
answer = get("web", dial(source=BALANCER, first=line), "/logged?token=secret", User_Agent=agent)
s.until("a request is a line of the log, whatever it says", lambda: logged(
    client="203.0.113.5", host="web", path="/logged", agent=agent, status=200, bytes=len(answer.text)))
s.until("and so is a relayed connection", lambda: logged(protocol="TCP", service="default/plain", bytes=10))
done()
