#!/usr/bin/env python3
"""A repository for Rancher Fleet: bundles, a remote chart, cluster labels, dependencies; and files of other tools."""
import io
import json
import tarfile

from follower import APPS, Follower, config, git
from lib import check, done


def publish_chart(version):
    files = {"Chart.yaml": json.dumps({"apiVersion": "v2", "name": "till", "version": version}),
             "templates/a.yaml": config("{{ .Release.Name }}", "{{ .Chart.Version }}-{{ .Values.size }}")}
    with tarfile.open("%s/till-%s.tgz" % (git.root, version), "w:gz") as archive:
        for name, text in files.items():
            entry = tarfile.TarInfo("till/" + name)
            entry.size = len(text)
            archive.addfile(entry, io.BytesIO(text.encode()))
    return json.dumps({
        "defaultNamespace": "shop", "dependsOn": [{"name": "any-repository-base"}],
        "helm": {"chart": "%s/till-%s.tgz" % (git.base, version), "releaseName": "till", "values": {"size": "small"}},
        "targetCustomizations": [{"clusterSelector": {"matchLabels": {"env": "prod"}}, "helm": {"values": {"size": "${ .ClusterLabels.env }"}}}]})


commit = git.commit({"base/fleet.yaml": "namespace: base", "base/a.yaml": config("a", ns="elsewhere"), "base/b.yaml": config("b"),
                     "till/fleet.yaml": publish_chart("1.0.0"), "loose.yaml": config("loose"), "renovate.json": '{"extends": []}'})
s = Follower("--gitops", git.url())
s.becomes("all bundles are applied", "Synced", commit)
check(s.value("a", "base") and s.value("loose") and s.value("till", "shop") == "1.0.0-small", "each in its namespace")
check(s.get(APPS + "gitops-till")["spec"]["dependsOn"] == ["gitops-base"], "a dependency is found by its path")
check("renovate.json is skipped" in s.gitops("status", "gitops-bundle")[1], "the status notes a skipped file")

s.patch(APPS + "gitops", {"spec": {"fleet": {"clusterLabels": {"env": "prod"}}}})
s.until("the cluster's labels select a customization", lambda: s.value("till", "shop") == "1.0.0-prod")
s.push({"till/fleet.yaml": publish_chart("2.0.0")})
s.until("a new version of the chart is fetched", lambda: s.value("till", "shop") == "2.0.0-prod")

s.becomes("a manifest that no longer looks like one", "RenderFailed", s.push({"base/b.yaml": "value: 1"}), name="gitops-base", says="base/b.yaml")
check(s.value("b", "base"), "prunes nothing")
s.push({"base/b.yaml": None, "till/fleet.yaml": None})
s.until("a deleted file and a deleted bundle are pruned", lambda: not s.value("b", "base") and not s.value("till", "shop"))
check(s.value("a", "base"), "the rest stays")

git.commit({"Chart.yaml": "{apiVersion: v2, name: own, version: 1.0.0}", "templates/a.yaml": config("{{ .Release.Name }}")}, repo="own")
s.make("Source", "own", git={"url": git.url("own")})
s.make("Application", "own", source="own", targetNamespace="default")
s.becomes("a chart is installed", "Synced", name="own")
commit = s.push({"fleet.yaml": "defaultNamespace: moved", "templates/a.yaml": config("{{ .Release.Name }}", "2")}, repo="own")
s.becomes("it gets a fleet.yaml", "Synced", commit, name="own")
check(s.value("own") == "2" and not s.get(APPS + "own-bundle"), "and stays the same release")
s.patch(APPS + "own", {"spec": {"fleet": {}}})
s.until("until it is declared a bundle", lambda: s.value("own", "moved") == "2")
done()
