"""The images of the operator and of its database, made of this machine's Python and of the test tools' Redis."""
import glob, io, os, re, subprocess, tarfile

import make_images

PYTHON = "/usr/bin/python3"


def libraries(programs, root=""):
    """What they need, as {path in the image: path here}. `root`: where packages were unpacked."""
    # The host may prefer another compiler's libraries, in a directory that the image's loader does not search.
    directories = glob.glob(root + "/usr/lib/*-linux-*") + glob.glob("/lib/*-linux-*")
    found = subprocess.check_output(["ldd", *programs], text=True, env={**os.environ, "LD_LIBRARY_PATH": ":".join(directories)})
    return {path.removeprefix(root): path for path in re.findall(r"(/\S+) \(0x", found)}


def for_everybody(entry):
    entry.mode = 0o755
    return entry


def layer(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", dereference=True, format=tarfile.GNU_FORMAT) as tar:
        for inside, here in files.items():
            tar.add(here, inside, filter=for_everybody)
    return out.getvalue()


def write(folder, name, files, entrypoint):
    layers = [layer(files)]
    make_images.docker_archive("%s/%s.tar" % (folder, name), "skerry.local/%s:1" % name, layers, make_images.config(layers, {"Entrypoint": entrypoint}, name))


def make(folder, tools):
    root = os.path.realpath(tools + "/redis")
    # One program checks files and serves, by the name it is called.
    redis = {"/usr/bin/redis-server": root + "/usr/bin/redis-check-rdb", "/usr/bin/redis-cli": root + "/usr/bin/redis-cli"}
    write(folder, "redis", {**redis, **libraries(redis.values(), root)}, ["redis-server"])

    home = "/usr/lib/" + os.path.basename(os.path.realpath(PYTHON))
    parts = "*.py __pycache__ collections email encodings html http json logging pathlib re urllib lib-dynload/_ssl.* lib-dynload/_json.*"
    python = [PYTHON] + [path for part in parts.split() for path in glob.glob(home + "/" + part)]
    needed = libraries([PYTHON] + [path for path in python if path.endswith(".so")])
    program = os.path.join(os.path.dirname(os.path.abspath(__file__)), "program")
    write(folder, "database-operator", {**dict(zip(python, python)), **needed, "/program": program}, [PYTHON, "-BS", "/program/main.py"])
