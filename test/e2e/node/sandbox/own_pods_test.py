#!/usr/bin/env python3
"""What a node does by itself: static pods, Jobs that end while the server is away, CronJobs that start then."""
from common import *

s = Server()
s.account_token()  # there is a service account for pods
place = s.dir + "/agent"
own = ["--data-dir", place + "/data", "--run-dir", place + "/run", "--instance", s.instance]
MANIFEST = place + "/data/agent/pod-manifests/web.yaml"
BATCH = "/apis/batch/v1/namespaces/default/"
agent = None


def start_agent():
    global agent
    agent = s.start_agent(*own, "--log-dir", place + "/log", "--images-dir", IMAGES, "--node-status-update-frequency", "1s")


def kill_agent():
    agent.kill()
    agent.wait()


atexit.register(lambda: (kill_agent(), sh(SKERRY, "killall", *own, check=False)))


def on_node(*words):
    return sh(SKERRY, *words, *own, "--config", s.dir + "/config.yaml", check=False).stdout


def spec_of(script, policy="Never", **container):
    """Of a pod that has the test's folder as /t."""
    return {"containers": [pods.shell(script, volumeMounts=[{"name": "t", "mountPath": "/t"}], **container)], "restartPolicy": policy,
            "volumes": [{"name": "t", "hostPath": {"path": s.dir + "/t"}}], "terminationGracePeriodSeconds": 0}


def trace(name):
    path = s.dir + "/t/" + name
    return open(path).read().split() if os.path.exists(path) else []


def write_manifest(word, **more):
    with open(MANIFEST, "w") as f:
        json.dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": dict(spec_of("echo %s | tee -a /t/web; exec sleep 999" % word, "Always"), **more)}, f)


def running_mirror(other_than=None):
    code, pod = s.admin("GET", PODS + "web-node-1")
    return code == 200 and pod["status"]["phase"] == "Running" and pod["metadata"]["uid"] != other_than and pod["metadata"]["uid"]


start_agent()
s.wait_node()
write_manifest("one")
first = until(running_mirror)
check(first and until(lambda: pods.log(s, "web-node-1") == "one\n"), "a file is a pod, with a mirror pod and logs")
check(kubectl(s, "exec", "web-node-1", "--", "hostname") == "web-node-1", "and exec")
s.must("DELETE", PODS + "web-node-1")
second = until(lambda: running_mirror(first))
check(second and trace("web") == ["one"], "a deleted mirror pod comes again, and its pod knows nothing of it")
write_manifest("greedy", serviceAccountName="default")
check(until(lambda: "may not reference serviceaccounts" in str(events(s, "InvalidStaticPod"))) and running_mirror() == second, "a bad file is told of, and changes nothing")

s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "word"}, "stringData": {"WORD": "word"}})
s.must("POST", BATCH + "jobs", {"metadata": {"name": "slow"}, "spec": {"template": {"spec": spec_of("echo begun >>/t/job; until [ -e /t/go ]; do sleep 0.1; done")}}})
run = spec_of("[ -s /var/run/secrets/kubernetes.io/serviceaccount/token ] && echo $WORD | tee -a /t/cron", envFrom=[{"secretRef": {"name": "word"}}])
s.must("POST", BATCH + "cronjobs", {"metadata": {"name": "hourly", "annotations": {"skerry.io/offline": "run"}},
                                    "spec": {"schedule": "@every 1h", "jobTemplate": {"spec": {"template": {"spec": run}}}}})
check(until(lambda: "Standby" in kubectl(s, "get", "pod", "hourly-standby")), "a CronJob that is to run offline has a pod on a node")
stranger = s.join("stranger")[2]
check([s.call("GET", path, cert=stranger)[0] for path in ("/api/v1/namespaces/default/secrets/word", BATCH + "cronjobs/hourly")] == [403, 403], "other nodes gain nothing by it")


def last_run_was(minutes_ago):
    then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 60 * minutes_ago))
    s.must("PATCH", BATCH + "cronjobs/hourly/status", {"status": {"lastScheduleTime": then}}, headers=MERGE)


def complete():
    return [j["metadata"]["name"] for j in s.must("GET", BATCH + "jobs")["items"] if "completionTime" in j["status"]]


def on_nodes_disk(text):
    return any(text.encode() in open(path, "rb").read() for path in glob.glob(place + "/data/agent/mirror.db*"))


last_run_was(110)
check(until(complete) and trace("cron") == ["word"], "with the server, its times are Jobs")
assert until(lambda: trace("job"))

# The next time comes while no controller looks.
s.kill()
s.argv.append("--disable-controller-manager")
s.start()
s.must("PATCH", BATCH + "cronjobs/hourly", {"spec": {"schedule": "@every 40m"}}, headers=MERGE)
told = {"skerry.io/standby": '{"schedule":"@every 40m"}', "skerry.io/standby-since": "2020-01-01T00:00:00Z", "mark": "has-arrived " * 2}  # a page may end in one
standby = s.must("GET", PODS + "hourly-standby")["metadata"]["uid"]
s.must("PATCH", PODS + "hourly-standby", {"metadata": {"annotations": told}}, headers=MERGE)
assert until(lambda: on_nodes_disk("has-arrived") and on_nodes_disk("token/" + standby))
check(trace("cron") == ["word"], "the node leaves it to a server that answers")
s.argv.pop()
kill_agent()
s.kill()

start_agent()
check(until(lambda: trace("cron") == ["word"] * 2), "without the server the node runs it, with its Secret and a token")
open(s.dir + "/t/go", "w").close()
check(until(lambda: not any(name in on_node("ps") for name in ("slow-", "hourly-"))), "a Job's pod comes to its end")
check(trace("web") == ["one"] and "web-node-1" in on_node("ps"), "the static pod was found again, though its file is bad")
agent.terminate()
agent.wait()
write_manifest("two")
start_agent()
check(until(lambda: trace("web") == ["one", "two"]), "a changed file is another pod, without any server")

s.start()
check(until(lambda: len(complete()) == 3), "the server learns of the Job and of the run: %s" % complete())
check(trace("cron") == ["word"] * 2 and trace("job") == ["begun"], "neither is done again")
check(until(lambda: events(s, "RanOffline")), "an event of the CronJob tells of it")
told = kubectl(s, "logs", "job/" + sorted(complete())[1])
check(told == "word", "its Job has its log: " + told)
check(until(lambda: running_mirror(second)), "the mirror pod follows the file")
check(until(lambda: s.admin("GET", PODS + "hourly-standby")[1]["metadata"].get("uid", standby) != standby), "a changed CronJob gets another standby pod")
os.remove(MANIFEST)
s.must("DELETE", BATCH + "cronjobs/hourly")
check(until(lambda: [p["metadata"]["name"][:4] for p in s.must("GET", PODS.rstrip("/"))["items"]] == ["slow"]), "pods go with their file, and with their CronJob")
check(until(lambda: len(os.listdir(place + "/data/sandboxes")) == 1), "also from the node")
done()
