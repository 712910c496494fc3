#!/usr/bin/env python3
"""A hub rolls out whole commits, stops none that its sites can apply, and its plan finds what they would refuse."""
from e2e.delivery.gitops.applying import documents, job
from fleet import Hub, Site, config_map
from lib import SKERRY, check, done, sh
from remote_charts import TEMPLATE, Charts, manifest


def application(path):
    return {"root/shop.yaml": manifest("Application", "kube-system/shop", project="default", syncPolicy={"automated": {}},
                                       source={"repoURL": hub.git.url(), "path": path, "targetRevision": "HEAD"},
                                       destination={"name": "in-cluster", "namespace": "default"})}


hub = Hub({"fleet.yaml": "{clusters: [{path: root}], rollout: {waves: [{name: all, soak: 0s}]}}", "root/a.yaml": config_map("root", "one")})
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"spec": {"interval": "1h", "git": {"branch": "main"}}})
oslo, charts = Site(hub, "oslo", hub.token("oslo")), Charts("1.0.0")
hub.sees("oslo", "Healthy")
hub.push(application("shop") | {"shop/a.yaml": config_map("shop", "one"), "shop/b.yaml": documents(job("parked", suspend=True)),
                                "root/till.yaml": charts.helm_chart("till", "1.0.0")})
hub.reaches("Complete")
check(oslo.text("shop") == "one", "a suspended Job does not keep a rollout from completing")

charts.publish("2.0.0", "{{ if .Release.IsInstall }}{{ fail `a first password is required` }}{{ end }}" + TEMPLATE)
hub.push({"root/till.yaml": charts.helm_chart("till", "2.0.0")})
hub.reaches("Complete")
check(oslo.text("till") == "2.0.0 a", "a chart that can only be upgraded arrives")

hub.git.git("checkout", "-qb", "proposal")
hub.git.commit(application("typo"))
hub.git.git("checkout", "-q", "main")
plan = sh(SKERRY, "hub", "plan", "proposal", "--kubeconfig", hub.kubeconfig, "--config", "/dev/null", check=False)
check(plan.returncode == 1 and "typo" in plan.stdout + plan.stderr, f"the plan finds a wrong path: {plan}")

hub.git.git("checkout", "-qb", "renamed")
hub.git.commit(application("moved") | {"moved/a.yaml": config_map("shop", "one")})
hub.git.git("checkout", "-q", "main")
plan = sh(SKERRY, "hub", "plan", "renamed", "--kubeconfig", hub.kubeconfig, "--config", "/dev/null", check=False)
check(plan.returncode == 0, f"HEAD stands for the commit that is read, which has the new directory: {plan}")
done()
