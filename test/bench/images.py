#!/usr/bin/env python3
"""An image update as a difference beside a full pull: bytes that reach the node, and seconds. Prints "name value unit".

The layers: Python's library with three files changed; and Debian's libc, OpenSSL and Perl before and after their latest updates, where apt knows two
versions of them."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/edge")
import sysconfig, tempfile
from pathlib import Path
from registries import *


def files_below(folder, pattern):
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(Path(folder).rglob(pattern))
            if path.is_file() and not path.is_symlink() and "-packages" not in str(path)}


def debian(age):
    with tempfile.TemporaryDirectory() as folder:
        for package in "libc6", "libssl3", "perl-modules-5.36":
            versions = [line.split("|")[1].strip() for line in sh("apt-cache", "madison", package, check=False).stdout.splitlines() if "Packages" in line]
            if len(set(versions)) < 2 or sh("apt-get", "download", package + "=" + list(dict.fromkeys(versions))[age], cwd=folder, check=False).returncode:
                return None
        for package in glob.glob(folder + "/*.deb"):
            sh("dpkg-deb", "-x", package, folder + "/root")
        return {"debian/" + name: data for name, data in files_below(folder + "/root", "*").items()}


scripts = {"app/" + name: data for name, data in files_below(sysconfig.get_path("stdlib"), "*.py").items()}
updates = {"scripts": (scripts, scripts | {name: data.replace(b"self", b"this") for name, data in list(scripts.items())[100:400:100]}),
           "security": (debian(1), debian(0))}  # before the network is left

lan = Lan()
diffed, whole = Registry(5000), Registry(5001)
PLAIN = ["--insecure-registry", diffed.host, "--insecure-registry", whole.host]
server = lan.machine("server").run("server", *PLAIN, "--image-differences", diffed.host)
nodes = {registry: lan.agent(server, *PLAIN, "--disable-image-sharing") for registry in (diffed, whole)}
for node in nodes.values():
    assert poll(lambda: server.is_ready(node))


def received(node):
    return json.loads(sh("ip", "-n", node.net_name, "-s", "-j", "link", "show", "eth0").stdout)[0]["stats64"]["rx"]["bytes"]


def start(node, image):
    before, begin, pod = received(node), time.perf_counter(), run_pod(server, node, image.name)
    assert poll(lambda: state_of(server, pod) == "running", 300), lan.explain()
    return received(node) - before, time.perf_counter() - begin


for kind, versions in updates.items():
    if not all(versions):
        print("# %s: apt has no two versions" % kind)
        continue
    sizes = []
    for way, (registry, node) in zip(("difference", "full"), nodes.items()):
        old, new = [registry.push("%s:%d" % (kind, i), tar_of(files)) for i, files in enumerate(versions)]
        start(node, old)
        size, took = start(node, new)
        sizes.append(size)
        print("image_%s_%s_kb %.0f kB\nimage_%s_%s_s %.2f s" % (kind, way, size / 1000, kind, way, took))
    print("image_%s_percent %.1f %%" % (kind, 100 * sizes[0] / sizes[1]))
layers = nodes[whole].data + "/images/layers/*/"
print("image_recipes_percent %.2f %%" % (100 * sum(map(os.path.getsize, glob.glob(layers + "recipe"))) /
                                         int(sh("du", "-scb", *glob.glob(layers + "fs")).stdout.split()[-2])))
