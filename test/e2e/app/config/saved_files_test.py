#!/usr/bin/env python3
"""Files that users write give the same result however they were saved, and a malformed one is refused whole.
src/app/config/saved_files_test.cc varies the files that have a parser of their own."""
import base64
import io
import json
import os
import pathlib
import tarfile

from lib import SKERRY, Net, Server, check, done, poll, sh, temp_dir

WAYS = {
    "bom-crlf": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "cr": lambda text: text.replace("\n", "\r").encode(),
    "utf16le-bom-crlf": lambda text: ("\ufeff" + text.replace("\n", "\r\n")).encode("utf-16-le"),
    "utf16be-bom": lambda text: ("\ufeff" + text).encode("utf-16-be"),
    "utf16le-unterminated": lambda text: text.rstrip("\n").encode("utf-16-le"),
}
DATA = {"script": "one\ntwo\n", "city": "Tromsø 😀"}
MAPS = "/api/v1/namespaces/default/configmaps/"
work = pathlib.Path(temp_dir())


def save(name, content):
    path = work / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return str(path)


def manifest(*names):
    return "---\n".join("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, namespace: default}\ndata:\n"
                        "  script: |\n    one\n    two\n  city: Tromsø 😀\n" % name for name in names)


def data(name):
    return server.admin("GET", MAPS + name)[1].get("data")


def check_kubectl(way, encode):
    said = server.kubectl("apply", "-f", save("apply.yaml", encode(manifest(way + "-a", way + "-b"))))
    check(data(way + "-a") == data(way + "-b") == DATA, f"{way}: a manifest: {said!r}")
    values = "".join(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": way + end}, "data": DATA},
                                indent=1) + "\n" for end in ("-c", "-d"))
    said = server.kubectl("create", "-f", save("create.json", encode(values)))
    check(data(way + "-c") == data(way + "-d") == DATA, f"{way}: JSON values with surrogate escapes: {said!r}")
    for patch in 'data:\n  city: "yaml"\n', '{"data":\n{"city": "json"}}\n':
        said = server.kubectl("patch", "cm", way + "-a", "--patch-file", save("patch", encode(patch)))
        check('"%s"' % data(way + "-a")["city"] in patch, f"{way}: a patch: {said!r}")

    env = save("k/app.env", encode("A=1\n# comment\nB=Tromsø \n"))
    said = server.kubectl("create", "cm", way + "-env", "--from-env-file", env)
    check(data(way + "-env") == {"A": "1", "B": "Tromsø "}, f"{way}: an env file: {said!r}")
    server.kubectl("create", "secret", "generic", way, "--from-file", env)
    stored = server.must("GET", "/api/v1/namespaces/default/secrets/" + way)["data"]["app.env"]
    check(base64.b64decode(stored) == pathlib.Path(env).read_bytes(), f"{way}: --from-file keeps every byte")

    save("k/maps.yaml", encode(manifest("a", "b")))
    save("k/patch.yaml", encode("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b, namespace: default}\ndata: {more: x}\n"))
    save("k/kustomization.yaml", encode(f"namePrefix: {way}-k\nresources: [maps.yaml]\npatches:\n- path: patch.yaml\n"
                                        "configMapGenerator:\n- {name: c, envs: [app.env], options: {disableNameSuffixHash: true}}\n"))
    said = server.kubectl("apply", "-k", str(work / "k"))
    check([data(f"{way}-k{name}") for name in "abc"] == [DATA, {**DATA, "more": "x"}, {"A": "1", "B": "Tromsø "}],
          f"{way}: a kustomization: {said!r}")

    save("ca.crt", encode(pathlib.Path(server.dir, "data/server/tls/server-ca.crt").read_text()))
    save("user.token", encode("static-token\n"))
    config = save("kubeconfig", encode(
        "clusters:\n- {name: c, cluster: {server: 'https://127.0.0.1:6443', certificate-authority: ca.crt}}\n"
        "users:\n- {name: u, user: {tokenFile: user.token}}\n"
        "contexts:\n- {name: x, context: {cluster: c, user: u}}\ncurrent-context: x\n"))
    ended = sh(SKERRY, "kubectl", "--kubeconfig", config, "--cache-dir", str(work / "cache"), "auth", "whoami", check=False)
    check("static-user" in ended.stdout, f"{way}: a kubeconfig with its CA and token files: {ended.stderr!r}")


def check_refusals():
    good = manifest("never").encode()
    for cause, rest, message in [("an unclosed quote", b'---\nkind: "ConfigMap\n', "line 10: "),
                                 ("Latin-1", b"---\n# Troms\xf8\na: |\n  x\n  # Troms\xf8\n", "line 13: invalid UTF-8"),
                                 ("two objects in one document", manifest("other").encode().removeprefix(b"---\n"), "line 9: a second object"),
                                 ("UTF-16 after UTF-8", "---\n".encode("utf-16-le"), "line 9: found a NUL byte"),
                                 ("a document that is cut short", b"---\napiVersion: v1\n", "at line 10")]:
        ended = sh(*server.command("apply", "-f", save("bad.yaml", good + rest)), check=False)
        check(ended.returncode == 1 and "bad.yaml" in ended.stderr and message in ended.stderr and not data("never"),
              f"nothing is applied from a file with {cause}: {ended.stderr!r}")
    said = server.kubectl("apply", "-f", save("bad.yaml", b"# x\napiVersion: v1\n---\n" + good), check=False)
    check("in the document at line 2" in said and not data("never"), "the first of several documents has a line too: " + said)
    server.kubectl("apply", "-f", save("comment.yaml", manifest("commented").encode() + b"# Troms\xf8\n"))
    check(data("commented") == DATA, "a comment may be in Latin-1, as for the stock kubectl")
    said = server.kubectl("create", "cm", "never", "--from-env-file", save("bad.env", b"A=1\nB=\xf8\n"), check=False)
    check("bad.env: line 2: invalid UTF-8" in said and not data("never"), "an env file in Latin-1 is refused: " + said)
    said = server.kubectl("create", "cm", "never", "--from-env-file", save("bad.env", "A=1\n\n1 b=2\n"), check=False)
    check('bad.env: line 3: "1 b" is not a valid key name' in said, "a wrong key is reported with its line: " + said)
    ended = sh(SKERRY, "agent", "--server", "https://127.0.0.1:6443", "--token-file", save("two.token", "old\nnew\n"),
               "--data-dir", str(work / "agent"), "--run-dir", str(work / "run"), "--config", "/dev/null", check=False, timeout=60)
    check(ended.returncode != 0 and "two.token: line 2" in ended.stderr, "a token file with two lines is refused: " + ended.stderr)


def check_chart_numbers():
    packed = io.BytesIO()
    template = ("{apiVersion: v1, kind: ConfigMap, metadata: {name: numbers}, data: { "
                "{{ range $key, $value := .Values }}{{ $key }}: '{{ $value }} {{ kindOf $value }}', {{ end }}}}")
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name, text in {"Chart.yaml": "{name: c, version: 1.0.0}", "templates/a.yaml": template}.items():
            member = tarfile.TarInfo("c/" + name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    save("data/data/server/manifests/chart.json", json.dumps({
        "apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "c", "namespace": "kube-system"},
        "spec": {"chartContent": base64.b64encode(packed.getvalue()).decode(), "targetNamespace": "default",
                 "set": {"set": 10485760, "text": "007"}, "valuesContent": "first: 10485760\n---\nid: 9007199254740993\n"}}))
    got = poll(lambda: data("numbers"), 120)
    check(got == {"set": "10485760 int64", "text": "007 string", "first": "10485760 float64", "id": "9007199254740993 float64"},
          f"numbers in set and in every document of values stay what was typed: {got or server.tail()}")


Net()
windows = WAYS["utf16le-bom-crlf"]
for way, encode in WAYS.items():
    save(f"data/data/server/manifests/{way}.yaml", encode(manifest(way + "-m1", way + "-m2")))
SETTINGS = {
    "token-file": "join-secret\n",
    "token-auth-file": "static-token,static-user,1\n",
    "authentication-config": "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\njwt: []\n",
    "scheduler-config": "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n",
    "audit-policy-file": "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- {level: Metadata, users: [static-user]}\n",
}
save("data/config.yaml", windows("".join(f"{name}: {save(name, windows(text))}\n" for name, text in SETTINGS.items())
                                 + f"audit-log-path: {work}/audit.log\n"))
server = Server(net=False, data=str(work / "data"))
check(server.join_token().strip().endswith(":join-secret"), "the server has the token of its token file")

for way, encode in WAYS.items():
    check_kubectl(way, encode)
    check(poll(lambda: data(way + "-m1") == data(way + "-m2") == DATA, 120), f"{way}: a file in the manifests directory")
check(poll(lambda: os.path.getsize(work / "audit.log")), "the audit policy is in force")
check_refusals()
check_chart_numbers()
done()
