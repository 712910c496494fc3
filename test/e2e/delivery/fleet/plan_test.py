#!/usr/bin/env python3
"""`skerry hub plan` against what a real site has told; and what only that site can render."""
from fleet import *


def till(cpu="100m", **container):
    pod = {"containers": [{"name": "c", "image": "till:1", "resources": {"requests": {"cpu": cpu}}, **container}]}
    return {"till/a.yaml": json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "till"}, "spec": {
        "selector": {"matchLabels": {"a": "b"}}, "template": {"metadata": {"labels": {"a": "b"}}, "spec": pod}}})}


def recorded(name):
    with open(HERE + "/../../../data/sops/" + name) as file:
        return file.read()


def propose(files):
    hub.git.git("checkout", "-q", "-B", "proposal")
    commit = hub.git.commit(files)
    hub.git.git("checkout", "-q", "-")
    return commit


def plan(*words):
    return sh(SKERRY, "hub", "plan", *words, "--kubeconfig", hub.kubeconfig, "--config", "/dev/null", check=False)


def breaks(files, words):
    propose(files)
    require("the plan finds: " + words, lambda: (ended := plan("proposal")).returncode == 1 and words in ended.stdout,
            explain=lambda: str(plan("proposal")))


hub = Hub({"fleet.yaml": """
siteValues: sites
applications:
- {name: till, path: till}
- {name: chart, path: chart, helm: {values: {word: "${values.word}"}}}
- {name: secrets, path: "secrets/${site.name}", decryption: {secretName: age}}
""", "sites/shop.yaml": "word: one", "till/map.yaml": config_map("till", "${site.name} ${values.word}"),
           "chart/Chart.yaml": "{apiVersion: v2, name: chart, version: 1.0.0}",
           "chart/templates/a.yaml": config_map("chart", "{{.Values.word}} {{(lookup `v1` `Namespace` `` `default`).kind}}"),
           "secrets/shop/settings.env": recorded("whole/settings.env"),
           "secrets/shop/kustomization.yaml": "secretGenerator: [{name: s, envs: [settings.env], options: {disableNameSuffixHash: true}}]"})
# The branch that is checked out changes, and the hub must not follow that.
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"spec": {"suspend": True}})
shop = Site(hub, "shop", hub.token("shop"), "--pod-security", "enforce=baseline")
shop.must("POST", "/api/v1/nodes", {"metadata": {"name": "box"}, "status": {"allocatable": {"cpu": "2", "pods": "10"}}})
POLICIES = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
shop.must("POST", POLICIES + "ies", {"metadata": {"name": "tags"}, "spec": {
    "matchConstraints": {"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods"]}]},
    "validations": [{"expression": "!object.spec.containers[0].image.endsWith(':latest')", "message": "name a version"}]}})
shop.must("POST", POLICIES + "ybindings", {"metadata": {"name": "tags"}, "spec": {"policyName": "tags", "validationActions": ["Deny"]}})
shop.must("POST", "/api/v1/namespaces/kube-system/secrets", {"metadata": {"name": "age"}, "stringData": {"key": recorded("key.txt")}})
hub.sees("shop", "Healthy")
check((shop.text("till"), shop.text("chart")) == ("shop one", "one Namespace"), "the site has its values, and its chart has looked into it")
check(shop.must("GET", "/api/v1/namespaces/default/secrets/s")["data"]["USER"] == "bWU=", "it has decrypted what the hub cannot")

breaks(till(image="till:latest"), "name a version")
breaks(till(cpu="3"), "a pod asks for 3, and the largest node has 2")
breaks(till(securityContext={"privileged": True}), 'violates PodSecurity "baseline:latest"')
breaks({"till/a.yaml": "{apiVersion: batch/v1beta1, kind: CronJob, metadata: {name: a}}"}, "is not served by the site")
breaks({"fleet.yaml": "aplications: []"}, 'did you mean "applications"')

propose({"fleet.yaml": "{applications: [], rollout: {waves: [{name: pilots, sites: ring=pliot, soak: 1h}]}}"})
warned = plan("proposal")
check(warned.returncode == 0 and "  waves\n    wave pilots would be skipped, with its soak: no site has ring=pliot" in warned.stdout, "a wave without sites is warned of")
check("skerry hub confirm" in warned.stdout, "and so is that the site would wait to be confirmed")
check("give its full hash" in plan(hub.revision).stderr, "a short hash is explained")

commit = propose(till() | {"sites/shop.yaml": "word: two"})
good = plan(commit)
print(good.stdout + good.stderr)
check(good.returncode == 0 and 'data.text: "shop one" -> "shop two"' in good.stdout and "Warnings" not in good.stdout, "a good commit: what changes")
check(json.loads(plan(commit, "-o", "json").stdout)["groups"][0]["sites"] == ["shop"], "as JSON")
check("### 1 of 1 site would change, none would break" in plan(commit, "-o", "markdown").stdout, "as Markdown")
os.environ.pop("KUBECONFIG", None)
check("0 of 1 site would change" in hub.do("plan", hub.git.git("rev-parse", "HEAD")), "what runs changes nothing; on the hub's machine no kubeconfig is needed")
check("there is no site ship" in plan(commit, "--site", "ship").stderr and plan("no-branch").returncode == 1, "what is not there is an error")
check(shop.text("till") == "shop one" and hub.status()["revision"] == hub.revision, "nothing was changed")

PLAN = ("POST", "/v1-skerry/hub/plan", {"revision": commit})
check((hub.call(*PLAN)[0], hub.call(*PLAN, token=hub.account_token(name="viewer", role="view", cluster=True))[0]) == (401, 403), "not for everybody")
hub.kubectl("create", "clusterrole", "plan", "--verb=post", "--non-resource-url=" + PLAN[1])
token = hub.account_token(name="pipeline", role="plan", cluster=True)
hub.until("one right is enough", lambda: hub.call(*PLAN, token=token)[0] == 200)
done()
