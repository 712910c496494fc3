"""PostgreSQL 15 in a pod, from the Debian packages that `make test-tools` unpacks.

    servers = lan.servers(3, "--images-dir", postgres.image_dir(), node=True)
    servers[0].must("POST", PODS, postgres.pod("db", claim="data"))
    poll(lambda: postgres.sql(servers[0], "db", "select 1") == "1")

The image also has psql, pgbench, pg_amcheck and busybox. The server trusts every client, and its data has checksums.
"""
import functools
import importlib
import os
import subprocess
from typing import Any

from . import _load
from .scratch import temp_dir
from .server import IMAGES, Server, sh

IMAGE = "skerry.local/postgres:15"
PORT = 5432

_HOME = "/usr/lib/postgresql/15/"
_PROGRAMS = ("postgres", "initdb", "psql", "pgbench", "pg_isready", "pg_amcheck")
_MODULES = ("plpgsql", "dict_snowball", "amcheck")
_NOBODY = 65534

# The data directory gets its name only when it is complete, so a power cut during initdb does no harm.
_START = """
if [ ! -d /data/pg ]; then
  rm -rf /data/new
  initdb -D /data/new -U postgres -A trust --data-checksums --no-sync
  echo 'host all all all trust' >/data/new/pg_hba.conf
  sync -f /data/new
  mv /data/new /data/pg
  sync -f /data/pg
fi
chmod 700 /data/pg
exec postgres -D /data/pg -c listen_addresses='*' -c unix_socket_directories= -c shared_buffers=32MB \\
  -c max_wal_size=128MB -c recovery_init_sync_method=syncfs "$@"
"""


@functools.cache
def image_dir() -> str:
    """A directory for --images-dir that holds IMAGE."""
    make_images = _load("tools/make_images.py")
    images = importlib.import_module("e2e.api.operator.images")
    root = os.path.realpath(os.path.dirname(IMAGES) + "/postgresql")
    binaries = [f"{_HOME}bin/{name}" for name in _PROGRAMS] + [f"{_HOME}lib/{name}.so" for name in _MODULES]
    files = {path: root + path for path in [*binaries, "/usr/share/postgresql/15"]}
    layers = [make_images.base_layer(), images.layer(files | images.libraries([root + path for path in binaries], root))]
    environment = [f"PATH=/bin:{_HOME}bin", "PGHOST=127.0.0.1", "PGUSER=postgres", "PGGSSENCMODE=disable"]
    directory = temp_dir()
    make_images.docker_archive(directory + "/postgres.tar", IMAGE, layers,
                               make_images.config(layers, {"Env": environment, "StopSignal": "SIGINT"}, "postgres"))
    return directory


def pod_spec(*settings: str) -> dict[str, Any]:
    """The spec of a server that keeps its data in the volume `data`, which the caller adds. `settings` are NAME=VALUE."""
    return {
        "securityContext": {"runAsUser": _NOBODY, "runAsGroup": _NOBODY, "fsGroup": _NOBODY, "fsGroupChangePolicy": "OnRootMismatch"},
        "containers": [{
            "name": "postgres",
            "image": IMAGE,
            "command": ["sh", "-ec", _START, "start", *("--" + setting for setting in settings)],
            "ports": [{"containerPort": PORT}],
            "readinessProbe": {"exec": {"command": ["pg_isready"]}, "periodSeconds": 1, "timeoutSeconds": 5},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        }],
    }


def pod(name: str, claim: str, *settings: str) -> dict[str, Any]:
    """A server on an existing claim, with the label app=`name`."""
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
    return {"metadata": {"name": name, "labels": {"app": name}}, "spec": {**pod_spec(*settings), "volumes": volumes}}


def stateful_set(name: str, storage_class: str, size: str = "512Mi") -> dict[str, Any]:
    """One server with the label app=`name`. Its pod is `name`-0, and its claim data-`name`-0."""
    claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": storage_class, "resources": {"requests": {"storage": size}}}
    return {"metadata": {"name": name}, "spec": {
        "serviceName": name,
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": pod_spec()},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
    }}


def service(name: str) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": {"selector": {"app": name}, "ports": [{"port": PORT}]}}


def run(server: Server, pod_name: str, *argv: str, timeout: float = 120) -> subprocess.CompletedProcess[str]:
    """Runs a program of the image, such as pgbench, in a pod of the namespace `default`."""
    return sh(*server.command("exec", pod_name, "--", *argv), check=False, timeout=timeout)


def sql(server: Server, pod_name: str, query: str) -> str | None:
    """The rows of the result, one on each line, or None if the query failed."""
    ended = run(server, pod_name, "psql", "-qAtc", query)
    return ended.stdout.strip() if ended.returncode == 0 else None
