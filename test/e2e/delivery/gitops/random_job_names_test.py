#!/usr/bin/env python3
"""A chart gives Jobs random names so that each upgrade runs them."""
import shutil

from applying import config_map, create, documents, finish_pods, job
from follower import Follower, git
from lib import check, done

RANDOM = "-{{ randAlphaNum 5 | lower }}"
KEPT_HOOK = {"helm.sh/hook": "post-install,post-upgrade", "helm.sh/hook-delete-policy": "hook-failed"}


def chart(value):
    changing = job("changing" + RANDOM)
    changing["spec"]["template"]["spec"]["containers"][0]["args"] = [value]
    objects = config_map("version", value), job("plain" + RANDOM), changing, job("hook" + RANDOM, notes=KEPT_HOOK), job("fixed")
    return {"chart/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", "chart/templates/a.yaml": documents(*objects)}


def runs_after(what, commit=""):
    s.becomes(what, "Synced", commit, "hr.default.till", says="applied and healthy")
    return [sum(run.startswith(name) for run in runs) for name in ("plain", "changing", "hook", "fixed")]


git.commit(chart("1"))
s = Follower("--gitops-kinds", "flux")
runs = finish_pods(s)
create(s, "GitRepository", "work", url=git.url(), ref={"branch": "main"})
create(s, "HelmRelease", "till",
       chart={"spec": {"chart": "./chart", "sourceRef": {"kind": "GitRepository", "name": "work"}, "reconcileStrategy": "Revision"}})
check(runs_after("the chart is installed") == [1, 1, 1, 1], f"each Job has run: {runs}")
check(runs_after("it is upgraded", s.push(chart("2"))) == [2, 2, 2, 1], f"those with random names have run again: {runs}")

s.stop()
shutil.rmtree(s.dir + "/data/server/gitops/releases")
s.start()
runs = finish_pods(s)
check(runs_after("a server without the rendered releases takes over", s.push({"README.md": "later"})) == [0, 0, 0, 0], f"and runs none: {runs}")
done()
