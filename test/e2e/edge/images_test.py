#!/usr/bin/env python3
"""Images over bad links: pulls that go on, a limit, neighbours, differences (docs/edge/image-distribution.md)."""
from registries import *

lan = Lan()
public, private = Registry(5000), Registry(5001, private=True)
PLAIN = ["--insecure-registry", public.host, "--insecure-registry", private.host]
server = lan.machine("server").run("server", *PLAIN, "--image-differences", private.host)
a, b, c = [lan.agent(server, *PLAIN, *more, name=name) for name, more in (("a", []), ("b", []), ("c", ["--pull-bandwidth", "1M"]))]
lan.until("three nodes are ready", lambda: all(map(server.is_ready, (a, b, c))))
server.must("POST", "/api/v1/namespaces/default/secrets", private.secret("right"))
server.must("POST", "/api/v1/namespaces/default/secrets", private.secret("wrong", "guessed"))


def noise(size):
    return tar_of({"data": os.urandom(size)})


def runs(what, *pods):
    lan.until(what, lambda: all(state_of(server, pod) == "running" for pod in pods))


def fails(what, pod, words):
    lan.until(what, lambda: "ErrImagePull" in state_of(server, pod) and words in state_of(server, pod))
    server.must("DELETE", PODS + "/" + pod)


def layer_folder(node, name):
    return os.path.dirname(glob.glob(node.data + "/images/layers/*/fs/" + name)[0])


# A link that goes silent in the middle of a layer, and then the power.
image = public.push("resumed:1", noise(2_000_000))
partial = a.data + "/images/partial/" + digest(image.blob)[7:]
public.cut(a, after_bytes=1_200_000)
pod = run_pod(server, a, image.name)
lan.until("a part of the layer has come", lambda: os.path.exists(partial) and os.path.getsize(partial) > 500_000)
a.lose_power()
had = os.path.getsize(partial)
public.heal()
a.start()
runs("after the boot the pod runs", pod)
check(poll(lambda: (206, len(image.blob) - had) in public.downloads(image, a)), "only the rest was fetched: %s" % public.downloads(image, a))

two = [public.push("limited-%d:1" % i, noise(700_000)) for i in range(2)]
begin = time.monotonic()
runs("two images come at once over a limited link", *[run_pod(server, c, image.name) for image in two])
check(time.monotonic() - begin > 1.2, "the limit is for both together")

image = shared = public.push("shared:1", noise(1_000_000))
runs("three nodes want one image at the same time", *[run_pod(server, node, image.name) for node in (a, b, c)])
check(len(poll(lambda: public.downloads(image, a, b, c))) == 1, "it has crossed the uplink once")

image = spoilt = public.push("spoilt:1", tar_of({"spoilt": b"good" * 1000}))
runs("a node has an image", run_pod(server, a, image.name))
with open(layer_folder(a, "spoilt") + "/spoilt", "r+") as f:
    f.write("evil")
runs("its neighbour is not given the changed layer", run_pod(server, b, image.name, command="! grep -q evil /spoilt && exec sleep 999"))
check(poll(lambda: public.downloads(image, b)), "but asks the registry")

# Private images, and differences.
files = {"app/%d.js" % i: os.urandom(4000) for i in range(300)}
first = private.push("app:1", tar_of(files))
second = private.push("app:2", tar_of(files | {"app/7.js": b"mended", "app/second": b"new"}))
third = private.push("app:3", tar_of(files | {"app/third": b"newer"}))
runs("a private image is pulled with its secret", run_pod(server, a, first.name, secret="right"))
fails("a neighbour's pod without the secret does not get it", run_pod(server, b, first.by_digest), "pull access denied")
fails("nor with a wrong one", run_pod(server, b, first.by_digest, secret="wrong"), "pull access denied")
runs("an update runs", run_pod(server, a, second.name, secret="right", command="grep -q mended /app/7.js && exec sleep 999"))
size = re.search(digest(second.tar) + r" was downloaded as a delta of (\d+)", log_of(a))
check(size and int(size[1]) < len(second.blob) / 50 and not private.downloads(second, a), "it came as a difference of a fiftieth at most")
with open(layer_folder(a, "app/second") + "/9.js", "r+") as f:
    f.write("rotten")
runs("an update whose base has rotted runs too", run_pod(server, a, third.name, secret="right"))
check(poll(lambda: private.downloads(third, a)), "by a full pull")

# A stolen box has a node's certificates, and no pull secret.
_, thief, client = server.join("thief")
server.must("POST", NODES, {"metadata": {"name": "thief"}})
serving = server.dir + "/thief.crt", server.dir + "/thief.key"
for path, key in zip(serving, ("servingCertificate", "servingKey")):
    with open(path, "w") as f:
        f.write(thief[key])


def ask(path, body=None, cert=serving):
    return server.call("POST" if body else "GET", path, body, cert=cert, host=a.host, port=10250, raw=True)


def layer(image, **options):
    return ask("/neighbours/images/layer", {"layers": [digest(image.tar)], "proofs": [digest(b"thief open")]}, **options)


def difference(**changes):
    question = {"image": second.by_digest, "layer": digest(second.tar), "from": first.by_digest, "bases": [digest(first.tar)],
                "architecture": CONFIG["architecture"], "host": private.host, "auth": {"username": "user", "password": "secret"}} | changes
    return poll(lambda: (answer := server.call("POST", "/v1-skerry/differences", question, cert=client))[0] != 202 and answer)


lan.until("a node is given a public layer, byte for byte", lambda: layer(shared) == (200, shared.tar))
check(layer(first)[0] == 404, "but no private one")
check(all(ask(path)[0] in (401, 403) for path in ("/pods", "/stats/summary", "/containerLogs/default/%s/main" % pod)) and
      ask("/neighbours/../pods")[0] == 404, "its certificate opens nothing else of the endpoint")
check(layer(first, cert=None)[0] == 401, "a stranger is not heard")
check(difference()[0] == 200, "the server has the difference for who has the password")
check(difference(auth={})[0] == 422, "and not for who has not")
own = [private.push("thiefs:%d" % i, noise(100), claims=theirs.tar).by_digest for i, theirs in enumerate((first, second))]
check(difference(**{"from": own[0], "image": own[1]})[0] == 422, "nor for who names its layers in a repository of his own")
check(difference(image=image.by_digest)[0] == 403, "it asks no registry that its settings do not name")
check(server.call("POST", "/v1-skerry/differences", {"image": second.name}, token=server.account_token())[0] == 403, "and works for nodes alone")
server.must("DELETE", NODES + "/thief")
lan.until("a node that was deleted is shut out", lambda: layer(first)[0] == 403)

# Archives: the registry does not know them.
imported = Image(public.host + "/imported:1", noise(100_000))
check(a.skerry("images", "import", imported.save(a.dir + "/image.tar")).returncode == 0, "an archive is imported on one node")
fails("one neighbour's word on a tag is not enough", run_pod(server, b, imported.name), "not trusted from a single node")
b.skerry("images", "import", a.dir + "/image.tar")
runs("that of two is", run_pod(server, c, imported.name))
public.cut(c)
by_tag = run_pod(server, c, spoilt.name)
other = Image(public.host + "/imported:2", noise(100_000))
a.skerry("images", "import", other.save(a.dir + "/image.tar"))
server.patch(NODES + "/a", {"metadata": {"labels": {"node-role.kubernetes.io/image-source": "true"}}})
runs("and that of a source", run_pod(server, b, other.name))

public.cut(a, b)
private.cut(a, b, c)
runs("without the registry a private image comes from a neighbour, for a pod with the secret", run_pod(server, b, first.by_digest, secret="right"))
runs("and a tag from those who agree on it", by_tag)
lan.cut(server)
with open(b.data + "/agent/pod-manifests/offline.json", "w") as f:
    json.dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "offline"}, "spec": pod_spec(two[0].by_digest)}, f)
lan.until("and a public one without registry and server", lambda: re.search("offline.*Running", b.skerry("ps", "--run-dir", b.dir + "/run", "--instance", b.instance).stdout, re.I))
done()
