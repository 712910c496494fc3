#!/usr/bin/env python3
"""The former version of a generated ConfigMap or Secret is pruned only when no pod or Job needs it."""
import json

from follower import APPS, CORE, Follower, git, manifest
from lib import check, done

JOBS = "/apis/batch/v1/namespaces/default/jobs"


def revision(value):
    generator = [{"name": "conf", "literals": [f"value={value}"]}]
    return {"kustomization.yaml": json.dumps({"namespace": "default", "resources": ["account.yaml"], "configMapGenerator": generator, "secretGenerator": generator})}


def generated():
    found = s.get(CORE + "configmaps")["items"] + s.get(CORE + "secrets")["items"]
    return [one["metadata"]["name"] for one in found if one["metadata"]["name"].startswith("conf-")]


def pod_spec(source, name):
    return {"restartPolicy": "Never", "containers": [{"name": "c", "image": "none", "envFrom": [{source: {"name": name}}]}]}


git.commit(revision(1) | {"account.yaml": manifest("v1", "ServiceAccount", "app")})
s = Follower("--gitops", git.url())
s.becomes("the first revision is applied", "Synced")
config_map, secret = generated()
job = {"metadata": {"name": "report"}, "spec": {"suspend": True, "template": {"spec": pod_spec("configMapRef", config_map)}}}
check(s.admin("POST", JOBS, job)[0] == 201, "a Job without a pod refers to the ConfigMap")
check(s.admin("POST", CORE + "pods", {"metadata": {"name": "db"}, "spec": pod_spec("secretRef", secret)})[0] == 201, "a pod refers to the Secret")

for value in (2, 3):
    s.becomes(f"revision {value} is applied", "Synced", s.push(revision(value)))
    check({config_map, secret} < set(generated()) and len(generated()) == 4, "only the current objects and the needed ones exist")

s.kubectl("patch", "pod", "db", "--subresource=status", "--type=merge", "-p", '{"status": {"phase": "Succeeded"}}')
s.until("the Secret is pruned when the pod has ended", lambda: secret not in generated())
check(config_map in generated(), "while the ConfigMap stays")
s.kubectl("delete", "job", "report")
s.until("it is pruned when the Job is gone", lambda: config_map not in generated())

config_map, secret = generated()
job["spec"]["template"]["spec"] = pod_spec("configMapRef", config_map)
check(s.admin("POST", JOBS, job)[0] == 201, "a Job refers to the current ConfigMap")
s.becomes("the generators are removed", "Synced", s.push({"kustomization.yaml": "{namespace: default, resources: [account.yaml]}"}))
check(generated() == [], "objects without a successor are pruned at once")


def larger_revision(value):
    generators = [{"name": f"conf-{n}", "literals": [f"value={value}"]} for n in range(4)]
    return {"kustomization.yaml": json.dumps({"resources": ["accounts.yaml"], "configMapGenerator": generators}),
            "accounts.yaml": "\n---\n".join(manifest("v1", "ServiceAccount", f"app-{n}") for n in range(10))}


s.becomes("a larger revision is applied", "Synced", s.push(larger_revision(0)))
lasting = generated()[0]
s.must("POST", CORE + "pods", {"metadata": {"name": "lasting"}, "spec": pod_spec("configMapRef", lasting)})
for value in range(1, 6):
    s.becomes("an object that stays for a pod does not make pruneLimit hold later commits", "Synced", s.push(larger_revision(value)))
check(lasting in generated(), "it also stays if the kustomization names no namespace")


def revision_for(tenants):
    return {"kustomization.yaml": json.dumps({"configMapGenerator": [{"name": "conf", "namespace": ns, "literals": [f"ns={ns}"]} for ns in tenants]})}


tenants = [f"tenant-{n}" for n in range(10)]
for ns in tenants:
    s.namespace(ns)
s.must("DELETE", CORE + "pods/lasting")
s.patch(APPS + "gitops", {"spec": {"pruneLimit": "100%"}})
s.becomes("ten namespaces get a ConfigMap each", "Synced", s.push(revision_for(tenants)))
s.patch(APPS + "gitops", {"spec": {"pruneLimit": "50%"}})
for ns in tenants[1:6]:
    (name,) = [one["metadata"]["name"] for one in s.get(f"/api/v1/namespaces/{ns}/configmaps")["items"] if one["metadata"]["name"].startswith("conf-")]
    s.must("POST", f"/api/v1/namespaces/{ns}/pods", {"metadata": {"name": "p"}, "spec": pod_spec("configMapRef", name)})
s.push(revision_for(tenants[:1]))
s.until("another namespace's ConfigMap is no successor", lambda: "9 of 10 objects would be deleted" in s.get(APPS + "gitops")["status"]["message"])
done()
