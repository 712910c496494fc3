#!/usr/bin/env python3
"""A server with its node on one small card, which pods, an image and a stranger fill. Nobody else is hurt."""
from cards import *
import hashlib, io, tarfile

lan = Lan()
box = CardBox(lan, "box", card_mb=128).give_image()
box.run("server", "--eviction-pressure-transition-period=100ms", node=True)
box.account_token()
N = own_numbers()


def make(name, script, **more):
    box.must("POST", PODS, {"metadata": {"name": name}, "spec": dict(box.pod(script), **more)})


def status(name):
    return box.must("GET", PODS + "/" + name)["status"]


def free():
    return shutil.disk_usage(box.data).free


def recovers():
    def pressure():
        return [c["status"] for c in box.must("GET", NODES + "/box")["status"]["conditions"] if c["type"] == "DiskPressure"]
    lan.until("the disk has room again", lambda: free() > 16 * MI and pressure() == ["False"] and os.path.exists(box.data + "/agent/reserve"))
    check(box.write("room-%d" % time.monotonic_ns()), "the store has noticed")  # It checks its disk at intervals.


def fill():
    with open(box.data + "/ballast", "ab", buffering=0) as ballast:
        for size in (MI, 4096):
            try:
                while True:
                    ballast.write(bytes(size))
            except OSError:
                box.sync()


# More than any of the others will get, but within what it has asked for.
keeper = box.pod("head -c 50m /dev/zero >/scratch/own; exec sleep %d" % N, resources={"requests": {"ephemeral-storage": "60Mi"}})
box.must("POST", PODS, {"metadata": {"name": "keeper"}, "spec": keeper})
make("till", "echo >>/out/till; exec sleep %d" % (N + 1))
make("job", "echo >>/out/job; until [ -e /out/end ]; do sleep 0.1; done", restartPolicy="OnFailure")
lan.until("three pods run", lambda: {N, N + 1} <= set(sleepers()) and box.told("job"))
innocent = {n: sleepers()[n] for n in (N, N + 1)}

for name, script in (("scratch", "cat /dev/zero >>/scratch/x"), ("layer", "cat /dev/zero >>/x"), ("logs", "yes $(seq 2000) | head -c 99m")):
    make(name, "while :; do %s 2>/dev/null; sleep 0.05; done" % script)
    require("a pod that fills its %s is evicted" % name, lambda: status(name).get("reason") == "Evicted" and "low on resource" in status(name)["message"],
            explain=lambda: "%s\n%d bytes are free\n%s" % (status(name), free(), box.explain()))
    recovers()

with tarfile.open(box.dir + "/huge.tar", "w") as archive:
    inner = io.BytesIO()
    def add(to, name, content):
        entry = tarfile.TarInfo(name)
        entry.size = len(content)
        to.addfile(entry, io.BytesIO(content))
    with tarfile.open(fileobj=inner, mode="w") as files:
        add(files, "big", b"x" * free())
    add(archive, "layer.tar", inner.getvalue())
    add(archive, "config.json", json.dumps({"rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(inner.getvalue()).hexdigest()]}}).encode())
    add(archive, "manifest.json", json.dumps([{"Config": "config.json", "RepoTags": ["huge:1"], "Layers": ["layer.tar"]}]).encode())
refused = box.skerry("images", "import", box.dir + "/huge.tar")
check(refused.returncode != 0 and "no space left" in refused.stderr.lower(), "an image that is too large is refused: " + refused.stderr.strip())
left, kept = (int(refused.stderr.split(words)[0].split()[-1]) for words in (" MiB are free", " MiB are reserved"))
check(left >= kept - 1, "before it has used up the disk's reserve")
recovers()
check({n: sleepers().get(n) for n in innocent} == innocent, "the others have run through all of it: %s" % [status(n).get("message") for n in ("keeper", "till")])
check(box.write("after"), "the store takes writes")
check("cannot write the mirror" not in box.said(), "the mirror has never lacked room")
box.must("DELETE", PODS + "/keeper")
lan.until("only small pods are left", lambda: box.admin("GET", PODS + "/keeper")[0] == 404)

print("A stranger takes the last block while Skerry is stopped")
box.kill()
fill()
open(box.out + "/end", "w").close()
lan.until("a container's end is recorded all the same", lambda: any(open(f).read().startswith("0 ") for f in glob.glob(box.data + "/containers/*/exit")))
ended = ["-o -lname */%s/exit" % f.split("/")[-2] for f in glob.glob(box.data + "/containers/*/exit")]
lan.until("and the shim has closed that record, which it does after its sync",
          lambda: not sh("find", *glob.glob("/proc/[0-9]*/fd"), "-false", *" ".join(ended).split(), check=False).stdout)
box.cut_power()
fill()
box.start()
lan.until("the box boots and starts its pods, by its reserve", lambda: len(box.told("till")) == 2 and "releases its reserve" in box.said())
lan.until("the job is known to be done", lambda: status("job")["phase"] == "Succeeded")
check(len(box.told("job")) == 1, "and has not run again")
os.remove(box.data + "/ballast")
recovers()
done()
