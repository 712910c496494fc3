#!/usr/bin/env python3
"""Charts that meet what exists already: Helm's records, CRDs of others, and a Secret that is restored during a wait."""
import base64
import json

from applying import CHARTS, apply_chart, chart_archive, config_map, documents, finish_pods, job, resource
from follower import APPS, CORE, Follower, git
from lib import check, done, sh

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
SMALL, LARGE, OTHER = ["name"], ["name", "size"], ["color", "name"]


def chart(name, *objects, **files):
    return {f"{name}/Chart.yaml": f"{{apiVersion: v2, name: {name}, version: 1.0.0}}", f"{name}/templates/a.yaml": documents(*objects),
            **{f"{name}/{directory}/b.yaml": text for directory, text in files.items()}}


def phases(name):
    return [config_map(name, "{{ .Release.IsUpgrade }}"), config_map(name + "-installed", notes={"helm.sh/hook": "pre-install"})]


def crd(plural, fields):
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {name: {"type": "string"} for name in fields}}}}
    return resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", plural + ".example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": plural.title()[:-1]},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]})


def farms(fields):
    definition = crd("farms", fields)
    properties = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
    properties["spec"] = {"type": "object", "additionalProperties": properties["spec"]}
    return definition


def hook_crd(fields):
    definition = crd("hooks", fields)
    definition["metadata"]["annotations"] = {"helm.sh/hook": "pre-install,pre-upgrade"}
    return definition


def fields_of(plural):
    return sorted(s.get(CRDS + plural + ".example.com")["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"])


def add_object(plural, **spec):
    body = resource("example.com/v1", plural.title()[:-1], "one", spec=spec)
    s.until(f"a user adds one of the {plural}", lambda: s.admin("POST", f"/apis/example.com/v1/namespaces/default/{plural}", body)[0] == 201)


def scale(name, **spec):
    return resource("example.com/v1", "Scale", name, spec=spec)


def lamp(name="own", **spec):
    return resource("example.com/v1", "Lamp", name, spec={"name": "a", "size": "large", **spec})


def unknown_field_events(application):
    return s.get(f"/api/v1/events?fieldSelector=reason=UnknownFields,involvedObject.name={application}")["items"]


def record(name, version, status, kind="secrets"):
    labels = {"owner": "helm", "name": name, "version": str(version), "status": status}
    s.must("POST", CORE + kind, {"metadata": {"name": f"sh.helm.release.v1.{name}.v{version}", "labels": labels}})


def install(name, reason="Synced", **spec):
    assert s.make("Application", name, source="work", path=name, targetNamespace="default", **spec) == 201
    return s.becomes(f"{name}: {reason}", reason, name=name)


def slow_hook(result):
    return job("migrate", result, {"helm.sh/hook": "pre-upgrade", "helm.sh/hook-delete-policy": "hook-failed"})


PASSWORD = """{{ $old := lookup "v1" "Secret" "default" "password" }}
{apiVersion: v1, kind: Secret, metadata: {name: password}, data: {p: "{{ if $old }}{{ $old.data.p }}{{ else }}{{ randAlphaNum 9 | b64enc }}{{ end }}"}}"""
git.commit({**chart("timedout", *phases("timedout")), **chart("restored", templates=PASSWORD), **chart("pulls", config_map("pulls")),
            **chart("older", config_map("older"), crds=documents(crd("tills", SMALL), crd("scales", LARGE), crd("shelves", SMALL))),
            **chart("pooled", resource("example.com/v1", "Farm", "own", spec={"north": {}}), crds=documents(farms(LARGE))),
            **chart("early", lamp(), crds=documents(crd("lamps", SMALL))),
            **chart("hooked", hook_crd(SMALL)), "undone/a.yaml": documents(crd("carts", SMALL)),
            "plain/a.yaml": documents(crd("tills", OTHER)), "newer/a.yaml": documents(crd("shelves", LARGE))})
s = Follower()
runs = finish_pods(s)
s.make("Source", "work", git={"url": git.url()})
s.until("HelmCharts are served", lambda: s.get(CHARTS))

print("Helm's records")
record("timedout", 1, "failed")
install("timedout")
check(s.value("timedout") == "true" and not s.value("timedout-installed"), "an installation that timed out in Helm is upgraded")
record("mapped", 1, "deployed", "configmaps")
s.becomes("a HelmChart with the configmap driver", "Synced", apply_chart(s, "mapped", chart_archive(phases("mapped")), driver="configmap"), "helm-mapped")
check(s.value("mapped") == "true" and not s.value("mapped-installed"), "is upgraded too")
s.must("DELETE", CHARTS + "mapped")
s.until("its records go when it is uninstalled", lambda: not s.get(CORE + "configmaps/sh.helm.release.v1.mapped.v1"))
for version in range(1, 12):
    record("failing", version, "deployed" if version == 1 else "failed")
apply_chart(s, "failing", chart_archive([*phases("failing"), slow_hook("Failed")]), failurePolicy="abort")
s.until("old revisions are deleted after many failures", lambda: not s.get(CORE + "secrets/sh.helm.release.v1.failing.v2"))
check(s.get(CORE + "secrets/sh.helm.release.v1.failing.v1"), "but not the last one that was deployed")
s.must("DELETE", CORE + "secrets/sh.helm.release.v1.failing.v1")
s.becomes("the chart is corrected", "Synced", apply_chart(s, "failing", chart_archive(phases("failing")), failurePolicy="abort"), "helm-failing")
check(s.value("failing") == "true", "and rendered as an upgrade even without that revision")

print("CRDs")
s.must("POST", CRDS, crd("tills", LARGE))
s.must("POST", CRDS, crd("scales", SMALL))
add_object("tills", size="large")
install("older")
check(fields_of("tills") == LARGE, "a chart's older CRD does not replace that of somebody else")
check(fields_of("scales") == LARGE, "a newer one does")
check(install("plain", "SharedObject")["health"] == "Healthy" and fields_of("tills") == LARGE, "a manifest that would drop a field is reported")
sh(*s.command("apply", "-f", "-"), input=json.dumps(crd("tills", OTHER)))
s.becomes("until it is applied with kubectl", "Synced", name="plain")
install("newer", "SharedObject")
s.push({"older/crds/b.yaml": documents(crd("scales", LARGE))})
s.until("the newer definition is applied once the other is removed", lambda: fields_of("shelves") == LARGE)

s.becomes("the chart is downgraded", "Synced", s.push({"older/crds/b.yaml": documents(crd("scales", SMALL))}), "older")
check(fields_of("scales") == LARGE, "and its own CRD keeps its fields")
add_object("scales", size="large")
refused = s.becomes("a version with another field", "DryRunFailed", s.push({"older/crds/b.yaml": documents(crd("scales", OTHER))}), "older")
check(fields_of("scales") == LARGE and "Scale default/one" in refused["message"], "names the object that would lose a value")
sh(*s.command("apply", "--server-side", "--force-conflicts", "-f", "-"), input=json.dumps(crd("scales", OTHER)))
s.becomes("until it is applied with kubectl", "Synced", name="older")
SCALES, SHAPED = "/apis/example.com/v1/namespaces/default/scales/", ["name", "shape"]
s.becomes("the chart gets an object", "Synced", s.push({"older/templates/own.yaml": documents(scale("own", color="red"))}), "older")
s.patch(SCALES + "one", {"spec": {"color": "blue"}})
renamed = s.push({"older/crds/b.yaml": documents(crd("scales", SHAPED)), "older/templates/own.yaml": documents(scale("own", shape="round"))})
s.becomes("and renames the field", "DryRunFailed", renamed, "older")
s.patch(SCALES + "one", {"spec": {"color": None}})
s.becomes("which is applied once only the chart's own object has used it", "Synced", renamed, "older")
check(fields_of("scales") == SHAPED and s.get(SCALES + "own")["spec"] == {"shape": "round"}, "together with that object")
dropping = s.push({"older/crds/b.yaml": documents(crd("scales", OTHER)), "older/templates/own.yaml": documents(config_map("left"))})
s.becomes("an object that leaves the chart may stay, so its value counts", "DryRunFailed", dropping, "older")
s.push({"older/crds/b.yaml": documents(crd("scales", SHAPED))})
free = crd("racks", LARGE)
free["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["x-kubernetes-preserve-unknown-fields"] = True
s.must("POST", CRDS, free)
add_object("racks", height="2")
s.becomes("a free-form value is kept too", "SharedObject", s.push({"older/crds/c.yaml": documents(crd("racks", LARGE))}), "older")
LAMP = "/apis/example.com/v1/namespaces/default/lamps/own"
install("early")
check(s.get(LAMP)["spec"] == {"name": "a"}, "a field that the CRD lacks is ignored, as in Helm")
s.becomes("the CRD gains it", "Synced", s.push({"early/crds/b.yaml": documents(crd("lamps", LARGE))}), "early")
check(s.get(LAMP)["spec"] == {"name": "a", "size": "large"}, "and the unchanged manifest is applied again")
warned = [e["message"] for e in s.until("an event names the field", lambda: unknown_field_events("early"))]
check(len(warned) == 1 and "Lamp default/own" in warned[0] and "size" in warned[0], "that the first installation has ignored")
s.becomes("an object and its CRD gain only a field", "Synced", s.push({
    "early/crds/b.yaml": documents(crd("lamps", [*LARGE, "shade"])), "early/templates/a.yaml": documents(lamp(shade="red"))}), "early")
check(s.get(LAMP)["spec"].get("shade") == "red", "which is applied")
s.becomes("the object alone gains another", "Synced", s.push({"early/templates/a.yaml": documents(lamp(shade="red", cord="long"))}), "early")
s.until("which is reported", lambda: any("cord" in e["message"] for e in unknown_field_events("early")))
check(not any("shade" in e["message"] for e in unknown_field_events("early")), "unlike the one that came with its CRD")
s.must("POST", CRDS, crd("desks", SMALL))
add_object("desks")
guest = s.push(chart("guest", resource("example.com/v1", "Desk", "own", spec={"name": "a", "size": "large"})))
assert s.make("Application", "guest", source="work", path="guest", targetNamespace="default", drift="Repair") == 201
s.becomes("a chart uses somebody else's CRD", "Synced", guest, "guest")
s.patch(CRDS + "desks.example.com", crd("desks", LARGE))
s.until("its field is repaired once that CRD has it", lambda: s.get("/apis/example.com/v1/namespaces/default/desks/own")["spec"].get("size"))
install("pooled")
s.patch("/apis/example.com/v1/namespaces/default/farms/own", {"spec": {"north": {"size": "large"}}})
s.becomes("so is a user's value in a map entry of the chart's object", "DryRunFailed", s.push({"pooled/crds/b.yaml": documents(farms(OTHER))}), "pooled")
moved = farms(LARGE)
moved["spec"]["versions"] = [{**moved["spec"]["versions"][0], "storage": False}, {**farms(OTHER)["spec"]["versions"][0], "name": "v2"}]
s.becomes("and one that a new storage version lacks", "DryRunFailed", s.push({"pooled/crds/b.yaml": documents(moved)}), "pooled")
sh(*s.command("apply", "--server-side", "--force-conflicts", "-f", "-"), input=json.dumps(moved))
s.becomes("until it is applied with kubectl", "Synced", name="pooled")
install("undone", rollback=True)
failing = job("check", "Failed", {"helm.sh/hook": "post-upgrade"})
s.becomes("an upgrade with a larger CRD fails", "RolledBack", s.push({"undone/a.yaml": documents(crd("carts", LARGE), failing)}), "undone")
check(fields_of("carts") == LARGE, "the rollback keeps the field, which objects may use by now")
s.becomes("the next release reports it", "SharedObject", s.push({"undone/a.yaml": documents(crd("carts", SMALL), config_map("next"))}), "undone")
s.becomes("a changed definition", "Synced", s.push({"undone/a.yaml": documents(crd("carts", OTHER), config_map("next"))}), "undone")
check(fields_of("carts") == OTHER, "is applied")

install("hooked", rollback=True)
s.becomes("an upgrade with a larger CRD as a hook fails", "RolledBack", s.push(chart("hooked", hook_crd(LARGE), failing)), "hooked")
check(fields_of("hooks") == LARGE, "its rollback keeps the field too")
stamped = hook_crd(SMALL)
stamped["metadata"]["labels"] = {"version": "v3"}
s.becomes("the schema is reverted", "Synced", s.push(chart("hooked", stamped, config_map("reverted"))), "hooked")
check(fields_of("hooks") == LARGE, "and the hook, which runs again, keeps it")
s.becomes("a changed hook", "Synced", s.push(chart("hooked", hook_crd(OTHER), config_map("reverted"))), "hooked")
check(fields_of("hooks") == OTHER, "is applied")

print("lookup")
install("restored", "Suspended", suspend=True)
restored = {"p": base64.b64encode(b"from the backup").decode()}
s.must("POST", CORE + "secrets", {"metadata": {"name": "password"}, "data": restored})
s.patch(APPS + "restored", {"spec": {"suspend": False}})
s.becomes("the Application is resumed", "Synced", name="restored")
check(s.get(CORE + "secrets/password")["data"] == restored, "and keeps the Secret that was restored meanwhile")

print("a hook that cannot start")
install("pulls", rollback=True, retry={"limit": 1, "backoff": {"duration": "1s"}})
earlier = runs.count("migrate")
pending = s.push({"pulls/templates/hook.yaml": documents(slow_hook("Pending"))})
s.becomes("its pod finds no node", "Progressing", pending, "pulls", says="cannot be scheduled")
s.patch(APPS + "pulls", {"spec": {"timeout": "1s"}})
s.until("it is tried again after the rollback", lambda: runs.count("migrate") == earlier + 2)
done()
