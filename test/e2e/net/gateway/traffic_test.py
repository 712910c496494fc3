#!/usr/bin/python3
"""Requests and connections through Gateways, each at an address of its own."""
import collections, grpc
from concurrent.futures import ThreadPoolExecutor
from gates import *

s = Gates()
s.wait_node()
pods = {name: s.pod(name) for name in ("one", "two", "three", "copy")}
s.certificate("shop")

s.gateway("first", listener("http"), listener("https", "HTTPS", 443, "shop", hostname="*.shop.example"))
s.address("first")
s.gateway("second")
header = {"headers": [{"name": "Version", "value": "two"}]}
s.route("paths", "first", at("/", "one"), at("/api", "two"), at("/api", "three", kind="Exact"), at("/", "two", match=header),
        at("/", "three", match={"method": "POST"}), at("/gone", "missing"))
s.route("named", "first", at("/only", "three"), hostnames=["a.shop.example"])
s.route("other", "second", at("/", "three"))
first, second = s.cluster_address("first"), s.cluster_address("second")

print("two Gateways on one port, and the order of matches")
s.answers(second, "any", "/", "three")
s.answers(first, "a.shop.example", "/only", "three")
for host, path, pod, more in (("any", "/", "one", {}), ("any", "/api", "three", {}), ("any", "/api/x", "two", {}), ("any", "/apix", "one", {}),
                              ("any", "/", "two", {"headers": {"version": "two"}}), ("any", "/", "three", {"headers": {"version": "two"}, "body": "x"}),
                              ("any", "/only", "one", {}), ("a.shop.example", "/else", "one", {}), ("any", "/gone", 500, {})):
    s.answers(first, host, path, pod, **more)
s.answers(first, "deep.a.shop.example", "/", "one", tls=s.context())

print("filters and weights")
edit = lambda kind, **edits: {"type": kind + "HeaderModifier", kind.lower() + "HeaderModifier": edits}
prefix = {"type": "ReplacePrefixMatch", "replacePrefixMatch": "/new"}
s.route("filters", "second",
        at("/edit", "one", filters=[edit("Request", set=[{"name": "a", "value": "1"}], remove=["b"]), edit("Response", add=[{"name": "c", "value": "3"}], set=[{"name": "d", "value": "4\n"}])]),
        at("/old", "one", filters=[{"type": "URLRewrite", "urlRewrite": {"hostname": "inner", "path": prefix}}]),
        at("/away", filters=[{"type": "RequestRedirect", "requestRedirect": {"hostname": "there", "path": prefix}}]),
        at("/mirror", "one", filters=[{"type": "RequestMirror", "requestMirror": {"backendRef": to("copy")}}]),
        at("/split", to("one", weight=3), to("two", weight=1), to("three", weight=0)),
        at("/sticky", to("one"), to("two"), sessionPersistence={"sessionName": "cart"}),
        at("/again", "three", retry={"codes": [503], "attempts": 2}),
        at("/cors", "one", filters=[{"type": "CORS", "cors": {"allowOrigins": ["https://*.example"], "allowMethods": ["PUT"]}}]),
        at("/silent", "one", timeouts={"request": "100ms"}),
        at("/guarded", "one", filters=[{"type": "ExtensionRef", "extensionRef": {"group": "x", "kind": "Guard", "name": "y"}}]))
answer = s.answers(second, "any", "/edit", "one", headers={"a": "0", "b": "2"})
check(answer.said["headers"]["a"] == "1" and "b" not in answer.said["headers"] and answer.headers["c"] == "3", "headers are changed both ways")
check(answer.headers["d"] == "4", "a value that ends in a line break, as YAML's | writes it, is served without it")
said = get(second, "any", "/old/x?y").said
check((said["path"], said["headers"]["host"]) == ("/new/x?y", "inner"), "host and path are rewritten")
check(s.answers(second, "any", "/away/x", 302).headers["Location"] == "http://there/new/x", "a redirect has the Gateway's port, not the node's")
s.until("a mirror gets its copy", lambda: get(second, "any", "/mirror") and pods["copy"].seen)
s.until("weights are exact", lambda: collections.Counter(get(second, "any", "/split").said["pod"] for _ in range(20)) == {"one": 15, "two": 5})
answer = get(second, "any", "/sticky")
cookie = {"Cookie": answer.headers["Set-Cookie"].split(";")[0]}
check({get(second, "any", "/sticky", headers=cookie).said["pod"] for _ in range(4)} == {answer.said["pod"]}, "a session stays with its backend")
check(get(second, "any", "/again", headers={"Status-Of-three": "503"}).status == 503 and pods["three"].seen.count(("/again", 0)) == 3, "a request is tried twice more")
answer = get(second, "any", "/cors", method="OPTIONS", headers={"Origin": "https://a.example", "Access-Control-Request-Method": "PUT"})
check(answer.headers["Access-Control-Allow-Methods"] == "PUT", "a browser's question is answered")
s.answers(second, "any", "/silent", 504)
s.answers(second, "any", "/guarded", 500)

print("gRPC beside HTTP")
till = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("till", {"echo": grpc.unary_unary_rpc_method_handler(lambda request, _: request)})])
s.service("till", till.add_insecure_port(IP + ":0"))
till.start()
s.route("till", "second", {"matches": [{"method": {"service": "till"}}], "backendRefs": [to("missing")]},
        {"matches": [{"method": {"service": "till", "method": "echo"}}], "backendRefs": [to("till")]}, kind="GRPCRoute")
with grpc.insecure_channel(second + ":80", [("grpc.enable_http_proxy", 0)]) as channel:
    def call(method):
        try:
            return channel.unary_unary("/till/" + method)(b"a", timeout=60)
        except grpc.RpcError as error:
            return error.code()
    s.until("a call goes by service and method", lambda: call("echo") == b"a")
    check(call("other") == grpc.StatusCode.UNAVAILABLE, "a missing backend is UNAVAILABLE")
s.answers(second, "any", "/till/echo", "three")
till.stop(0)

print("a ListenerSet")
s.patch(path_of("Gateway", "second"), {"spec": {"allowedListeners": {"namespaces": {"from": "Same"}}}})
s.make("ListenerSet", "more", parentRef={"name": "second"}, listeners=[listener("more", port=8080)])
s.make("HTTPRoute", "more", parentRefs=[{"kind": "ListenerSet", "name": "more"}], rules=[at("/", "two")])
s.answers(second, "any", "/", "two", port=8080)
s.has("ListenerSet", "more", Accepted="Accepted", Programmed="Programmed")

print("TLS towards pods and from clients")
s.certificate("inner")
s.certificate("client")
inner = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
inner.load_cert_chain(s.dir + "/inner.crt", s.dir + "/inner.key")
s.pod("safe", tls=inner)
for name in ("inner", "client"):
    s.must("POST", CORE + "configmaps", {"metadata": {"name": name}, "data": {"ca.crt": open("%s/%s.crt" % (s.dir, name)).read()}})
authority = lambda name: [{"group": "", "kind": "ConfigMap", "name": name}]
s.route("safe", "second", at("/safe", "safe"))
s.make("BackendTLSPolicy", "safe", targetRefs=[{"group": "", "kind": "Service", "name": "safe"}], validation={"hostname": "inner", "caCertificateRefs": authority("inner")})
s.answers(second, "any", "/safe", "safe")
s.patch(path_of("BackendTLSPolicy", "safe"), {"spec": {"validation": {"caCertificateRefs": authority("client")}}})
s.answers(second, "any", "/safe", 502)
s.patch(path_of("Gateway", "first"), {"spec": {"tls": {"frontend": {"default": {"validation": {"caCertificateRefs": authority("client")}}}}}})
s.answers(first, "a.shop.example", "/", 0, tls=s.context())
s.answers(first, "a.shop.example", "/", "one", tls=s.context((s.dir + "/client.crt", s.dir + "/client.key")))

print("streams")
echo = socket.socket(type=socket.SOCK_DGRAM)
echo.bind((IP, 0))
def echoes():
    while True:
        data, sender = echo.recvfrom(100)
        echo.sendto(data.upper(), sender)
threading.Thread(target=echoes, daemon=True).start()
s.must("POST", CORE + "services", {"metadata": {"name": "echo"}, "spec": {"ports": [{"port": 80, "protocol": "UDP"}]}})
s.must("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    "metadata": {"name": "echo", "labels": {"kubernetes.io/service-name": "echo"}}, "addressType": "IPv4",
    "ports": [{"port": echo.getsockname()[1], "protocol": "UDP"}], "endpoints": [{"addresses": [IP]}]})
s.gateway("streams", listener("tcp", "TCP", 7000), listener("udp", "UDP", 7000), listener("through", "TLS", 443, hostname="inner", tls={"mode": "Passthrough"}),
          listener("ended", "TLS", 443, "shop", hostname="ended"))
for section, kind, backend in (("tcp", "TCPRoute", "two"), ("udp", "UDPRoute", "echo"), ("through", "TLSRoute", "safe"), ("ended", "TLSRoute", "one")):
    s.route(section, "streams", {"backendRefs": [to(backend)]}, kind=kind, section=section)
streams = s.cluster_address("streams")
s.answers(streams, "any", "/", "two", port=7000)
s.answers(streams, "inner", "/", "safe", tls=s.context())
s.answers(streams, "ended", "/", "one", tls=s.context())
def datagram():
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(1)
        try:
            client.connect((streams, 7000))
            client.send(b"hello")
            return client.recv(100) == b"HELLO"
        except OSError:
            return False
s.until("a datagram is answered", datagram)
done()
