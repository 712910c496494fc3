#!/usr/bin/env python3
"""Backups and snapshots in MinIO: multipart uploads, ranges, listings, damage and deletion."""
import atexit
import os
import socket
import subprocess
from pathlib import Path

import botocore.config
import botocore.exceptions
import botocore.session

from e2e.storage.volumes.disks import Machine, comes, of_claim, until
from lib import SKERRY, check, done, sh, skip, temp_dir

MINIO = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/bin/minio"
ACCESS, SECRET = "shopkey", "a/secret+of-the-test"
if not os.path.exists(MINIO):
    skip("minio comes from conda-forge, and micromamba is not installed")

s, home = Machine(), temp_dir()
with socket.create_server(("127.0.0.1", 0)) as free:
    address = "127.0.0.1:%d" % free.getsockname()[1]
minio = subprocess.Popen([MINIO, "server", "--quiet", "--address", address, home + "/data"],
                         env={"HOME": home, "MINIO_ROOT_USER": ACCESS, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_UPDATE": "off",
                              "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "on"})
atexit.register(minio.wait)
atexit.register(minio.kill)
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
s3 = botocore.session.Session().create_client("s3", "us-east-1", endpoint_url="http://" + address, aws_access_key_id=ACCESS, aws_secret_access_key=SECRET,
                                              config=botocore.config.Config(proxies={}, retries={"max_attempts": 0}))


def create_bucket():
    try:
        return s3.create_bucket(Bucket="shops")
    except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
        return None


def skerry(*words):
    ended = sh(SKERRY, *words, "--config", "/dev/null", *s.own, "--s3", "--s3-insecure", "--s3-endpoint", address, "--s3-bucket", "shops",
               "--s3-folder", "north & south", "--s3-access-key", ACCESS, "--s3-secret-key", SECRET, "--s3-passphrase", "sesame", check=False, timeout=300)
    print("       ", (ended.stdout + ended.stderr).strip()[:600])
    return ("" if ended.returncode == 0 else "FAILED ") + ended.stdout + ended.stderr


def backup(*words):
    return skerry("backup", *words, "--kubeconfig", s.kubeconfig)


def keys(suffix=""):
    return [item["Key"] for item in s3.list_objects_v2(Bucket="shops").get("Contents", []) if item["Key"].endswith(suffix)]


until("MinIO has a bucket", create_bucket)
s.claim("db", "32Mi")
s.pod("db", of_claim("db"))
table = s.run("db", "head -c 6000000 /dev/urandom >/v/table; sha256sum /v/table")
first = backup("create", "default").split()[1]
whole = backup("create", "default", "--incremental=false").split()[1]
check(backup("verify").count(": intact") == 2, "an incremental backup and a multipart one are intact")

for key in keys(".pack"):
    data = bytearray(s3.get_object(Bucket="shops", Key=key)["Body"].read())
    data[len(data) // 2] ^= 1
    s3.put_object(Bucket="shops", Key=key, Body=bytes(data))
said = backup("create", "default")
check("FAILED" not in said and "uploaded again" in said, "a new backup notices that the data it would share is damaged")
second = said.split()[1]
check("FAILED" not in backup("restore", second, "-n", "copy"), "and can be restored")
comes("with its data", lambda: table in s.kubectl("-n", "copy", "exec", "db", "--", "sha256sum", "/v/table"))

s3.put_object(Bucket="shops", Key=keys(second + ".refs")[0], Body=b"")
check("skerry backup verify" in backup("delete", first), "nothing is pruned while a list of packs is damaged")
check("FAILED" not in backup("verify") and "FAILED" not in backup("delete", first), "the remedy repairs the list")
for name in second, whole:
    backup("delete", name)
check(not keys(), "nothing is left when all are deleted")

for suffix in ".pack", ".tar.sealed", ".refs":
    name = backup("create", "default").split()[1]
    # MinIO keeps a small object at the end of its metadata.
    file = max((path for key in keys(suffix) if name in key for path in Path(home, "data/shops", key).rglob("*") if path.is_file()), key=os.path.getsize)
    data = bytearray(file.read_bytes())
    data[-5] ^= 1
    file.write_bytes(data)
    if suffix != ".refs":
        check("cannot be restored" in backup("verify", name), f"a {suffix} that is damaged on MinIO's disk counts as damage")
    said = backup("create", "default")
    check("FAILED" not in said and ": intact" in backup("verify", said.split()[1]), f"the next backup does without such a {suffix}")
check("read back" in skerry("snapshot", "save", "mine") and keys(".sealed"), "a datastore snapshot is uploaded too")
done()
