#!/usr/bin/env python3
"""Canaries, mirrors and their metrics; the annotations that protect; a rolling update under load."""
from concurrent.futures import ThreadPoolExecutor
from shop import *

s = Shop()
stable, canary, shadow, door = map(s.pod, ("stable", "canary", "shadow", "door"))
for name in ("stable", "canary", "shadow", "door"):
    s.ingress(name, name)
    s.serves(name)


def counts(service):
    return s.must("GET", "/api/v1/nodes/node-1/proxy/stats/requests?seconds=600&service=default/" + service)["byClass"]


s.ingress("next", "canary", host="stable", notes={
    "canary": "true", "canary-weight": "15", "canary-by-header": "Canary", "canary-by-cookie": "canary",
    "skerry.io/mirror-service": "shadow", "skerry.io/mirror-percent": "25", "skerry.io/mirror-match": "^POST /order"})
s.until("a header leads to the canary", lambda: ask("stable", headers={"Canary": "always"}).said["pod"] == "canary")
check(ask("stable", headers={"Cookie": "a=b; canary=always"}).said["pod"] == "canary", "so does a cookie")
failed = counts("canary")[4], counts("shadow")[4]
pods = [ask("stable", "/order", {"Status-Of-canary": "500", "Status-Of-shadow": "500"}, b"abc").said["pod"] for _ in range(100)]
check((pods.count("stable"), pods.count("canary")) == (85, 15), "and exactly 15 of 100 other requests")
s.until("the errors of canary and mirror are counted", lambda: (counts("canary")[4] - failed[0], counts("shadow")[4] - failed[1]) == (15, 25))
check(shadow.seen[1:] == [("/order", 3)] * 25, "a quarter of those that match were mirrored, with their bodies")

s.secret("users", {"auth": "ann:" + sh("openssl", "passwd", "-apr1", "a password longer than its digest").stdout +
                   "cy:$2y$08$abcdefghijklmnopqrstuuDhTyj/ncqnLTTRGGvUpBz0U8HJJSJ8u"})
s.service("pair", stable.port, canary.port, 1)  # nobody listens at the last
for name, notes in {"basic": {"auth-type": "basic", "auth-secret": "users"}, "inside": {"whitelist-source-range": "192.0.2.0/24"},
                    "asks": {"auth-url": "http://door.default.svc.cluster.local/may", "auth-response-headers": "User"},
                    "mutual": {"auth-tls-match-cn": "CN=ann"}, "small": {"proxy-body-size": "1k", "limit-rate": "1"}, "hasty": {"proxy-read-timeout": "1"}}.items():
    s.ingress(name, "stable", notes)
s.ingress("sticky", "pair", {"affinity": "cookie"})
s.ingress("lost", "nowhere")
s.serves("basic", status=401)
check([ask("basic", headers={"Authorization": b"Basic " + base64.b64encode(said)}).status
       for said in (b"ann:a password longer than its digest", b"ann:", b"bob:")] == [200, 401, 401], "but not to who knows the password")
with ThreadPoolExecutor(8) as browser:
    check(list(browser.map(lambda said: ask("basic", headers={"Authorization": b"Basic " + base64.b64encode(said)}, body=b"x").status,
                           [b"cy:slow", b"cy:fast"] * 4)) == [200, 401] * 4, "also by bcrypt, for many requests at once")
s.serves("inside", status=403)
s.serves("asks")
check(ask("asks", headers={"User": "root"}, body=b"x").said["headers"]["user"] == "ann", "auth-url says who it is")
check([ask("asks", headers={"Status-Of-door": code}).status for code in ("401", "403", "302")] == [401, 403, 500], "and who stays out")
s.namespace("guests")
s.service("stable", stable.port, ns="guests")
s.ingress("guest", "stable", {"auth-url": "http://door.default.svc.cluster.local/may"}, ns="guests")
s.serves("guest", status=500)
s.patch(CORE + "services/door", {"metadata": {"annotations": {"skerry.io/auth-url-from": "shop, guests"}}})
s.serves("guest")
s.ingress("sso", "stable", {"auth-url": "https://$host/oauth2/auth"})
s.serves("sso", status=503)
s.ingress("oauth2", "door", host="sso", path="/oauth2")
s.serves("sso")
check(ask("sso", headers={"Status-Of-door": "403"}).status == 403, "auth-url may be another path of the host")
s.ingress("rare", "stable", {"limit-rpm": "1", "limit-burst-multiplier": "2"})
s.serves("rare")
check([ask("rare").status for _ in range(5)][::4] == [200, 503], "a client has its rate")
s.ingress("narrow", "stable", {"limit-connections": "1"})
s.serves("narrow")
with socket.create_connection((IP, 80)) as waiting:
    waiting.sendall(b"GET /silent HTTP/1.1\r\nHost: narrow\r\n\r\n")
    s.until("a request waits", lambda: ("/silent", 0) in stable.seen)
    check(ask("narrow").status == 503, "and takes the client's one place")
s.serves("narrow")
s.serves("mutual", status=503)
s.serves("lost", status=503)
s.until("events name what is not honoured or missing", lambda: all(map(s.told, ("auth-tls-match-cn", "limit-rate", "nowhere does not exist"))))
s.serves("small")
check([ask("small", body=body).status for body in (bytes(1024), bytes(1025), [bytes(1000)] * 2)] == [200, 413, 413], "bodies have their limit")
s.serves("hasty", "/silent", 504)
s.until("pods take turns", lambda: {ask("sticky", body=b"x").said.get("pod") for _ in range(6)} == {"stable", "canary"})
check(counts("pair")[4] == 0, "and one that refuses costs no POST")
first = ask("sticky")
cookie = {"Cookie": first.headers["Set-Cookie"].split(";")[0]}
check({ask("sticky", headers=cookie).said["pod"] for _ in range(6)} == {first.said["pod"]}, "a cookie keeps a client with its pod")

s.deploy("web", "mkdir /w; hostname >/w/index.html; trap 'kill $!; exec sleep 9' TERM; httpd -f -p 8080 -h /w & wait", replicas=2,
         readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1})
s.must("POST", CORE + "services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
s.ingress("web", "web")
s.serves("web")
s.until("both pods answer", lambda: ask("web").text != ask("web").text)
old, answers, enough = {pod["metadata"]["name"] for pod in s.pods("web")}, [], threading.Event()


def load():
    while not enough.wait(0.005):
        answers.append(ask("web").status)


clients = [threading.Thread(target=load, daemon=True) for _ in range(4)]
for client in clients:
    client.start()
s.kubectl("rollout", "restart", "deploy/web")
s.until("the pods are replaced", lambda: not old & {pod["metadata"]["name"] for pod in s.pods("web")})
enough.set()
for client in clients:
    client.join()
check(set(answers) == {200}, "and none of %d requests fails: %s" % (len(answers), set(answers)))
done()
