#!/usr/bin/env python3
"""Commands that delete or replace objects touch no more than the stock client does, and leave nothing half done."""
import json
import os
import shlex
import subprocess

from lib import Server, check, done, poll, sh

STOCK = [os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "bin/kubectl-1.36")]
MAPS = "/api/v1/namespaces/default/configmaps"
server = Server()


def config_map(data=None, **metadata):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"labels": {"app": metadata.get("name", "")}, **metadata}, "data": data or {"a": "1"}}


def stored():
    return {one["metadata"]["name"]: one["data"] for one in server.must("GET", MAPS + "?labelSelector=app")["items"]}


def exported():
    return [server.must("GET", MAPS + "/web")]


BOTH = {"db": {"a": "1"}, "web": {"a": "1"}}
CASES = [  # the command, its input, whether it succeeds, and what is left
    ("delete -f -", lambda: [config_map(generateName="job-")], False, BOTH),
    ("replace --force -f -", lambda: [config_map(generateName="job-")], False, BOTH),
    ("delete -f - -l app=web", lambda: [config_map(name="web"), config_map(name="db")], True, {"db": {"a": "1"}}),
    ("replace --force --dry-run=client -f -", exported, False, BOTH),
    ("replace --force -f -", exported, True, BOTH),
    ("apply --force -f -", lambda: [config_map({"not a key": "2"}, name="web")], False, BOTH),
    ("replace --force -f -", lambda: [config_map(name="web", annotations={"scrape": True})], False, BOTH),
    ("delete -f -", lambda: [config_map(name="web", namespace=False)], False, BOTH),
    ("delete configmaps -l ' '", list, False, BOTH),
    ("delete configmaps --field-selector ' '", list, False, BOTH),
    (f"delete -i --raw {MAPS}/web", list, False, BOTH),
    (f"create -l app=db --raw {MAPS} -f -", lambda: [config_map(name="new")], False, BOTH),
]
NODE, ROLES = "/api/v1/nodes/till", "/apis/rbac.authorization.k8s.io/v1/clusterroles"
ROLE = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "reader"}}
server.must("POST", "/api/v1/nodes", {"metadata": {"name": "till"}})
for client in {"client": STOCK}, {}:
    for command, manifests, succeeds, left in CASES:
        server.must("DELETE", MAPS + "?labelSelector=app")
        for name in BOTH:
            server.must("POST", MAPS, config_map(name=name))
        ran = sh(*server.command(*shlex.split(command), **client), input="\n---\n".join(map(json.dumps, manifests())), check=False)
        check((ran.returncode == 0, stored()) == (succeeds, left), f"{'stock' if client else 'built-in'} kubectl {command}: {ran.stderr.strip()[:100]}")
    for command in "drain till --force false", "taint nodes till own=x:NoExecute typo-":
        ran = sh(*server.command(*command.split(), **client), check=False)
        spec = server.must("GET", NODE)["spec"]
        check(ran.returncode != 0 and not spec.get("unschedulable") and "own" not in [one["key"] for one in spec.get("taints", [])],
              f"{command} changes nothing")
    server.must("POST", ROLES, {**ROLE, "aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {"none": "such"}}]}})
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    sh(*server.command("auth", "reconcile", "--remove-extra-permissions", "-f", "-", **client), input=json.dumps({**ROLE, "rules": rules}))
    role = server.must("GET", ROLES + "/reader")
    check(role["rules"] == rules and "aggregationRule" not in role, "auth reconcile ends an aggregation that the file lacks")
    server.must("DELETE", ROLES + "/reader")
    server.patch(MAPS + "/db", {"metadata": {"finalizers": ["example.com/used-by-web"]}})
    with subprocess.Popen(server.command("replace", "--force", "-f", "-", **client), stdin=subprocess.PIPE, text=True) as replacing:
        replacing.stdin.write("\n---\n".join(json.dumps(config_map(name=name)) for name in BOTH))
        replacing.stdin.close()
        check(poll(lambda: "web" not in stored()), "a forced replace deletes all objects before it waits for one")
        server.patch(MAPS + "/db", {"metadata": {"finalizers": None}})
    check((replacing.returncode, stored()) == (0, BOTH), "and then creates them")
ran = sh(*server.command("replace", "--force", "-f", "-"), input="\n---\n".join(json.dumps(config_map(name=name)) for name in ("web", "a/b")), check=False)
check(ran.returncode != 0 and stored() == BOTH, "an invalid name ends a forced replace before anything is deleted")
for name in "old", "new":
    sh("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", name + ".key", "-out", name + ".crt", cwd=server.dir)
for client in {"client": STOCK}, {}:
    for key, succeeds in ("new.key", True), ("old.key", False):
        ran = sh(*server.command("create", "secret", "tls", "a", "--cert=new.crt", "--key=" + key, "--dry-run=client", **client), cwd=server.dir, check=False)
        check((ran.returncode == 0, "does not match" in ran.stderr) == (succeeds, not succeeds), f"a TLS Secret with {key}: {ran.stderr}")
    os.makedirs(private := server.dir + "/private", mode=0, exist_ok=True)
    ran = sh("setpriv", "--bounding-set=-all", *server.command("create", "configmap", "a", "--from-file", private, "--dry-run=client", **client), check=False)
    check("error listing files" in ran.stderr, f"an unreadable directory does not count as empty: {ran.stderr}")
done()
