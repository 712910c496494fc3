#!/usr/bin/env python3
"""A Job's result stays valid after the Job has been deleted."""
from applying import config_map, documents, finish_pods, job
from follower import APPS, Follower, git
from lib import check, done

JOBS = "/apis/batch/v1/namespaces/default/jobs/"
FIRST = {"skerry.io/wave": "-1"}


def restart():
    s.kill()
    s.start()
    return finish_pods(s)


git.commit({"job.yaml": documents(job("migrate", "Failed", FIRST, ttlSecondsAfterFinished=0)), "a.yaml": documents(config_map("till"))})
s = Follower("--gitops", git.url())
runs = finish_pods(s)
s.becomes("a Job with a TTL of zero fails", "HealthCheckFailed", says="Job default/migrate")
s.until("and is deleted", lambda: not s.get(JOBS + "migrate"))
runs = restart()
status = s.becomes("it has still failed after a restart", "HealthCheckFailed", s.push({"README": "1"}))
check(status["health"] == "Degraded" and not s.value("till") and not s.get(JOBS + "migrate") and not runs, "and neither it nor the next wave is applied")
s.gitops("sync", "gitops")
s.until("a sync runs it again", lambda: runs == ["migrate"] and not s.get(JOBS + "migrate"))

jobs = documents(job("migrate", notes=FIRST, ttlSecondsAfterFinished=0), job("seed"), job("hook", notes={"helm.sh/hook": "pre-install"}, ttlSecondsAfterFinished=0))
s.becomes("the corrected Job succeeds", "Synced", s.push({"job.yaml": jobs}))
s.must("DELETE", JOBS + "seed?propagationPolicy=Background")
s.until("all Jobs are deleted", lambda: not s.get(JOBS)["items"])
check(runs == ["migrate", "hook", "migrate", "seed"], f"each has run once: {runs}")
runs = restart()
s.becomes("another object changes", "Synced", s.push({"a.yaml": documents(config_map("till", "2"))}))
check(not runs, "and no Job runs again")

s.becomes("a new Job fails", "RolledBack", s.push({"job.yaml": documents(job("migrate-2", "Failed", FIRST))}))
s.becomes("and is reverted", "Synced", s.push({"job.yaml": jobs}))
check(runs == ["migrate-2"], f"the rollback has not repeated the old Jobs: {runs}")

s.becomes("a changed Job has the old name", "Progressing", s.push({"job.yaml": documents(job("migrate", "Pending", FIRST, ttlSecondsAfterFinished=0))}), says="migrate")
s.patch(APPS + "gitops", {"spec": {"timeout": "1s"}})
s.becomes("and outlasts the rollback", "RolledBack", says="cannot roll back Job default/migrate")
s.patch(APPS + "gitops", {"spec": {"timeout": "5m"}})
s.patch(JOBS + "migrate", {"spec": {"activeDeadlineSeconds": 1}})
s.until("its TTL still deletes it when it ends", lambda: not s.get(JOBS + "migrate"))
s.becomes("which completes the rollback", "Synced", s.push({"job.yaml": jobs}))

s.becomes("a Job is running", "Progressing", s.push({"slow.yaml": documents(job("slow", "Pending", ttlSecondsAfterFinished=5))}), says="slow")
s.until("with a pod", lambda: "slow" in runs)
s.must("DELETE", JOBS + "slow?propagationPolicy=Background")
s.until("deleting it is no success: it runs again", lambda: runs.count("slow") == 2)
done()
