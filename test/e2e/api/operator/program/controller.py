"""Controller: makes of each Database a Secret, a StatefulSet, a Service that leads to the primary, and an entry in the
operator's own namespace. That one cannot have the Database as its owner, so a finalizer takes it away."""
import logging, secrets, threading, time

import api, members, protobuf
from informer import Informer, key_of

DATABASES = api.Kind("db.example.com/v1", "Database")
STATEFUL_SETS = api.Kind("apps/v1", "StatefulSet", protobuf.OBJECT)
SERVICES = api.Kind("v1", "Service", protobuf.OBJECT)
CONFIG_MAPS = api.Kind("v1", "ConfigMap", protobuf.OBJECT)
SECRETS = api.Kind("v1", "Secret", protobuf.SECRET)
PODS = api.Kind("v1", "Pod", protobuf.POD)
LABEL, FINALIZER = "db.example.com/database", "db.example.com/directory"


def owned_by(database):
    namespace, name = key_of(database)
    return {"namespace": namespace, "name": name, "ownerReferences": [{
        "apiVersion": DATABASES.api_version, "kind": DATABASES.name, "name": name, "uid": database["metadata"]["uid"],
        "controller": True, "blockOwnerDeletion": True}]}


def stateful_set(name, size):
    container = {
        "name": "redis", "image": "skerry.local/redis:1",
        "args": ["--requirepass", "$(REDISCLI_AUTH)", "--masterauth", "$(REDISCLI_AUTH)", "--replicaof", "127.0.0.1", "1",
                 "--repl-diskless-sync-delay", "0", "--shutdown-timeout", "0", "--save", "", "--dir", "/data"],
        "env": [{"name": "REDISCLI_AUTH", "valueFrom": {"secretKeyRef": {"name": name, "key": "password"}}}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    return {"replicas": size, "podManagementPolicy": "Parallel", "selector": {"matchLabels": {LABEL: name}}, "template": {
        "metadata": {"labels": {LABEL: name}}, "spec": {"containers": [container], "volumes": [{"name": "data", "emptyDir": {}}]}}}


def password_of(database):
    secret = SECRETS.get(*key_of(database)) or SECRETS.create(
        {"metadata": owned_by(database), "data": [{"key": "password", "value": secrets.token_hex().encode()}]})
    return secret["data"][0]["value"].decode()


def finalize(database):
    entry = api.OWN_NAMESPACE, ".".join(key_of(database))
    if CONFIG_MAPS.get(*entry):
        CONFIG_MAPS.delete(*entry)
    database["metadata"]["finalizers"].remove(FINALIZER)
    DATABASES.update(database)


class Controller:
    """Only events make it look at a database that is in order: nothing is repeated that could hide a lost one."""

    def __init__(self, election):
        self.election = election
        self.waiting, self.lock = set(), threading.Lock()
        self.pods = Informer(PODS, self.part_changed, LABEL)
        self.informers = [Informer(DATABASES, lambda database: self.add(key_of(database))), self.pods,
                          Informer(STATEFUL_SETS, self.part_changed, LABEL), Informer(SERVICES, self.part_changed, LABEL)]

    def add(self, key):
        with self.lock:
            self.waiting.add(key)

    def part_changed(self, part):
        self.add((part["metadata"]["namespace"], next(label["value"] for label in part["metadata"]["labels"] if label["key"] == LABEL)))

    def run(self):
        while True:
            time.sleep(0.2)
            with self.lock:
                keys, self.waiting = self.waiting, set()
            for key in keys:
                try:
                    if self.election.leads() and self.reconcile(*key):
                        continue
                except api.PASSING as error:
                    logging.info("%s/%s: %r", *key, error)
                self.add(key)

    def reconcile(self, namespace, name):
        """False: to be looked at again soon."""
        database = DATABASES.get(namespace, name)  # a cache may still have what the last leader has finalized
        if database is None:
            return True
        finalizers = database["metadata"].setdefault("finalizers", [])
        if "deletionTimestamp" in database["metadata"]:
            if FINALIZER in finalizers:
                finalize(database)
            return True
        if FINALIZER not in finalizers:
            finalizers.append(FINALIZER)
            database = DATABASES.update(database)

        password, followers = password_of(database), database["spec"]["followers"]
        metadata = {**owned_by(database), "labels": {LABEL: name}}
        STATEFUL_SETS.apply(metadata, spec=stateful_set(name, followers + 1))
        pods = [self.pods.objects.get((namespace, "%s-%d" % (name, i))) for i in range(followers + 1)]
        if not all(pod and pod["status"].get("podIP") and "deletionTimestamp" not in pod["metadata"] for pod in pods):
            return True  # their events will come
        primary, in_step = members.arrange([members.Member(pod["metadata"]["name"], pod["status"]["podIP"], password) for pod in pods])
        SERVICES.apply(metadata, spec={"selector": {"statefulset.kubernetes.io/pod-name": primary.name}, "ports": [{"port": members.PORT}]})
        CONFIG_MAPS.apply({"namespace": api.OWN_NAMESPACE, "name": namespace + "." + name}, data={"host": "%s.%s.svc" % (name, namespace)})
        status = {"observedGeneration": database["metadata"]["generation"], "primary": primary.name, "followers": in_step}
        if database.get("status") != status:
            DATABASES.update({**database, "status": status}, "/status")
        return in_step == followers
