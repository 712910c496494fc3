#!/usr/bin/env python3
"""Every `skerry hub` command works for an unprivileged user on another host, with a kubeconfig and the ready-made roles.

There are three hubs, and the requests go to one that does not lead. So does a Git webhook.
"""
import hmac
import json
import os
import shutil
from pathlib import Path

from e2e.delivery.alerts.receivers import RECEIVERS, receiver
from e2e.delivery.fleet.hubs import FLEET, SITES, Hubs, menu_at, repository, url_of
from lib import MERGE, SKERRY, Lan, check, done, own_mounts, sh

own_mounts()
lan = Lan()
hubs = Hubs(lan, 3, flags=["--gitops-interval", "24h"])
hub = hubs.follower()
ROLES = {"viewer": "skerry:site-viewer", "support": "skerry:site-operator", "operator": "skerry:rollout-operator",
         "admin": "skerry:fleet-admin", "lister": "list-sites", "nobody": None}
hub.kubectl("create", "clusterrole", "list-sites", "--verb=list", "--resource=sites")
tokens = {name: hub.account_token(name=name, role=role, cluster=True) for name, role in ROLES.items()}

# The user may be unable to enter the directories of the build and the test.
HOME = Path("/var/opt")
sh("mount", "-t", "tmpfs", "-o", "mode=1777", "tmpfs", str(HOME))
shutil.copy(SKERRY, HOME / "skerry")
(HOME / "root-only.yaml").touch(0o600)


def write_kubeconfig(name, server, users):
    cluster = {"server": server.url, "certificate-authority": str(HOME / f"{name}.crt")}
    (HOME / f"{name}.crt").write_bytes(server.call("GET", "/cacerts", raw=True)[1])
    (HOME / name).write_text(json.dumps({
        "current-context": "viewer", "clusters": [{"name": "hub", "cluster": cluster}],
        "users": [{"name": user, "user": {"token": token}} for user, token in users.items()],
        "contexts": [{"name": user, "context": {"cluster": "hub", "user": user}} for user in users]}))
    return str(HOME / name)


def laptop(*argv, kubeconfig=write_kubeconfig("hub", hub, tokens)):
    environment = {"HOME": str(HOME), "PATH": os.environ["PATH"], "KUBECONFIG": kubeconfig}
    return sh(str(HOME / "skerry"), "hub", *argv, check=False, user=65534, group=65534, extra_groups=[], cwd=HOME, env=environment, timeout=120)


def allowed(user, command, expected=""):
    result = laptop("--context", user, *command.split())
    ok = result.returncode == 0 and expected in result.stdout + result.stderr
    check(ok, f"{user}: hub {command}" + ("" if ok else f"\n{result.stdout}{result.stderr}"))
    return result.stdout.strip()


def refused(user, *commands):
    for command in commands:
        result = laptop("--context", user, *command.split())
        check(result.returncode == 1 and "forbidden" in result.stderr.lower() and not result.stdout, f"{user} may not run hub {command}: {result.stderr[:150].strip()}")


# ---- Tokens
site = hubs.start_site("shop", url_of(hub), "--hub-access", "read", token=allowed("admin", "token create shop --label ring=pilot"))
hubs.sees("shop", "Healthy")
spare = allowed("admin", "token create spare --uses 7")
allowed("admin", "token list", "spare")
allowed("admin", "token delete " + spare)
check("spare" not in allowed("admin", "token list"), "the token is gone")

# ---- Reading
hub.must("POST", RECEIVERS, receiver("chat", url="http://127.0.0.1:9/credential"))
lan.until("the hub has the receiver and the inventory", lambda: "chat" in laptop("alerts").stdout and "menu" in laptop("get", "applications").stdout)
READS = {"sites": "ring=pilot", "status": "Complete", "alerts": "chat", "keys": "1 of 1", "get applications": "menu", "kubeconfig": "sites/shop/proxy",
         "kubectl shop get configmaps": "menu", "history shop configmap/menu": "Created"}
for command, expected in READS.items():
    allowed("viewer", command, expected)
refused("nobody", *list(READS)[:6])
allowed("lister", "alerts", "you may not get alertreceivers/state")
for command in ("sites", "alerts"):
    allowed("viewer", command + " -l ring=none", 'no site matches "ring=none"')
allowed("viewer", "get applications -l rign=pilot", "No site has the label rign")

# ---- Finding the hub
allowed("viewer", f"sites --config {HOME}/root-only.yaml", "shop")
(HOME / "sites").write_text(laptop("kubeconfig").stdout)
check("shop" in laptop("sites", "--kubeconfig", str(HOME / "sites"), kubeconfig="/dev/null").stdout, "a site's context leads to its hub")
check("no hub found" in laptop("status", kubeconfig="/dev/null").stderr, "without a kubeconfig, the error says what is missing")
check("no hub has run" in laptop("pause", "--data-dir", str(HOME / "typo")).stderr, "a wrong --data-dir does not choose the kubeconfig's hub")
check("Using the hub at " + hub.host in laptop("pause").stderr, "a change names the hub of the current context")
other = write_kubeconfig("other", site, {"viewer": site.account_token(role="cluster-admin", cluster=True)})
for command in ("status", "alerts", "token list", "plan main"):
    check("is not a hub" in laptop(*command.split(), kubeconfig=other).stderr, f"hub {command} recognizes a cluster that is no hub")

# ---- A push
hub.kubectl("-n", "kube-system", "create", "secret", "generic", "gitops-webhook", "--from-literal=token=sesame")
commit = hubs.git.commit(repository("second", soak="1h"))
hubs.revision = commit[:12]
allowed("admin", "plan " + commit, "1 of 1 site would change")
body = json.dumps({"after": commit, "commits": ["x" * 200_000]})
for path, token, status in [("/visit", b"sesame", "413"), ("/hook", b"wrong", "401"), ("/hook", b"sesame", "200")]:
    answer = sh("curl", "--silent", "--insecure", "--noproxy", "*", "--write-out", "%{http_code}", "--data-binary", "@-", url_of(hub) + path,
                "--http1.1", "--header", "Expect: 100-continue", "--expect100-timeout", "60",
                "--header", "X-Hub-Signature-256: sha256=" + hmac.new(token, body.encode(), "sha256").hexdigest(), input=body, check=False)
    check(answer.stdout.endswith(status), f"the port for sites answers {status} to a webhook at {path}")
lan.until("the webhook brings the commit to the site", lambda: menu_at(site) == "second")

# ---- Rollouts
refused("viewer", "pause", "pause shop", "abort", "plan main")
refused("support", "pause", "resume", "abort", "retry shop")
for target, path in [("", FLEET), ("-l ring=pilot", SITES + "shop")]:
    for command in ("pause", "resume"):
        allowed("operator", f"{command} {target}")
        check(hubs.get(path)["spec"]["paused"] == (command == "pause"), "and it takes effect")
allowed("operator", "abort")
hubs.reaches("Stopped")
allowed("operator", "retry")
hubs.reaches("Progressing")

# ---- What only the administrator may do, and what nobody may
refused("operator", "plan main", "token create x", "token list", "token delete abcdef", "keys rotate", "confirm shop", "revoke shop", "reset shop")
for request in ({"site": "shop", "spec": {"paused": False, "keyHash": None}}, {"spec": {"source": "other"}}, {"spec": None}, {"site": "", "spec": {}}):
    check(hub.call("POST", "/v1-skerry/hub/rollout", request, token=tokens["operator"])[0] == 400, f"the right to control rollouts does not allow {request}")
check(hub.call("PATCH", SITES + "shop", {"metadata": {"labels": {"a": "b"}}}, token=tokens["operator"], headers=MERGE)[0] == 403, "or labelling a site")
for path in ("/api/v1/namespaces/kube-system/secrets", RECEIVERS + "/chat"):
    check(all(hub.call("GET", path, token=token)[0] == 403 for token in tokens.values()), f"no role reads {path}")
for command in ("keys rotate", "keys retire --force", "confirm shop", "revoke shop", "reset shop"):
    allowed("admin", command)
check("keyHash" not in hubs.get(SITES + "shop")["spec"], "the site's key is forgotten")
done()
