#!/usr/bin/env python3
"""Users reach a real site through its hub: levels, roles, identity, streams with stock kubectl, and the uplink budget."""
import http.client
import json
import os
import subprocess

from fleet import SITES, Hub, Site, config_map
from lib import IP, SKERRY, check, done, poll, sh, temp_dir

PROXY = SITES + "shop/proxy"
PODS, SECRETS, MAPS = ("/api/v1/namespaces/default/" + kind for kind in ("pods", "secrets", "configmaps"))
RBAC = "/apis/rbac.authorization.k8s.io/v1/"
work = temp_dir()


def repository(level=None):
    files = {"fleet.yaml": json.dumps({"applications": [{"name": "base", "path": "base"}], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}),
             "base/menu.yaml": config_map("menu", "soup")}
    access = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "site-access", "namespace": "kube-system"}, "data": {"level": level}}
    return files | ({"base/access.yaml": json.dumps(access)} if level else {})


def audit_flags(name):
    with open(work + "/policy.yaml", "w") as policy:
        json.dump({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata", "verbs": ["get"]}]}, policy)
    return ["--audit-policy-file", work + "/policy.yaml", "--audit-log-path", f"{work}/{name}.log"]


def audited_users(name, audit_id):
    with open(f"{work}/{name}.log") as log:
        return {json.loads(line)["user"]["username"] for line in log if audit_id in line and line.endswith("\n")}


def hub_kubectl(*argv, **options):
    ended = sh(SKERRY, "hub", "kubectl", *hub.own, "--config", "/dev/null", "shop", "--cache-dir", work + "/cache", *argv, check=False, **options)
    print(ended.stderr, end="")
    return ended.returncode, ended.stdout + ended.stderr


def stock(version, *argv):
    return [f"{os.environ['TEST_TOOLS']}/bin/kubectl-{version}", "--kubeconfig", work + "/sites.yaml", "--cache-dir", work + "/cache", *argv]


def background(version, *argv):
    return subprocess.Popen(stock(version, *argv), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)


def set_level(level):
    hub.push(repository(level))
    site.until("the site has the level " + level, lambda: site.admin("GET", "/api/v1/namespaces/kube-system/configmaps/site-access")[1].get("data") == {"level": level})


def fails(answer, code, words):
    return answer[0] == code and words in answer[1]["message"]


def may_exec(token):
    review = {"spec": {"resourceAttributes": {"verb": "create", "resource": "pods", "subresource": "exec"}}}
    return hub.call("POST", PROXY + "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review, token=token)[1]["status"]["allowed"]


def token_for(name, resource_name):
    hub.must("POST", RBAC + "clusterroles", {"metadata": {"name": name}, "rules": [
        {"apiGroups": ["skerry.io"], "resources": ["sites/proxy"], "verbs": ["get"], "resourceNames": [resource_name]}]})
    return hub.account_token(name=name, role=name, cluster=True)


hub = Hub(repository())
hub.stop()
hub.argv += audit_flags("hub")
hub.start()
site = Site(hub, "shop", hub.token("shop", region="north"), *audit_flags("site"), "--uplink-budget", "1GB/day", node=True)
site.wait_node()
site.account_token()
script = "echo open; mkdir /www; echo hello >/www/index.html; httpd -p 8080 -h /www; while read line; do echo heard $line; done"
site.must("POST", PODS, {"metadata": {"name": "till"}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [
    {"name": "till", "image": "skerry.local/busybox:1", "stdin": True, "command": ["sh", "-c", script]}]}})
hub.sees("shop", "Healthy")
viewer = hub.account_token(name="viewer", role="skerry:site-viewer", cluster=True)
operator = hub.account_token(name="operator", role="skerry:site-operator", cluster=True)

# ---- Levels
check(fails(hub.admin("GET", PROXY + PODS), 403, "set hub-access to read or full"), "by default a site allows nothing, and says how to change that")
with open(work + "/sites.yaml", "w") as config:
    config.write(hub.do("kubeconfig", "shop", "typo"))
for version in "1.32", "1.36":
    for context, words in ("shop", "set hub-access to read or full"), ("typo", '"typo" not found'):
        errors = sh(*stock(version, "--context", context, "get", "pods"), check=False).stderr
        check(words in errors, f"{version}: stock kubectl shows the cause: {errors[-200:]}")
errors = sh(SKERRY, "hub", "kubectl", *hub.own, "--config", "/dev/null", "typo", "--cache-dir", work + "/cache", "get", "pods", check=False).stderr
check('"typo" not found' in errors, f"hub kubectl names an unknown site: {errors}")
set_level("everything")
check(fails(hub.admin("GET", PROXY + PODS), 403, "must be none, read or full"), "an invalid level allows nothing")
set_level("read")
check(hub_kubectl("get", "pods", "-o", "name") == (0, "pod/till\n"), "a level from git takes effect")
check("till" in hub_kubectl("get", "--raw", PODS)[1], "--raw reaches the site")
check(hub_kubectl("--server=https://127.0.0.1:6443", "get", "pods")[0] == 2, "a flag that would bypass the site is rejected")
site.must("POST", RBAC + "clusterrolebindings", {"metadata": {"name": "local"}, "subjects": [{"kind": "User", "name": "hub:system:serviceaccount:default:operator"}],
                                                 "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}})
beyond_reading = [("GET", SECRETS), ("DELETE", PODS + "/till"), ("GET", PODS + "/till/exec?command=id&stdout=true"), ("GET", PODS + "/till:8080/proxy/")]
check(all(fails(hub.admin(method, PROXY + path), 403, "only read access") for method, path in beyond_reading), "level read also limits the hub's administrator")
HISTORY = PROXY + "/v1-skerry/history/objects"
check([hub.admin("GET", f"{HISTORY}{path}?at=2100-01-01T00:00:00Z")[0] == 403 for path in (PODS, SECRETS)] == [False, True], "its history has no Secrets either")
check(not may_exec(operator), "a binding at the site does not raise the level")
set_level("full")

# ---- The hub's RBAC
check(all(fails(hub.call(method, PROXY + path, token=viewer), 403, "skerry:site-operator") for method, path in beyond_reading), "a viewer only reads")
check([may_exec(viewer), may_exec(operator)] == [False, True], "the site tells each user what the hub's role allows")
rules = hub.call("POST", PROXY + "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", {"spec": {"namespace": "default"}}, token=operator)[1]
check(rules["status"]["incomplete"], "and that its list of rules does not describe that")
for token in viewer, operator:
    check(hub.call("GET", "/v1-skerry/hub/inventory?resource=pods", token=token)[0] == 200, "both roles query the fleet")
    check(hub.call("DELETE", SITES + "shop", token=token)[0] == hub.call("GET", SECRETS, token=token)[0] == 403, "and neither administers the hub")
check(hub.call("POST", PROXY + MAPS, {"metadata": {"name": "note"}}, token=operator)[0] == 201, "an operator makes changes")
for name, selected, code in ("named", "shop", 200), ("north", "region=north", 200), ("south", "region=south", 403), ("other", "depot", 403):
    check(hub.call("GET", PROXY + PODS, token=token_for(name, selected))[0] == code, f"a role for {selected} gets {code}")
check([hub.call("GET", SITES + "nowhere/proxy/api", token=token)[0] for token in (hub.account_token(), viewer)] == [403, 404], "only an authorized user learns that a site does not exist")
link = sh(SKERRY, "ui", *hub.own, "--config", "/dev/null").stdout.strip().partition("#token=")[2]
check([hub.call("GET", PROXY + path, token=link)[0] for path in (PODS, SECRETS)] == [200, 403], "a link from skerry ui reads a site")

# ---- Identity
forged = {"Skerry-Hub-Caller": "e30", "X-Remote-Group": "system:masters"}
user = hub.call("POST", PROXY + "/apis/authentication.k8s.io/v1/selfsubjectreviews", {"kind": "SelfSubjectReview"}, token=viewer, headers=forged)[1]["status"]["userInfo"]
check("system:masters" not in user["groups"] and "hub:system:serviceaccounts" in user["groups"], f"the site gets the user's groups, and no forged ones: {user}")
member = {"Impersonate-User": "local", "Impersonate-Group": "system:hub-operators"}
check([server.admin("GET", SECRETS, headers=member)[0] for server in (hub, site)] == [403, 403], "the operators' group grants nothing to a user who does not come through the hub")
hub.call("GET", PROXY + PODS + "/till", token=viewer)
audit_id, name = hub.last_headers["Audit-Id"], "system:serviceaccount:default:viewer"
check(poll(lambda: (audited_users("hub", audit_id), audited_users("site", audit_id)) == ({name}, {"hub:" + name}), 20), "both audit logs have the user under one ID")

# ---- Stock kubectl: 1.20 uses SPDY, and later versions use WebSockets
with open(work + "/sites.yaml", "w") as config:
    config.write(hub.do("kubeconfig", "-l", "region=north", "--address", IP))
site.until("the pod runs", lambda: site.admin("GET", PODS + "/till/log") == (200, "open\n"))
for port, version in enumerate(("1.20", "1.32", "1.36"), 18080):
    ended = sh(*stock(version, "exec", "-i", "till", "--", "sh", "-c", "read x; echo $x$x; exit 3"), input="ab\n", check=False)
    check((ended.returncode, ended.stdout) == (3, "abab\n"), f"{version}: exec {ended.stderr}")
    ended = sh(*stock(version, "apply", "-f", "-"), input=config_map(f"from-{port}", version), check=False)
    check(site.text(f"from-{port}") == version, f"{version}: apply {ended.stderr}")
    follow, attach = background(version, "logs", "-f", "till"), background(version, "attach", "-i", "till")
    attach.stdin.write(version + "\n")
    check(attach.stdout.readline() == f"heard {version}\n" and f"heard {version}\n" in follow.stdout, f"{version}: attach and logs -f")
    forward = background(version, "port-forward", "till", f"{port}:8080")
    forward.stdout.readline()
    page = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    page.request("GET", "/")
    check(page.getresponse().read() == b"hello\n", f"{version}: port-forward")
    for process in follow, attach, forward:
        process.kill()
check(hub_kubectl("exec", "-i", "till", "--", "sh", "-c", "wc -c; exit 4", input="x" * 3_000_000) == (4, "3000000\ncommand terminated with exit code 4\n"), "hub kubectl uploads, and passes the exit code on")
check(hub_kubectl("exec", "till", "--", "printf", "\\033[1m") == (0, "\x1b[1m"), "a container's output is not escaped")
hub.admin("GET", PROXY + PODS + "/till:8080/proxy/")
check(hub.last_headers["Content-Type"].startswith("text/plain"), "a pod's HTML is served as text")

# ---- A reader that has stalled blocks nothing else
stalled = background("1.36", "exec", "till", "--", "yes")
stalled.stdout.readline()
watch = background("1.36", "get", "configmap", "menu", "--watch", "-o", "jsonpath={.data.text}{'\\n'}")
watch.stdout.readline()
hub.push(repository("full") | {"base/menu.yaml": config_map("menu", "stew")})
check("stew\n" in watch.stdout, "a rollout and a watch continue beside a stalled transfer")
stalled.kill()
set_level("read")
check(poll(lambda: watch.poll() is not None, 30), "lowering the level ends open requests")

# ---- The budget, and the setting
site.stop()
site.argv[site.argv.index("1GB/day")] = "1MB/day"
site.argv += ["--hub-access", "full"]
site.start()
hub.until("the traffic so far counts against the budget", lambda: fails(hub.admin("GET", PROXY + PODS), 403, "uplink-budget is used up"))
site.stop()
with open(site.dir + "/data/agent/uplink-use") as counter:
    site.argv[site.argv.index("1MB/day")] = f"{int(counter.read().split()[2]) // 1000 + 2000}kB/day"
site.start()
hub.until("hub-access overrides the ConfigMap", lambda: hub.admin("GET", PROXY + SECRETS)[0] == 200)
site.until("the node serves again", lambda: hub_kubectl("exec", "till", "--", "true")[0] == 0)
received = len(hub_kubectl("exec", "till", "--", "sh", "-c", "yes | head -c 50000000")[1])
check(1_000_000 < received < 25_000_000, f"a transfer ends when it has used up the budget: {received}")
check(fails(hub.admin("GET", PROXY + PODS), 403, "uplink-budget is used up"), "and the next request says so")
done()
