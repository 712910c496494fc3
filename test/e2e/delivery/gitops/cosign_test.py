#!/usr/bin/env python3
"""Flux's verify and gitops-signers-file, on artifacts and charts that the real flux, helm and cosign have pushed."""
import socket
from pathlib import Path

from e2e.edge.registries import Registry
from lib import IP, Lan, check, done, poll, sh, temp_dir
from lib.cosign import TOOLS, Key, push_artifact, push_files

lan = Lan()
key, other, registry = Key(), Key(), Registry(5000)
poll(lambda: socket.socket().connect_ex((IP, registry.port)) == 0)
URL, VERIFY = "oci://" + registry.host, {"provider": "cosign", "secretRef": {"name": "keys"}}
SECRETS = "/api/v1/namespaces/default/secrets"
GROUPS = {"Kustomization": "kustomize.toolkit.fluxcd.io/v1", "HelmRelease": "helm.toolkit.fluxcd.io/v2", "Source": "skerry.io/v1"}


def helm(*argv):
    sh(str(TOOLS / "helm"), *argv, env={"HOME": temp_dir()})


def push(name, text):
    return push_artifact(f"{registry.host}/{name}:latest", name, text)


def version_of(kind):
    return GROUPS.get(kind, "source.toolkit.fluxcd.io/v1")


def path_of(kind, ns="default"):
    return f"/apis/{version_of(kind)}/namespaces/{ns}/{kind.lower().replace('tory', 'torie')}s"


def create(kind, **spec):
    body = {"apiVersion": version_of(kind), "kind": kind, "metadata": {"name": "shop"}, "spec": {"interval": "1s", **spec}}
    lan.until(f"a {kind} is created", lambda: server.admin("POST", path_of(kind), body)[0] == 201)


def reports(what, kind, start, message, name="shop", ns="default"):
    def holds():
        code, found = server.admin("GET", f"{path_of(kind, ns)}/{name}")
        conditions = found.get("status", {}).get("conditions", []) if code == 200 else []
        return any("{type} {status} {reason}".format(**one).startswith(start) and message in one["message"] for one in conditions)
    lan.until(what, holds)


def value(name):
    return server.admin("GET", "/api/v1/namespaces/default/configmaps/" + name)[1].get("data", {}).get("value")


print("the cluster's own artifact")
root = push("root", "1")
server = lan.machine().run("server", "--gitops-kinds", "flux", "--insecure-registry", registry.host, "--gitops", URL + "/root",
                           "--gitops-signers-file", key.prefix + ".pub", "--gitops-interval", "1s")
reports("it needs a signature", "Source", "Ready False VerificationFailed", "no signature was found", "gitops", "kube-system")
key.sign(3, root)
lan.until("and is applied with one", lambda: value("root") == "1")

print("an OCIRepository")
server.must("POST", SECRETS, {"metadata": {"name": "keys"}, "stringData": {"cosign.pub": key.public, "other.pub.revoked": other.public}})
key.sign(2, push("app", "1"))
create("OCIRepository", url=URL + "/app", insecure=True, verify=VERIFY)
create("Kustomization", sourceRef={"kind": "OCIRepository", "name": "shop"}, targetNamespace="default", prune=True)
reports("a signature of cosign 2 is verified", "OCIRepository", "SourceVerified True Succeeded", "verified signature of revision latest@sha256:")
lan.until("and the artifact is applied", lambda: value("app") == "1")
for verify, message in ({"provider": "notation"}, "supports only cosign"), ({"provider": "cosign", "secretRef": None}, "keyless"):
    server.patch(path_of("OCIRepository") + "/shop", {"spec": {"verify": verify}})
    reports("another method is refused: " + message, "OCIRepository", "Ready False", message)
server.patch(path_of("OCIRepository") + "/shop", {"spec": {"verify": VERIFY}})
reports("it resumes with a secretRef", "OCIRepository", "SourceVerified True", "")
other.sign(3, push("app", "2"))
reports("only entries that end in .pub are trusted", "OCIRepository", "SourceVerified False VerificationError", "no signature matches")
check(value("app") == "1", "the verified revision stays")
server.patch(SECRETS + "/keys", {"stringData": {"other.pub": other.public}})
lan.until("an added key verifies a signature of cosign 3", lambda: value("app") == "2")
server.patch(SECRETS + "/keys", {"data": {"other.pub": None}})
reports("a removed key is noticed without a new revision", "OCIRepository", "Ready False VerificationError", "no signature matches")
reports("and its files are withheld", "OCIRepository", "Ready False VerificationError", "are withheld")
server.patch(path_of("OCIRepository") + "/shop", {"spec": {"suspend": True}})
reports("suspending it does not release the files", "Kustomization", "Ready False", "have not been verified")
server.must("POST", path_of("Kustomization"), {"apiVersion": version_of("Kustomization"), "kind": "Kustomization", "metadata": {"name": "team"}, "spec": {
    "interval": "1s", "prune": True, "serviceAccountName": "default", "sourceRef": {"kind": "OCIRepository", "name": "shop"}}})
reports("nor does a Kustomization with a service account get them", "Kustomization", "Ready False", "have not been verified", "team")
server.patch(SECRETS + "/keys", {"stringData": {"other.pub": other.public}})
reports("a suspended one notices that its keys are back", "Kustomization", "Ready True", "")
reports("and its copy gets the files", "Kustomization", "Ready False", "forbidden", "team")
server.patch(SECRETS + "/keys", {"data": {"other.pub": None}})
reports("and that one is removed", "Kustomization", "Ready False", "have not been verified")


def refused_copies():
    return [one["metadata"]["resourceVersion"] for one in server.must("GET", "/apis/skerry.io/v1/sources")["items"]
            if one["metadata"]["name"].startswith("copy.") and one["status"]["conditions"][0]["reason"] == "VerificationFailed"]


before_restart = lan.until("the copy for the service account is refused too", refused_copies)
server.stop()
server.start()

print("charts")
chart, packages = Path(temp_dir()), temp_dir()
(chart / "Chart.yaml").write_text("{apiVersion: v2, name: till, version: 1.0.0}")
(chart / "templates").mkdir()
(chart / "templates/map.yaml").write_text("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: chart}\ndata: {value: '1'}")
helm("package", str(chart), "--destination", packages)
helm("push", packages + "/till-1.0.0.tgz", URL + "/charts", "--plain-http")
CHART = {"chart": "till", "version": "1.0.0", "sourceRef": {"kind": "HelmRepository", "name": "shop"}, "verify": VERIFY}
create("HelmRepository", url=URL + "/charts", type="oci", insecure=True)
create("HelmChart", **CHART)
create("HelmRelease", chart={"spec": CHART})
reports("an unsigned HelmChart is refused", "HelmChart", "SourceVerified False VerificationError", "no signature was found")
reports("with a reason of its own for Ready", "HelmChart", "Ready False ChartVerificationError", "no signature was found")
reports("and so is a HelmRelease", "HelmRelease", "FetchFailed True", "no signature was found")
check(not value("chart"), "which installs nothing")
key.sign(3, registry.host + "/charts/till:1.0.0")
reports("a signed chart is verified", "HelmChart", "SourceVerified True", "verified signature of version 1.0.0")
lan.until("and installed", lambda: value("chart") == "1")
server.patch(path_of("HelmRepository") + "/shop", {"spec": {"url": "http://" + registry.host, "type": "default"}})
reports("a chart of an HTTP repository cannot be verified", "HelmChart", "Ready False", "only a chart of an OCI HelmRepository")
create("Source", chart={"url": "http://" + registry.host, "name": "till", "verify": {"secretRef": {"name": "keys"}}})
reports("nor can such a Source", "Source", "Ready False", "only for Git sources and oci://")
check(refused_copies() == before_restart, "a refused copy has kept its status through the restart")
server.patch(path_of("OCIRepository") + "/shop", {"spec": {"url": URL + "/absent", "suspend": False}})
reports("a failing fetch says that the files are withheld", "OCIRepository", "Ready False NotFound", "the stored files are withheld")
server.must("DELETE", path_of("OCIRepository") + "/shop")
create("OCIRepository", url=URL + "/absent", insecure=True, verify=VERIFY)
reports("a new original has no files", "OCIRepository", "Ready False NotFound", "")
check(not poll(lambda: not refused_copies(), 3), "which does not release those of its copy")

print("a fleet's artifact")
SPECS = {"OCIRepository": {"url": URL + "/fleet", "ref": {"tag": "extra"}, "insecure": True},
         "Kustomization": {"sourceRef": {"kind": "OCIRepository", "name": "extra"}, "targetNamespace": "default", "prune": True}}
files = {f"app/{kind}.yaml": {"apiVersion": version_of(kind), "kind": kind, "metadata": {"name": "extra", "namespace": "default"}, "spec": spec}
         for kind, spec in SPECS.items()} | {"fleet.yaml": {"applications": [{"name": "till", "path": "app"}]}}
extra = push_artifact(registry.host + "/fleet:extra", "extra", "1")
key.sign(3, push_files(registry.host + "/fleet:latest", files, "1"))
server.stop()
hub = lan.machine()
hub.set_up("server", "--insecure-registry", registry.host, "--gitops", URL + "/fleet", "--gitops-signers-file", key.prefix + ".pub", "--gitops-interval", "1s")
hub.argv[hub.argv.index("server")] = "hub"
hub.start()
token = hub.skerry("hub", "token", "create", "oslo").stdout.strip()
server = lan.machine().run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", token, "--site-name", "oslo")
FLEETS = "/apis/skerry.io/v1/fleets"
lan.until("another tag of it needs the same signers", lambda: "no signature was found" in str(hub.admin("GET", FLEETS)))
check(not poll(lambda: value("extra"), 3), "the site does not apply it")
key.sign(3, extra)
key.sign(3, push_files(registry.host + "/fleet:latest", files, "2"))
lan.until("and is accepted with their signature", lambda: value("extra") == "1")
done()
