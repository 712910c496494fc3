#!/usr/bin/env python3
"""A kustomization with helmCharts: in kubectl and in an Application, from a directory and from a chart repository."""
import io
import os
import pathlib
import subprocess
import tarfile

from follower import Follower, config, git, scratch
from git_server import GitServer
from lib import SKERRY, check, done

repository = GitServer(scratch.name + "/charts")
temporary = pathlib.Path(scratch.name, "tmp")
temporary.mkdir()


def chart(directory, expression):
    return {directory + "Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", directory + "values.yaml": "size: small",
            directory + "templates/a.yaml": config("{{ .Release.Name }}", expression)}


def publish():
    with tarfile.open(pathlib.Path(repository.root, "till-1.0.0.tgz"), mode="w:gz") as archive:
        for name, text in chart("till/", "fetched {{ .Values.size }}").items():
            member = tarfile.TarInfo(name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    pathlib.Path(repository.root, "index.yaml").write_text(
        "apiVersion: v1\nentries:\n  till:\n  - version: 1.0.0\n    urls:\n    - till-1.0.0.tgz\n")


def fetching(url, size):
    return f"helmCharts: [{{name: till, releaseName: fetched, repo: '{url}', version: 1.0.0, valuesInline: {{size: {size}}}}}]"


def kustomize(files, *flags):
    """Writes the files, builds the directory `app`, and returns the output or the error."""
    for name, text in files.items():
        path = pathlib.Path(scratch.name, "client", name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    run = subprocess.run([SKERRY, "kubectl", "kustomize", *flags, scratch.name + "/client/app"], capture_output=True, text=True,
                         env={**os.environ, "TMPDIR": str(temporary)}, check=False)
    return run.stdout if run.returncode == 0 else run.stderr


def check_kubectl():
    helm, root = "--enable-helm", "app/kustomization.yaml"
    check("must specify --enable-helm" in kustomize({root: fetching(repository.base, "large")}), "kubectl needs --enable-helm")
    check(not repository.requests, "and fetches nothing without it")
    check("fetched large" in kustomize({}, helm), "kubectl fetches a chart")
    check(not list(temporary.iterdir()), "and removes what it has fetched")

    versions = {**chart("app/charts/till/", "minor {{ .Capabilities.KubeVersion.Minor }}"),
                root: "helmCharts: [{name: till, releaseName: a}, {name: till, releaseName: b, kubeVersion: 1.29.0}]"}
    built = kustomize(versions, helm, "--helm-kube-version=1.30.0")
    check("minor 30" in built and "minor 29" in built, "--helm-kube-version is for the charts that set no kubeVersion")

    outside = {**chart("shared/till/", "shared"), "app/own.yaml": "size: large",
               root: "{helmGlobals: {chartHome: ../shared}, helmCharts: [{name: till, valuesFile: own.yaml}]}"}
    check("value: shared" in kustomize(outside, helm), "a chart may be outside the root")

    linked = pathlib.Path(scratch.name, "client/linked/till")
    kustomize({**chart("linked/till/", "own"), "library/b.yaml": config("from-library")})
    uses_linked = {"app/own.yaml": "{}", root: "{helmGlobals: {chartHome: ../linked}, helmCharts: [{name: till, valuesFile: own.yaml}]}"}
    (linked / "templates/more").symlink_to("../../../library")
    check("from-library" in kustomize(uses_linked, helm), "a link to a directory is followed")
    (linked / "templates/again").symlink_to(".")
    check("Too many levels of symbolic links" in kustomize(uses_linked, helm), "a loop of links is an error")
    (linked / "templates/again").unlink()
    (linked / "templates/gone.yaml").symlink_to("nowhere")
    check("gone.yaml: No such file" in kustomize(uses_linked, helm), "and so is a dangling link")

    base = pathlib.Path(scratch.name, "client/base.git")
    kustomize({**chart("base.git/charts/till/", "{{ .Files.Get `link` }}"), "apple.txt": "private",
               "base.git/kustomization.yaml": "helmCharts: [{name: till}]"})
    (base / "charts/till/link").symlink_to(base.parent / "apple.txt")
    for command in ("init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm base"):
        subprocess.run(["git", "-C", base, *command.split()], check=True)
    check("value: private" in kustomize({root: "resources: [../base.git]"}, helm), "a local chart's symbolic links are followed")
    check("link' is not in or below" in kustomize({root: f"resources: ['file://{base}']"}, helm),
          "those of a remote base do not lead out of its repository")


def check_application():
    commit = git.commit({
        **chart("shared/till/", "{{ randAlpha 20 }}"), "local/values.yaml": "size: large",
        "local/kustomization.yaml": "{helmGlobals: {chartHome: ../shared}, helmCharts: [{name: till, releaseName: local, valuesFile: values.yaml}]}",
        "site/kustomization.yaml": "resources: [../local]\n" + fetching(repository.base, "large")})
    server = Follower("--gitops", git.url(), "--gitops-path", "site")
    server.becomes("an Application renders helmCharts", "Synced", commit)
    password = server.value("local")
    check(server.value("fetched") == "fetched large" and len(password) == 20, "from a repository and from a directory")
    repository.down = True
    server.becomes("a commit is rendered while the repository is down", "Synced",
                   server.push({"site/kustomization.yaml": "resources: [../local]\n" + fetching(repository.base, "huge")}))
    check(server.value("fetched") == "fetched huge" and server.value("local") == password, "and random values stay the same")
    server.push({"shared/till/templates/b.yaml": config("added")})
    server.until("a new file of a chart outside the path is noticed", lambda: server.value("added"))

    elsewhere = GitServer(scratch.name + "/elsewhere", "127.0.0.2")
    git.commit({"team/kustomization.yaml": fetching(elsewhere.base, "large")})
    server.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
    server.make("Source", "team", "default", git={"url": git.url()})
    server.make("Application", "team", "default", source="team", path="team")
    server.becomes("the host rules of the namespace apply", "RenderFailed", "", "team", "default", says="may not call 127.0.0.2")
    check(not elsewhere.requests, "before any request")


publish()
check_kubectl()
check_application()
done()
