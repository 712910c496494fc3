#!/usr/bin/env python3
"""What the server makes of the Gateway API's objects, what nodes may read for them, and definitions from elsewhere."""
from gates import *

s = Gates(node=False)
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
CHARTER = "/api/v1/namespaces/kube-system/services/skerry-gateway"

features = [f["name"] for f in s.has("GatewayClass", "skerry", Accepted="Accepted")["supportedFeatures"]]
check("HTTPRoute" in features and features == sorted(features), "the class is there from the start, with its features in order")
threads = sh("cat", *glob.glob("/proc/%d/task/*/comm" % s.process.pid), check=False).stdout
check("gateway" not in threads and s.admin("GET", CHARTER)[0] == 404, "and nothing runs for it")

s.namespace("tenant")
s.service("web")
s.certificate("shop")
s.secret("private", {"password": "x"})
s.make("GatewayClass", "other", controllerName="example.com/other")
s.gateway("foreign", gatewayClassName="other")
everybody = {"namespaces": {"from": "All"}}
s.gateway("shop", listener("http", allowedRoutes=everybody), listener("https", "HTTPS", 443, "shop"), listener("bad", "HTTPS", 8443, "private"),
          infrastructure={"labels": {"tier": "front"}})
s.has("Gateway", "shop", Accepted="ListenersNotValid", Programmed="Programmed")
s.has("Gateway", "shop", part="bad", ResolvedRefs="!InvalidCertificateRef", Programmed="!Invalid")
check(s.status("Gateway", "foreign") == {} and s.status("GatewayClass", "other") == {}, "another controller's objects are left alone")
s.patch(path_of("Gateway", "shop"), {"spec": {"infrastructure": None}})
s.until("a label that the Gateway no longer asks for leaves its Service", lambda: "tier" not in s.must("GET", CORE + "services/gateway-shop")["metadata"]["labels"])

s.certificate("huge", key=("rsa:4224", "-pkeyopt", "rsa_keygen_primes:4"))
s.gateway("huge", listener("https", "HTTPS", 443, "huge"))
s.has("Gateway", "huge", part="https", ResolvedRefs="!InvalidCertificateRef")  # nodes would not use it
s.must("DELETE", path_of("Gateway", "huge"))

s.make("GatewayClass", "second", controllerName=s.must("GET", path_of("GatewayClass", "skerry"))["spec"]["controllerName"])
s.gateway("orphan", listener("http", "HTTP", 8081), gatewayClassName="second")
front = s.cluster_address("orphan")
s.must("DELETE", path_of("GatewayClass", "second"))
s.route("later", "orphan", at("/", to("web")))
s.has("HTTPRoute", "later", Accepted="Accepted")
check(s.cluster_address("orphan") == front, "a Gateway is still served after its class is deleted")
s.must("DELETE", CORE + "services/gateway-orphan")
s.until("and gets its Service back", lambda: s.admin("GET", CORE + "services/gateway-orphan")[0] == 200)
s.must("DELETE", path_of("HTTPRoute", "later"))
s.must("DELETE", path_of("Gateway", "orphan"))

print("across namespaces")
s.route("guest", "shop", at("/", to("web", namespace="default")), ns="tenant")
s.has("HTTPRoute", "guest", "tenant", Accepted="Accepted", ResolvedRefs="!RefNotPermitted")
s.gateway("thief", listener("https", "HTTPS", 443, tls={"certificateRefs": [{"name": "shop", "namespace": "default"}]}), ns="tenant")
s.has("Gateway", "thief", "tenant", part="https", ResolvedRefs="!RefNotPermitted")
s.make("ReferenceGrant", "web", **{"from": [{"group": GROUP, "kind": "HTTPRoute", "namespace": "tenant"}], "to": [{"group": "", "kind": "Service"}]})
s.has("HTTPRoute", "guest", "tenant", ResolvedRefs="ResolvedRefs")
token = s.account_token("tenant", role="edit")
check(s.call("GET", path_of("HTTPRoute", "guest", "tenant"), token=token)[0] == 200
      and s.call("PATCH", path_of("Gateway", "thief", "tenant") + "/status", {}, token=token, headers=MERGE)[0] == 403, "who may edit has routes, but no status")

print("nodes")
node = s.join("far")[2]
reads = lambda path: s.call("GET", path, cert=node)[0] == 200
plan = "/api/v1/namespaces/kube-system/configmaps/skerry-gateway-" + s.must("GET", path_of("Gateway", "shop"))["metadata"]["uid"]
check(reads(plan) and reads(CORE + "secrets/shop"), "a node reads the plan and the certificate")
check(not reads(CORE + "secrets/private"), "but no Secret that is named and is no certificate")

print("whose a name is")
s.route("till", "shop", at("/", "web"), hostnames=["till.lan"])
s.has("HTTPRoute", "till", Accepted="Accepted")
s.ingress("thief", "web", {"skerry.io/issuer": "cluster"}, host="till.lan", ns="tenant", tls=[{"secretName": "loot"}])
loot = lambda: s.admin("GET", "/api/v1/namespaces/tenant/secrets/loot")[0] == 200
s.until("the issuer decides", lambda: loot() or "till.lan: it belongs to another namespace" in s.kubectl("get", "events", "-n", "tenant"))
check(not loot(), "nobody else gets a certificate for the host of a route")
s.must("DELETE", INGRESSES % "tenant" + "/thief")

s.secret("long", {"tls.crt": open(s.dir + "/shop.crt").read() * 100, "tls.key": open(s.dir + "/shop.key").read()})
s.gateway("long", listener("https", "HTTPS", 443, "long"))
check("32 KiB" in json.dumps(s.has("Gateway", "long", part="https", ResolvedRefs="!InvalidCertificateRef")), "a huge chain is refused")

print("a name that is taken")
s.service("gateway-late")
s.gateway("late")
s.has("Gateway", "late", Programmed="!AddressNotAssigned")
check(s.must("GET", CORE + "services/gateway-late")["spec"]["type"] == "ClusterIP", "the Service that was there stays as it is")
s.must("DELETE", CORE + "services/gateway-late")
s.address("late")

print("no address before the load balancer has decided")
s.must("POST", "/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": "skerry-address-pools"}, "data": {"default": "addresses: [192.0.2.10-192.0.2.40]"}})
since = s.must("GET", path_of("Gateway"))["metadata"]["resourceVersion"]
for i in range(8):
    s.gateway("pooled-%d" % i)
for i in range(8):
    s.until("pooled-%d has an address of the pool" % i, lambda: s.status("Gateway", "pooled-%d" % i).get("addresses", [{}])[0].get("value", "").startswith("192.0.2."))
history = map(json.loads, s.kubectl("get", "--raw", path_of("Gateway") + "?watch=1&timeoutSeconds=1&resourceVersion=" + since).splitlines())
shown = [event["object"].get("status", {}) for event in history if event["object"]["metadata"]["name"].startswith("pooled")]
programmed = [status["addresses"][0]["value"] for status in shown if reasons(status).get("Programmed") == "Programmed"]
check(programmed and all(address.startswith("192.0.2.") for address in programmed), "none was Programmed with another one on the way: %s" % programmed)

print("the project's own definitions")
for plural in ("httproutes", "gateways"):
    theirs = s.must("GET", DEFINITIONS + plural + "." + GROUP)
    notes = {**theirs["metadata"]["annotations"], GROUP + "/channel": "standard"}
    for version in theirs["spec"]["versions"]:
        version["schema"]["openAPIV3Schema"]["description"] = "from upstream"
        if plural == "httproutes":  # the standard channel has no retries
            del version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["rules"]["items"]["properties"]["retry"]
    theirs = {"apiVersion": theirs["apiVersion"], "kind": theirs["kind"], "metadata": {"name": theirs["metadata"]["name"], "annotations": notes}, "spec": theirs["spec"]}
    with open(s.dir + "/theirs.json", "w") as f:
        json.dump(theirs, f)
    said = s.kubectl("apply", "--server-side", "-f", s.dir + "/theirs.json")
    check("serverside-applied" in said, "they are applied without force: " + said.strip())
RETRIES = {"HTTPRouteRetry", "HTTPRouteRetryBackendTimeout", "HTTPRouteRetryConnectionError"}
check(len(features) >= 48 and RETRIES < set(features), "Skerry's own definitions have all features")
s.until("the class reports only those of the installed ones",
        lambda: {f["name"] for f in s.status("GatewayClass", "skerry")["supportedFeatures"]} == set(features) - RETRIES)
s.stop()
s.start()
s.route("after", "shop", at("/", "missing"))
s.has("HTTPRoute", "after", Accepted="Accepted", ResolvedRefs="!BackendNotFound")
check("from upstream" in json.dumps(s.must("GET", DEFINITIONS + "httproutes." + GROUP)), "they stay, and Skerry goes on with them")

print("taking away")
s.must("DELETE", path_of("Gateway", "shop"))
s.until("a Gateway takes its Service and plan along", lambda: s.admin("GET", plan)[0] == s.admin("GET", CORE + "services/gateway-shop")[0] == 404)
s.until("and nodes read its certificate no more", lambda: not reads(CORE + "secrets/shop"))
s.until("its routes have no parent", lambda: s.status("HTTPRoute", "after")["parents"] == [])
s.stop()
s.argv.append("--disable=gateway")
s.start()
s.until("--disable gateway takes back the rest", lambda: s.admin("GET", CHARTER)[0] == s.admin("GET", CORE + "services/gateway-late")[0] == 404)
done()
