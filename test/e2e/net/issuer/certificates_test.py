#!/usr/bin/env python3
"""Certificates of the cluster's own authority, and of two real ACME servers (pebble) that validate through the node's proxy."""
import os, sys, tempfile
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../gateway")
from gates import *

TOOLS = os.path.dirname(os.path.abspath(IMAGES)) + "/bin/"
ISSUER, MAC = "skerry.io/issuer", secrets.token_urlsafe(32)
here = tempfile.mkdtemp()
atexit.register(shutil.rmtree, here)
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
   "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", here + "/key", "-out", here + "/crt")


def directory(name, port, **more):
    return {"name": name, "directory": "https://127.0.0.1:%d/dir" % port, "caFile": here + "/crt", **more}


with open(here + "/issuers", "w") as f:
    json.dump([directory("acme", 14000, ordersPerWeek=2), directory("http", 14000), directory("alpn", 14000, challenge="tls-alpn-01"),
               directory("brief", 14001, keyID="shop", macKey=MAC, ordersPerWeek=1000)], f)
s = Gates("--issuers-file", here + "/issuers", "--acme-email", "ann@shop.example")
s.explain = lambda: s.kubectl("get", "events", "-A", check=False) + s.tail(2000) + sh("sh", "-c", "tail -n 20 %s/*.log" % here).stdout


def run(name, *argv, **env):
    process = subprocess.Popen([TOOLS + argv[0], *argv[1:]], env=env, stdout=open("%s/%s.log" % (here, name), "w"), stderr=subprocess.STDOUT)
    atexit.register(lambda: (process.kill(), process.wait()))


def pebble(port, **more):
    """It refuses one nonce in five, and validates each order anew."""
    with open("%s/%d.json" % (here, port), "w") as f:
        json.dump({"pebble": {"listenAddress": "127.0.0.1:%d" % port, "managementListenAddress": "127.0.0.1:%d" % (port + 1000),
                              "certificate": here + "/crt", "privateKey": here + "/key", "httpPort": 80, "tlsPort": 443, **more}}, f)
    run(port, "pebble", "-strict", "-config", f.name, "-dnsserver", "127.0.0.1:8053", PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="20", PEBBLE_AUTHZREUSE="0")


def point(host, address):
    return ask("dns", "/add-a", body=json.dumps({"host": host, "addresses": [address]}), over=http.client.HTTPConnection("127.0.0.1", 8055)).status == 200


def wish(host, issuer, ns="default", notes={}, secret=None, names=None):
    s.ingress(host, "web", {ISSUER: issuer, **notes}, ns=ns, tls=[{"hosts": names or [host], "secretName": secret or host}])


def data(secret, key, ns="default"):
    code, found = s.admin("GET", "/api/v1/namespaces/%s/secrets/%s" % (ns, secret))
    return base64.b64decode(found["data"].get(key, "")).decode() if code == 200 else ""


def told(words, ns="default"):
    return any(words in event["message"] for event in s.must("GET", "/api/v1/namespaces/%s/events" % ns)["items"])


def trusted(host, authority):
    try:
        ssl.create_default_context(cadata=authority).wrap_socket(socket.create_connection((IP, 443), timeout=60), server_hostname=host).close()
        return True
    except OSError:
        return False


def shown(host):
    return s.secure(host).sock.getpeercert(True)


run("dns", "pebble-challtestsrv", "-defaultIPv4", IP, "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "")
s.wait_node()
s.pod("web")
s.namespace("rival")
s.until("the test's DNS server is there", lambda: point("lost.example.com", "0.0.0.1"))

# ---- Gateways, with nothing but the listener that waits for its certificate; the directory is not there yet
for issuer in "alpn", "http":
    host = issuer + ".gateway.example.com"
    s.gateway(issuer, listener("https", "HTTPS", 443, host, hostname=host))
    s.patch(path_of("Gateway", issuer), {"metadata": {"annotations": {ISSUER: issuer}}})
s.until("a directory that is away is told", lambda: "IssuerAway" in s.kubectl("get", "events"))
pebble(14000)
pebble(14001, certificateValidityPeriod=5, externalAccountBindingRequired=True, externalAccountMACKeys={"shop": MAC})
for issuer in "alpn", "http":
    s.until("a Gateway's Secret is filled by %s when the directory comes" % issuer, lambda: data(issuer + ".gateway.example.com", "tls.crt"))
    s.has("Gateway", issuer, part="https", ResolvedRefs="ResolvedRefs")

# ---- the cluster's own authority
s.secret("mine", {"tls.crt": "mine"})
wish("till.lan", "cluster")
wish("mine.lan", "cluster", secret="mine")
wish("bank.com", "cluster")
authority = s.until("the cluster's authority fills a Secret", lambda: data("till.lan", "ca.crt"))
s.until("who trusts its ca.crt trusts the host", lambda: trusted("till.lan", authority))
check(authority not in open(s.dir + "/data/server/tls/server-ca.crt").read() + open(s.dir + "/data/server/tls/client-ca.crt").read(), "it is none of the API's authorities")
s.until("a Secret of somebody else's is told of", lambda: told("Secret mine: Skerry did not write it"))
s.until("so is a name of the internet", lambda: told("bank.com: it is in none of the issuer's domains"))
wish("rival.lan", "cluster", ns="rival", names=["till.lan"])
s.until("and the host of another namespace", lambda: told("till.lan: it belongs to another namespace", "rival"))
check(data("mine", "tls.crt") == "mine" and not data("bank.com", "tls.crt") and not data("rival.lan", "tls.crt", "rival"), "none of them gets a certificate")
first = shown("till.lan")
s.must("DELETE", CORE + "secrets/till.lan")
s.until("a Secret that is deleted comes back", lambda: trusted("till.lan", authority) and shown("till.lan") != first)

# ---- ACME
wish("shop.example.com", "acme", notes={"force-ssl-redirect": "true", "whitelist-source-range": "192.0.2.0/24", "auth-type": "basic", "auth-secret": "none"})
s.until("HTTP-01, behind all that could keep a validation out", lambda: data("shop.example.com", "tls.crt"))
root = s.call("GET", "/roots/0", port=15000)[1]
s.until("and is shown, with its chain", lambda: trusted("shop.example.com", root))
wish("alpn.example.com", "alpn")
s.until("TLS-ALPN-01", lambda: trusted("alpn.example.com", root))
tried = open(here + "/14000.log").read()
check("http://shop.example.com" in tried and "http://alpn.example.com" not in tried, "for which pebble has not asked by HTTP")

wish("brief.example.com", "brief")
s.until("a directory that wants its accounts bound", lambda: data("brief.example.com", "tls.crt"))
s.until("its certificate is shown", lambda: b"brief.example.com" in shown("brief.example.com"))
kept, first, answers = s.secure("brief.example.com"), shown("brief.example.com"), []
s.until("and renewed", lambda: answers.append(ask("brief.example.com", over=kept).status) or shown("brief.example.com") != first)
check(set(answers) == {200} and ask("brief.example.com", over=kept).status == 200, "while a connection goes on")
s.must("DELETE", INGRESSES % "default" + "/brief.example.com")

wish("thief.example.com", "alpn", ns="rival", names=["http.gateway.example.com"])
s.until("a Gateway's host is nobody else's", lambda: told("http.gateway.example.com: it belongs to another namespace", "rival"))

wish("lost.example.com", "acme")
s.until("a name that leads elsewhere fails, in the directory's words", lambda: told("lost.example.com was not validated: connection"))
wish("third.example.com", "acme")
s.until("a namespace has only so many orders", lambda: told("has reached its limit of 2 orders a week"))
wish("rival.example.com", "acme", ns="rival")
s.until("which costs another nothing", lambda: data("rival.example.com", "tls.crt", "rival"))
s.until("no challenge is left", lambda: s.admin("GET", "/api/v1/namespaces/kube-system/services/skerry-challenges")[0] == 404)

certificate = data("shop.example.com", "tls.crt")
s.must("DELETE", CORE + "events")
s.stop()
s.start()
s.until("a restart forgets nothing of that", lambda: told("has reached its limit of 2 orders a week"))
check(data("shop.example.com", "tls.crt") == certificate and not data("third.example.com", "tls.crt"), "and renews nothing")
done()
