#!/usr/bin/env python3
"""A tenant's Kustomization waits for a repository that another application brings, and follows the hub's rollback."""
import json

from e2e.delivery.gitops.applying import config_map, documents
from fleet import Hub, Site
from lib import check, done
from remote_charts import manifest

CORE = "/api/v1/namespaces/default/"
FLEET = {"applications": [{"name": name, "path": name} for name in ("teams", "repositories")]}
ACCOUNT = [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "dev"}},
           {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": "dev"},
            "subjects": [{"kind": "ServiceAccount", "name": "dev", "namespace": "default"}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}}]


def files(text, address="10.43.0.77", wait="0s"):
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "till"}, "spec": {"clusterIP": address, "ports": [{"port": 80}]}}
    rollout = {"absentTimeout": "1s" if wait == "0s" else wait, "waves": [{"name": "all", "soak": wait}]}
    return {"fleet.yaml": json.dumps(FLEET | {"rollout": rollout}), "till/a.yaml": documents(config_map("till", text), *([service] if text != "first" else []))}


def value():
    return oslo.admin("GET", CORE + "configmaps/till")[1].get("data", {}).get("value")


def states_of_tenant():
    others = hub.status("oslo").get("applications", {}).get("others", [])
    return all(one["name"] != "teams" for one in others) and [one["state"] for one in others if "there is no" in one.get("message", "")]


hub = Hub(files("first") | {"teams/account.yaml": documents(*ACCOUNT), "repositories/a.yaml": documents(config_map("other"))})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")

gate = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "gate"}, "spec": {"containers": [{"name": "c", "image": "none"}]}}
hub.push({"repositories/gate.yaml": documents(gate),
          "repositories/git.yaml": manifest("GitRepository", "default/shop", {"argocd.argoproj.io/sync-wave": "1"}, url=hub.git.url(), ref={"branch": "main"}),
          "teams/till.yaml": manifest("Kustomization", "default/till", {"skerry.io/health": "ignore"}, path="till", prune=True, targetNamespace="default",
                                      serviceAccountName="dev", sourceRef={"kind": "GitRepository", "name": "shop"})})
check(hub.until("the parent has finished before the repository exists", states_of_tenant) == ["Progressing"], "which is no failure yet")
hub.push({"repositories/gate.yaml": None})
hub.reaches("Complete")
check(value() == "first", "it is applied when the repository has arrived")

SHOP = {"kind": "GitRepository", "name": "shop"}
hub.push({"teams/base.yaml": manifest("Kustomization", "default/base", path="till", prune=True, sourceRef=SHOP | {"name": "typo"}),
          "teams/top.yaml": manifest("Kustomization", "default/top", path="top", prune=True, sourceRef=SHOP, targetNamespace="default", dependsOn=[{"name": "base"}]),
          "top/a.yaml": documents(config_map("top"))})
hub.reaches("Stopped")
check("there is no GitRepository default/typo" in hub.status()["message"], "a wrong name counts, although another Kustomization waits for that one")
hub.push({"teams/base.yaml": None, "teams/top.yaml": None})
hub.reaches("Complete")

oslo.stop()
hub.sees("oslo", "Offline")
hub.push(files("stable"))
hub.reaches("Complete")
hub.until("an absent site is offered a commit", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
hub.push(files("bad", "10.43.0.78", "1h"))
hub.until("and then the next", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
oslo.start()
hub.until("it takes only that one", lambda: value() == "bad" and oslo.admin("GET", CORE + "services/till")[0] == 200)
hub.do("abort")
hub.until("the rollback does not wait for a field that cannot be changed", lambda: value() == "stable")
hub.sees("oslo", "Degraded", "Service")
done()
