#!/usr/bin/env python3
"""The web page in Chromium. SCREENSHOTS=folder keeps pictures; SITES=10000 makes the fleet larger."""
import gzip, re
from browser import *
from provider import Provider
from staged_fleet import API, stage
import pods
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../delivery/gitops")
from git_server import GitServer

SITES = int(os.environ.get("SITES", 2100))  # more than one page of the list
HOSTILE = "<img src=x onerror=window.broken=1>"
SHOP, APPLICATION = "/api/v1/namespaces/shop/", API + "namespaces/kube-system/applications/till"
ROLLOUTS = "/apis/argoproj.io/v1alpha1/namespaces/shop/rollouts"

own_mounts()
Net()
folder = os.path.join(BASE, "w" + secrets.token_hex(3))
os.makedirs(folder + "/shared")
provider = Provider(folder)
s = Server(*provider.flags, node=True, net=False, data=folder)
link = Link()
PAGE = "https://%s/ui/" % link.address


def ui(*flags):
    return sh(SKERRY, "ui", *s.own, "--config", s.dir + "/config.yaml", *flags).stdout.strip()


def say(line):
    with open(folder + "/shared/lines", "a") as file:
        file.write(line + "\n")


def own_kind(kind, **spec):
    s.must("POST", API + "namespaces/kube-system/%ss" % kind.lower(), {"apiVersion": "skerry.io/v1", "kind": kind, "metadata": {"name": "till"}, "spec": spec})


def rollout(name, containers):
    s.must("POST", ROLLOUTS, {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": {"app": name}}, "strategy": {"canary": {"steps": [{"setWeight": 50}, {"pause": {}}]}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": containers}}}})


s.namespace("shop")
say(HOSTILE)
pods.make(s, "till", pods.shell("exec tail -f /shared/lines", volumeMounts=[{"name": "v", "mountPath": "/shared"}]), ns="shop",
          volumes=[{"name": "v", "hostPath": {"path": folder + "/shared"}}])
git = GitServer(folder + "/git")
git.commit({"a.yaml": "{apiVersion: v1, kind: Service, metadata: {name: prices, namespace: shop, labels: {currency: euro}}, spec: {ports: [{port: 80}]}}"})
poll(lambda: all(s.admin("GET", path)[0] == 200 for path in (API + "sources", API + "applications", ROLLOUTS)))
own_kind("Source", git={"url": git.url()})
own_kind("Application", source="till", drift="Report")
rollout("web", [pods.shell("exec sleep 9999")])
rollout("malformed", "no list")
stage(s, SITES)
pods.wait(s, "till", lambda status: status["phase"] == "Running", ns="shop")

print("without a browser")
code, index = s.call("GET", "/ui/")
check(code == 200 and "default-src 'none'" in s.last_headers["Content-Security-Policy"], "everybody gets the page, with a strict policy")
check(s.call("GET", "/ui/", headers={"If-None-Match": s.last_headers["ETag"]})[0] == 304, "but not twice")
files = {name: s.call("GET", "/ui/" + name, headers={"Accept-Encoding": "gzip"}, raw=True)[1] for name in re.findall(r'(?:href|src)="(.*?)"', index)}
size = sum(map(len, files.values()))
check(size < 50_000, "it is small: %d bytes" % size)
check(set(re.findall(r"from './(.*?)'", gzip.decompress(b"".join(files.values())).decode())) <= set(files), "all its modules are asked for at once")
check([s.call("GET", path)[0] for path in ("/ui", "/ui/../metrics", "/ui/pack.py", "/uix")] == [302, 404, 404, 401], "nothing else is open")
looker, tenant = ui().split("#token=")[1], s.account_token("shop", "clerk", "view")
check(ui().startswith("https://%s:6443/ui/#token=" % IP), "skerry ui prints a link")
asked = ("GET", "pods"), ("GET", "secrets"), ("GET", "configmaps"), ("DELETE", "pods/till"), ("GET", "pods/till/exec"), ("GET", "pods/till/proxy/")
check([s.call(method, SHOP + path, token=looker)[0] for method, path in asked] == [200] + [403] * 5, "whose token only looks")
asked = ("namespace=shop&name=till", None), ("name=node-1", tenant), ("namespace=default&name=x", tenant), ("namespace=shop&name=till", tenant)
check([s.call("GET", "/ui/usage?" + query, token=token)[0] for query, token in asked] == [401, 403, 403, 200], "the history is for who may read the metrics")
if not CHROMIUM:
    print("skipped: the checks in a browser need chromium")
    done()

print("the fleet")
b = Browser(folder + "/browser")
b.screen(1360, 900)
b.call("Page.navigate", url=ui("--address", link.address))
b.shows("the link leads to all sites and the waves", "Sites\n{:,}".format(SITES), "canary", "19 of 20")
print("        %d kB were sent" % (link.received // 1000))
check("token" not in b.run("location.href"), "the token has left the address")
check(b.text("main > .card tbody tr").startswith("vienna-0007") and b.run("document.querySelectorAll('tr').length") < 100, "a few rows are drawn, the worst first")
b.picture("fleet")
b.type(".filter", "town=vienna")
b.shows("labels select sites", "Sites\n{:,}".format(SITES // 10))
b.type(".filter", "town=vienna degraded")
b.shows("and words do", "Sites\n1\n")
# A click before the next frame would hit a ring of the picture before, and move the map.
b.run("requestAnimationFrame(() => requestAnimationFrame(() => window.painted = true)), true")
b.until("the map is painted anew", lambda: b.run("window.painted === true"))
b.until("the map goes there, and its dot leads to the site", lambda: b.run("""{
    const map = document.querySelector('canvas'), {x, y, width, height} = map.getBoundingClientRect();
    map.dispatchEvent(new MouseEvent('click', {clientX: x + width / 2, clientY: y + height / 2}));
    location.hash === '#/sites/vienna-0007'}"""))
b.shows("which shows its nodes and its pods in trouble", "box-1", "till-0", "CrashLoopBackOff")
b.picture("site")
b.go("/sites")
s.patch(API + "sites/berlin-0000", {"status": {"state": "Degraded", "message": HOSTILE}})
s.must("DELETE", API + "sites/vienna-0007")
b.shows("changes appear by themselves, and markup is text", HOSTILE, "Sites\n{:,}".format(SITES - 1))

print("a phone on a bad link")
b.screen(360, 740, dark=True)
b.until("it is dark, and fits", lambda: b.run("document.documentElement.matches('.dark') && document.documentElement.scrollWidth === 360"))
b.press("/")
b.until("a key leads to the search", lambda: b.run("document.activeElement.matches('.large .filter')"))
b.type(".filter", "till")
b.shows("which finds all kinds", "Applications", "Sources", "Pods", within="h2")
b.click("a[href='#/pods/shop/till']")
b.shows("a pod has its use of resources", "Memory", "iB", within=".chart")
b.picture("pod")
b.click(".tabs a", "Events")
b.shows("its events", "Scheduled", "Started", within="tbody")
b.click(".tabs a", "Logs")
b.shows("and its log", HOSTILE, within=".log")
link.up = False
b.shows("without a link it stays, and is said to be old", "No connection", HOSTILE)
say("meanwhile")
s.patch(API + "sites/berlin-0000", {"status": {"message": "meanwhile"}})
link.up = True
b.shows("then it goes on", "meanwhile", "Live")
check(b.text(".log").count(HOSTILE) == 1, "with no line twice")
b.go("/sites")
b.shows("and so do lists", "meanwhile", "berlin-0000")

print("delivery")
b.screen(1360, 900)
b.go("/applications/kube-system/till")
b.shows("an application is as git says", "Synced", "prices")
s.patch(SHOP + "services/prices", {"metadata": {"labels": {"currency": "crown"}}})
b.shows("until somebody changes it", "euro", "crown", within=".difference")
b.picture("application")
ui("--revoke")
b.go("/nodes/node-1")
b.shows("a revoked link leads to the sign-in", "The token has ended")
b.picture("sign-in")

b.go("/overview")
b.type("[name=token]", tenant)
b.click("button.primary")
b.shows("a tenant sees his namespace, whatever is in it", "Pods", "Rollouts", within=".tile")
check(not re.search("Fleet|Nodes|forbidden", b.text()), "and is offered nothing else")
b.picture("tenant")
b.click("button", "Sign out")
b.shows("he signs out", "Sign in to Skerry")

b.call("Page.navigate", url=PAGE + "?code=once&state=forged")
b.shows("a sign-in that another has begun is refused", "not begun here")
s.kubectl("create", "clusterrolebinding", "jane", "--clusterrole=cluster-admin", "--user=id:jane")
poll(lambda: s.call("GET", APPLICATION, token=provider.token(600))[0] == 200)
b.go("/applications/kube-system/till")
b.click("button", "Continue with")
b.shows("by her provider jane comes back to where she was", "What differs from git")
check(not b.text(".actions"), "even an administrator is offered no changes")
b.click(".switch", "Allow changes")
b.click(".actions button", "Sync")
b.until("after the switch she can sync", lambda: s.must("GET", APPLICATION)["status"].get("lastHandledSync"))
b.click(".actions button", "Suspend")
b.shows("and suspend", "Suspended", "Resume", within=".heading")
b.go("/rollouts/shop/web")
b.shows("a Rollout is healthy", "Healthy", within=".heading")
s.patch(ROLLOUTS + "/web", {"spec": {"template": {"metadata": {"labels": {"version": "2"}}}}})
b.shows("its canary waits", "Wait to be promoted", within=".steps [aria-current]")
b.picture("rollout")
b.until("until she promotes it", lambda: b.run("[...document.querySelectorAll('button')].find(e => e.innerText === 'Promote').click()")
        or "Healthy" in b.text(".heading"))
check(not b.faults, "no script has failed, or broken the policy " + " ".join(b.faults[:2]))
done()
