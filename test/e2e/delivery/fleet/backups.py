"""A database with a BackupSchedule in git, and questions that the tests of scheduled backups share."""
import json
from typing import Any

from health import cause, deployment
from lib import SKERRY, check, sh

SCHEDULE = "/apis/skerry.io/v1/namespaces/%s/backupschedules/%s"
PASSPHRASE = ["--s3-passphrase", "kept at head office"]


def schedule(name: str = "nightly", **spec: Any) -> dict[str, Any]:
    return {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": name}, "spec": spec}


def database() -> dict[str, str]:
    """Like a real one, it initializes an empty volume. It notes in `starts` which of the two it has found."""
    script = ("if [ -f /data/rows ]; then echo found; else echo initialized; touch /data/rows; fi >>/data/starts; "
              "exec sleep 9999")
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}
    return {"db/claim.yaml": json.dumps(claim),
            "db/db.yaml": deployment("db", script, "Recreate", [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
                                     volumeMounts=[{"name": "data", "mountPath": "/data"}])}


def status(server: Any, ns: str = "shop", name: str = "nightly") -> dict[str, Any]:
    code, found = server.admin("GET", SCHEDULE % (ns, name))
    return dict(found.get("status", {})) if code == 200 else {}


def kubectl(site: Any, *argv: str) -> str:
    """A site's kubeconfig works only in the site's network namespace."""
    return str(site.kubectl(*argv, client=(*site.inside, SKERRY, "kubectl")))


def in_database(server: Any, script: str, ns: str = "shop") -> str:
    """What a script prints in the database's pod, or kubectl's error."""
    return kubectl(server, "-n", ns, "exec", "deployment/db", "--", "sh", "-c", script)


def accept_gaps(hub: Any, site: Any, words: str) -> None:
    """Expects the cause RestoreIncomplete at the hub and at the site, and runs the command in its message."""
    def message() -> str:
        return str(cause(hub.status("oslo"), "RestoreIncomplete").get("message", ""))
    hub.until("the hub says that " + words, lambda: words in message())
    check(hub.status("oslo")["health"] != "Healthy", "the site is not healthy")
    check(words in sh(*site.inside, SKERRY, "status", "-o", "json", "--timeout", "30s", *site.own, check=False).stdout, "skerry status agrees")
    kubectl(site, *message().split("`")[1].split()[1:])
    hub.until("the remedy ends the cause", lambda: not message())
