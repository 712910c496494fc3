#!/usr/bin/env python3
"""A tar archive that ends between two members is refused by an image import and by kubectl cp."""
import io
import os
import tarfile

from lib import IMAGES, SKERRY, Server, check, done, sh

PODS = "/api/v1/namespaces/default/pods"
server = Server(node=True)


def import_image(content):
    with open(path := server.dir + "/image.tar", "wb") as file:
        file.write(content)
    return sh(SKERRY, "images", "import", path, *server.own, "--config", "/dev/null", check=False)


with open(IMAGES + "/busybox.oci.tar", "rb") as file:
    image = file.read()
last = tarfile.open(fileobj=io.BytesIO(image)).getmembers()[-1]
result = import_image(image[:last.offset_data + -(-last.size // 512) * 512])
check(result.returncode != 0 and "cut short" in result.stderr, "an image archive without its end is refused: " + result.stderr)
result = import_image(image)
check(result.returncode == 0, "the whole one is imported: " + result.stderr)

# For /cut, this container's tar sends the directory and the first file, and exits with 0. --retries runs it through
# sh, which is replaced too, because BusyBox's shell prefers its own tar.
SETUP = """mkdir /whole /cut /first; for d in whole cut; do echo 1 >/$d/a; echo 2 >/$d/b; done
echo '#!/bin/sh
if [ $3 = /cut ]; then /bin/tar "$@" | head -c 1536; else /bin/tar "$@"; fi' >/first/tar
echo '#!/bin/sh
exec /bin/sh -c "tar() { /first/tar \\"\\$@\\"; }; $2"' >/first/sh
chmod +x /first/sh /first/tar; exec sleep 3600"""
server.until("the pod is admitted", lambda: server.admin("POST", PODS, {"metadata": {"name": "p"}, "spec": {"containers": [{
    "name": "c", "image": "skerry.local/busybox:1", "command": ["/bin/sh", "-c", SETUP],
    "env": [{"name": "PATH", "value": "/first:/bin"}]}]}})[0] == 201)
server.until("it is set up", lambda: sh(*server.command("exec", "p", "--", "test", "-x", "/first/tar"), check=False).returncode == 0)
for flags in [], ["--retries=-1"]:
    target = f"{server.dir}/copy{len(flags)}"
    server.kubectl("cp", *flags, "p:/whole", target, check=False)
    check(sorted(os.listdir(target)) == ["a", "b"], f"kubectl cp {flags} copies a directory")
    result = sh(*server.command("cp", *flags, "p:/cut", target + "-cut"), check=False, timeout=120)
    check(result.returncode != 0 and "unexpected EOF" in result.stderr, f"and fails if files are missing: {result.stderr}")
    result = sh(*server.command("cp", *flags, "p:/missing", target + "-missing"), check=False, timeout=120)
    check(result.returncode != 0, "or if the source does not exist")
for source, listed in ("/.", ["a", "b"]), ("/", ["copy0"]):
    server.kubectl("exec", "p", "--", "/bin/sh", "-c", "rm -rf /html; mkdir /html")
    server.kubectl("cp", f"{server.dir}/copy0{source}", "p:/html")
    check(server.kubectl("exec", "p", "--", "ls", "/html").split() == listed, f"copy0{source} arrives as {listed}")
done()
