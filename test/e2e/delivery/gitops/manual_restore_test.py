#!/usr/bin/env python3
"""After `skerry backup restore`, a chart keeps its password and its completed Job, and a StatefulSet its partition."""
import pods
from applying import chart_archive, helm_chart
from lib import SKERRY, Server, check, done, sh, temp_dir

CORE, CHARTS = "/api/v1/namespaces/shop/", "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts"
APPLICATION = "/apis/skerry.io/v1/namespaces/kube-system/applications/helm-till"
CANARY = "/apis/apps/v1/namespaces/shop/statefulsets/canary"
MOUNT = [{"name": "v", "mountPath": "/v"}]
archive = temp_dir() + "/shop.tar.gz"


def stateful_set(name, version, **spec):
    container = pods.shell("sleep 999", volumeMounts=MOUNT, env=[{"name": "VERSION", "value": version}])
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": {"app": name}}, **spec,
        "template": {"metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [container]}},
        "volumeClaimTemplates": [{"metadata": {"name": "v"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Mi"}}}}]}}


def chart():
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "seed"}, "spec": {"template": {"spec": {
        "restartPolicy": "Never", "containers": [pods.shell("echo empty >/v/orders", volumeMounts=MOUNT)],
        "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "v-till-0"}}]}}}}
    secret = "\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: db}\ndata:\n  word: {{ randAlphaNum 20 | b64enc }}\n"
    return chart_archive([job, stateful_set("till", "1")], secret)


def backup(*args):
    sh(SKERRY, "backup", *args, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig)


def install():
    s.until("HelmCharts are served", lambda: s.admin("GET", CHARTS)[0] == 200)
    s.must("POST", CHARTS, helm_chart("till", chart(), targetNamespace="shop"))
    s.until("the chart is synced", lambda: s.admin("GET", APPLICATION)[0] == 200 and s.must("GET", APPLICATION).get("status", {}).get("phase") == "Synced")


def in_pod(pod, script):
    return s.kubectl("-n", "shop", "exec", pod, "--", "sh", "-c", script).strip()


def versions():
    return [in_pod(f"canary-{i}", "echo $VERSION") for i in (0, 1)]


def apply_canary(version):
    s.must("PATCH", CANARY + "?fieldManager=test", stateful_set(
        "canary", version, replicas=2, updateStrategy={"rollingUpdate": {"partition": 1}},
        persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"}), headers={"Content-Type": "application/apply-patch+yaml"})


def records():
    return s.must("GET", "/api/v1/namespaces/kube-system/secrets?labelSelector=skerry.io/restored-release")["items"]


s = Server(node=True)
s.namespace("shop")
install()
s.until("the Job completes", lambda: s.must("GET", "/apis/batch/v1/namespaces/shop/jobs/seed")["status"].get("succeeded"))
s.until("the shop sells", lambda: in_pod("till-0", "echo sold >/v/orders; echo ok"))
password = s.must("GET", CORE + "secrets/db")["data"]
apply_canary("old")
s.until("both replicas run", lambda: versions() == ["old", "old"])
apply_canary("new")
s.until("the partition holds back one", lambda: versions() == ["old", "new"])
in_pod("canary-1", "echo kept >/v/file")
backup("create", "shop", archive)
s.close()

s = Server("--gitops-kinds", "flux", node=True, net=False)
s.wait_node()
backup("restore", archive)
s.kubectl("delete", "namespace", "shop")
s.until("the record of a restore goes with its namespace", lambda: records() == [])
backup("restore", archive)
check(len(records()) == 1, "the restore records the release")
install()
s.until("the pods run", lambda: versions() and in_pod("till-0", "echo ok"))
check(s.must("GET", "/apis/batch/v1/namespaces/shop/jobs")["items"] == [] and in_pod("till-0", "cat /v/orders") == "sold", "the Job does not run again")
s.until("which is reported", lambda: s.must("GET", "/api/v1/events?fieldSelector=reason=JobSkipped")["items"])
check(s.must("GET", CORE + "secrets/db")["data"] == password, "the password is the restored one")
check(versions() == ["old", "new"] and in_pod("canary-1", "cat /v/file") == "kept", "the partition still holds back one replica")
check(s.must("GET", CANARY)["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Delete",
      "and the StatefulSet has its spec")

RELEASES = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/office/helmreleases"
s.namespace("office")
s.until("HelmReleases are served", lambda: s.admin("GET", RELEASES)[0] == 200)
s.must("POST", RELEASES, {"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": {"name": "mail"}, "spec": {
    "interval": "1m", "suspend": True, "chart": {"spec": {"chart": "mail", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}}}})
s.must("POST", "/api/v1/namespaces/office/secrets", {"metadata": {"name": "mail", "annotations": {"skerry.io/application": "kube-system/hr.office.mail"}}})
archive = temp_dir() + "/office.tar.gz"
backup("create", "office", archive)
backup("restore", archive, "-n", "copy")
recorded = {one["metadata"]["annotations"]["skerry.io/restored-release"] for one in records()}
check(recorded == {"kube-system/helm-till", "kube-system/hr.copy.mail"}, f"a copy of a HelmRelease continues the release: {recorded}")
done()
