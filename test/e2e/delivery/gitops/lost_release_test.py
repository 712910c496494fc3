#!/usr/bin/env python3
"""Without the file of its last release, an Application keeps the Secrets of claims that stay. It waits for a file that it cannot read."""
from pathlib import Path

from follower import APPS, CORE, Follower, config, git, manifest
from lib import check, done
from lib.faults import replace_with_directory, unreadable

SECRET = """apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
stringData: {password: {{ lookup `v1` `Secret` .Release.Namespace .Release.Name | dig `data` `password` `bmV3` | b64dec }} }
"""
CLAIM = manifest("v1", "PersistentVolumeClaim", "{{ .Release.Name }}",
                 spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})


def install(name, path, ns="default"):
    s.make("Application", name, source="gitops", path=path, targetNamespace=ns, pruneLimit="100%", helm={"releaseName": name})
    s.becomes(name + " is installed", "Synced", name=name)
    return Path(s.dir, "data/server/gitops/releases", s.get(APPS + name)["metadata"]["uid"])


def lose(directory):
    """In one step, because a pass may be writing to it."""
    directory.rename(Path(s.dir, "lost-" + directory.name))


def delete(name):
    s.must("DELETE", APPS + name)
    s.until(name + " is deleted", lambda: not s.get(APPS + name))


git.commit({"root/a.yaml": config("a"), "hooked/all.yaml": config("b") + config("farewell", notes={"helm.sh/hook": "pre-delete"}),
            "plain/secret.yaml": manifest("v1", "Secret", "plain"), "chart/Chart.yaml": "{apiVersion: v2, name: db, version: 1.0.0}",
            "chart/templates/secret.yaml": SECRET, "chart/templates/claim.yaml": CLAIM})
s = Follower("--gitops", git.url(), "--gitops-path", "root")

lose(install("deleted", "chart"))
delete("deleted")
check(s.get(CORE + "persistentvolumeclaims/deleted") and s.get(CORE + "secrets/deleted"), "its Secret stays with its claim")

s.namespace("stateless")
lose(install("plain", "plain", "stateless"))
delete("plain")
check(not s.get("/api/v1/namespaces/stateless/secrets/plain"), "a Secret in a namespace without claims is deleted")

lose(install("before", "chart"))
s.patch(APPS + "before", {"spec": {"helm": {"releaseName": "after"}}})
s.becomes("a release is renamed", "Synced", name="before")
check(s.get(CORE + "secrets/after") and s.get(CORE + "secrets/before"), "the Secret of its former claim stays")

with unreadable(install("hooked", "hooked")):
    s.must("DELETE", APPS + "hooked")
    s.until("a read error is reported", lambda: "gitops/releases" in s.get(APPS + "hooked")["status"]["message"])
    check(s.value("b"), "and nothing is removed")
s.until("the deletion continues by itself", lambda: not s.get(APPS + "hooked"))
check(s.value("farewell") and not s.value("b"), "with its hook")

s.must("DELETE", CORE + "configmaps/farewell")
release = next(install("stuck", "hooked").iterdir())
replace_with_directory(release)  # Until the deletion, a sync would render the release again and replace a link.
s.must("DELETE", APPS + "stuck")
s.until("a lasting error names the file", lambda: str(release) in s.get(APPS + "stuck")["status"]["message"])
release.rmdir()
s.until("without it the deletion continues", lambda: not s.get(APPS + "stuck") and not s.value("b"))
done()
