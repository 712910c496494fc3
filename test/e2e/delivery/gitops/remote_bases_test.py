#!/usr/bin/env python3
"""A kustomization with a remote base and a resource by URL: in kubectl, and in an Application, also offline."""
import os
import subprocess

from follower import Follower, config, git, scratch
from git_server import GitServer
from lib import IP, SKERRY, check, done

other = GitServer(scratch.name + "/other", address=IP)
other.commit({"base/kustomization.yaml": "resources: [../common]\n", "common/kustomization.yaml": "resources: [a.yaml]\n",
              "common/a.yaml": config("based", "first")}, repo="shop/till")
other.git("tag", "v1", repo="shop/till")
other.commit({"common/a.yaml": config("based", "second")}, repo="shop/till")
with open(other.root + "/single.yaml", "w") as file:
    file.write(config("single"))


def kustomization(ref, prefix="north-"):
    return {"site/kustomization.yaml":
            f"namePrefix: {prefix}\nresources:\n- {other.url('shop/till')}//base?ref={ref}\n- {other.base}/single.yaml\n"}


def kustomize(path):
    return subprocess.run([SKERRY, "kubectl", "kustomize", path], capture_output=True, text=True, env={**os.environ, "TMPDIR": temporary})


temporary = scratch.name + "/tmp"
os.mkdir(temporary)
commit = git.commit(kustomization("v1"))
built = kustomize(git.folder() + "/site")
check("north-based" in built.stdout and "first" in built.stdout and "north-single" in built.stdout, "kubectl builds the tag: " + built.stderr)
check("second" in kustomize(other.url("shop/till") + "//base").stdout, "kubectl builds a URL, at HEAD without a ref")
failed = kustomize(other.url("shop/till") + "//base?ref=none")
check(failed.returncode == 1 and "none" in failed.stderr, "a missing ref is named")
check(os.listdir(temporary) == [], "kubectl removes its checkouts")

server = Follower("--gitops", git.url(), "--gitops-path", "site", "--gitops-ref", "main")
server.becomes("the Application is synced", "Synced", commit)
check(server.value("north-based") == "first" and server.value("north-single") == "1", "it has the objects of the tag and of the URL")
server.becomes("a branch is fetched", "Synced", server.push(kustomization("main")))
check(server.value("north-based") == "second", "it has the objects of the branch")
other.down = True
server.becomes("a commit is rendered while the other server is down", "Synced", server.push(kustomization("main", "south-")))
check(server.value("south-based") == "second" and server.value("south-single") == "1", "from the cache")
done()
