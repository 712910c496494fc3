#!/usr/bin/env python3
"""PostgreSQL, three replicas on three machines, each with a claim. A till writes all the time, and no row is lost that was acknowledged."""
import tempfile
from common import *
from machines import Agent, Switch, cut_power
import images, make_images, pods
from lib import skip_check
from lib.kernel import grows_mounted_volumes

SETS, CRON_JOBS, JOBS = ("/apis/%s/v1/namespaces/default/%s" % kind for kind in (("apps", "statefulsets"), ("batch", "cronjobs"), ("batch", "jobs")))
REPLICAS = ["db-0", "db-1", "db-2"]
IMAGE = "skerry.local/postgres:%d"


def write_images(folder):
    """Two releases of one image."""
    root, home = os.path.realpath(os.path.dirname(IMAGES) + "/postgresql"), "/usr/lib/postgresql/15/"
    programs = [home + "bin/" + name for name in ("postgres", "initdb", "psql", "pg_basebackup", "pg_dump", "pg_isready")]
    programs += [home + "lib/%s.so" % name for name in ("plpgsql", "dict_snowball", "libpqwalreceiver")]
    files = {path: root + path for path in programs + ["/usr/share/postgresql/15"]}
    layers = [make_images.base_layer(), images.layer({**files, **images.libraries([root + path for path in programs], root)})]
    for release in 1, 2:
        env = ["PATH=/bin:" + home + "bin", "PGUSER=postgres", "PGCONNECT_TIMEOUT=2", "PGGSSENCMODE=disable", "RELEASE=%d" % release]
        config = make_images.config(layers, {"Env": env, "StopSignal": "SIGINT"}, "postgres")
        make_images.docker_archive("%s/%d.tar" % (folder, release), IMAGE % release, layers, config)


def inside(pod, *argv):
    return s.kubectl("exec", pod, "--", *argv, check=False)


def sql(pod, query, database="postgres"):
    return inside(pod, "psql", "-h", "127.0.0.1", "-Atc", query, database)


def rows(pod, database="postgres"):
    return set(sql(pod, "select id from sales", database).split())


def acknowledged():
    with open(s.dir + "/receipts") as f:
        return set(f.read().split("\n")[:-1])


def nothing_is_lost(when, replicas=REPLICAS):
    before = len(acknowledged())
    s.wait(when + ": the till writes", lambda: len(acknowledged()) > before + 1)
    sold = acknowledged()
    for pod in replicas:
        s.wait("  %s has all %d rows" % (pod, len(sold)), lambda: sold <= rows(pod))


def rolled_out():
    db = s.get(SETS, "db")
    return [db["status"].get(key) for key in ("observedGeneration", "readyReplicas", "updatedReplicas")] == [db["metadata"]["generation"], 3, 3]


def places():
    return {pod: s.get(PODS, pod, "spec", "nodeName") for pod in REPLICAS}


def size_mb(pod):
    return int(inside(pod, "df", "-Pm", "/data").split()[-5])


def client(name, script, source, **spec):
    container = pods.shell(script, image=IMAGE % 1, volumeMounts=[{"name": "v", "mountPath": "/" + name}])
    code, answer = pods.make(s, name, container, volumes=[{"name": "v", **source}], **spec)
    assert code == 201, answer


folder = tempfile.TemporaryDirectory(prefix="skerry-postgres-")
write_images(folder.name)
s = Cluster("--images-dir", folder.name, node=True)
switch = Switch(s)
agents = {agent.name: agent for agent in (Agent(s, switch, number, "--images-dir", folder.name) for number in (2, 3))}
s.wait("three machines are ready", lambda: all(s.get(NODES, name) and not s.get(NODES, name, "spec", "taints") for name in [s.name, *agents]))

with open(HERE + "/postgres.yaml") as f:
    s.kubectl("apply", "-f", "-", input=f.read().replace("NIGHT", str((time.gmtime().tm_hour + 12) % 24)))
s.wait("three replicas are ready", rolled_out)
first_places = places()
check(len(set(first_places.values())) == 3, "each on its own machine")
sql("db-0", "create table sales (id uuid default gen_random_uuid()); create table prices ()")
open(s.dir + "/receipts", "w").close()
client("till", "while sleep 0.2; do id=$(timeout 5 psql -h primary -qAtc 'insert into sales default values returning id') && echo $id >>/till; done",
       {"hostPath": {"path": s.dir + "/receipts"}}, nodeName=s.name, restartPolicy="Always")
nothing_is_lost("at first")

for pod in "db-1", "db-0":
    inside(pod, "sh", "-c", "kill -STOP -1")  # no time to put anything in order
s.kubectl("delete", "pod", "db-1", "db-0", "--grace-period=1")
nothing_is_lost("primary and a standby were killed")
check("automatic recovery in progress" in pods.log(s, "db-0"), "the primary has recovered from its log")
check(places() == first_places, "they are back with their volumes")

before, started = size_mb("db-0"), sql("db-0", "select pg_postmaster_start_time()")
if grows_mounted_volumes():
    check(before < 750, "the primary's volume has the size of its claim")
    s.patch(CLAIMS, "data-db-0", spec={"resources": {"requests": {"storage": "1Gi"}}})
    s.wait("the primary's claim has grown", lambda: s.get(CLAIMS, "data-db-0", "status", "capacity", "storage") == "1Gi")
    check(size_mb("db-0") > 750, "and its file system, from %d to %d MB" % (before, size_mb("db-0")))
    check(started and sql("db-0", "select pg_postmaster_start_time()") == started, "while it ran")
else:
    skip_check("growth under a pod needs CAP_SYS_RESOURCE or XFS")

s.kubectl("set", "image", "statefulset/db", "postgres=" + IMAGE % 2)
s.wait("the next release is rolled out", lambda: rolled_out() and all(inside(pod, "sh", "-c", "echo $RELEASE") == "2" for pod in REPLICAS))
nothing_is_lost("after the upgrade")

standby = next(pod for pod in REPLICAS[1:] if first_places[pod] in agents)
cut_power(agents.pop(first_places[standby]))
nothing_is_lost("a machine is lost", [pod for pod in REPLICAS if pod != standby])
s.delete(NODES, first_places[standby])
s.kubectl("delete", "pod", standby, "--force", "--ignore-not-found")
s.wait("its replica does not start without its data", lambda: "didn't match PersistentVolume's node affinity" in s.why_waiting(standby))
s.delete(CLAIMS, "data-" + standby)
nothing_is_lost("its claim was given up")

# A lock holds the backup up, so that the power goes in the middle of it.
lock = subprocess.Popen(s.command("exec", "db-0", "--", "psql", "-h", "127.0.0.1", "-c", "begin; lock prices; select pg_sleep(900)"),
                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
atexit.register(lock.kill)
LOCKS = "select count(*) from pg_locks where relation = 'prices'::regclass"
s.wait("a table is locked", lambda: sql("db-0", LOCKS) == "1")
s.patch(CRON_JOBS, "backup/status", status={"lastScheduleTime": time.strftime("%FT%TZ", time.gmtime(time.time() - 3 * 86400))})
s.wait("the backup of the nights that were missed has begun", lambda: sql("db-0", LOCKS) == "2")
cut_power(s, *agents.values())
sold = acknowledged()
for machine in *agents.values(), s:
    machine.start(wait=machine is s)
nothing_is_lost("all machines lost their power")
s.wait("the backup is finished", lambda: s.get(CRON_JOBS, "backup", "status", "lastSuccessfulTime"))
check(len(s.must("GET", JOBS)["items"]) == 1, "by its one Job")
client("backups", "until psql -h primary -c 'create database restored' -c '\\c restored' -f /backups/shop.sql; do sleep 0.5; done",
       {"persistentVolumeClaim": {"claimName": "backups"}})
s.wait("restored, it has all %d rows from before the cut" % len(sold), lambda: sold <= rows("db-0", "restored"))
done()
