#!/usr/bin/env python3
"""A HelmChart and the real Helm, run as k3s runs it, go through the same generated sequences in two namespaces.

After each step they must have the same objects, and the same writes between the same hooks.
SEED is the first seed and SEQUENCES their number. The generator avoids the differences that docs/gitops lists.
"""
import collections
import concurrent.futures
import hashlib
import itertools
import os
import pathlib
import random

from applying import APPS, CHARTS, apply_chart, chart_archive, config_map, deployment, finish_pods, helm_chart, job, watch
from lib import Server, check, done, poll, sh, skip, temp_dir

HELM = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/bin/helm"
PHASES = [side + action for side in ("pre-", "post-") for action in ("install", "upgrade", "rollback", "delete")]
POLICIES = ["before-hook-creation", "hook-succeeded", "hook-failed"]
COLLECTIONS = {"ConfigMap": "/api/v1/%sconfigmaps", "Job": "/apis/batch/v1/%sjobs", "Deployment": "/apis/apps/v1/%sdeployments"}
IGNORED_BY_HELM = [{}, {}, {"argocd.argoproj.io/sync-wave": "-1"}, {"argocd.argoproj.io/hook": "PostSync"}]


def hook_annotations(rng, phases):
    policies = rng.sample(POLICIES, rng.randint(0, 2))
    return {"helm.sh/hook": ",".join(phases), "helm.sh/hook-weight": str(rng.randint(-1, 1)), **rng.choice(IGNORED_BY_HELM),
            **({"helm.sh/hook-delete-policy": ",".join(policies)} if policies else {})}


def hook_value(version, notes):
    """Unlike Helm's, a rollback writes a hook that both installations and upgrades leave behind, if it has changed."""
    events = notes["helm.sh/hook"]
    is_undone = "install" in events and "upgrade" in events and "rollback" not in events and "succeeded" not in notes.get("helm.sh/hook-delete-policy", "")
    return "constant" if is_undone else str(version)


def generate(seed):
    """Yields the action, the objects of the chart, and what is made to fail."""
    rng = random.Random(seed)
    hooks = {name: (rng.random() < 0.4, hook_annotations(rng, rng.sample(PHASES, rng.randint(1, 4)))) for name in ("h1", "h2", "h4", "h5")}
    notes = {name: rng.choice([*IGNORED_BY_HELM, {"helm.sh/resource-policy": "keep"}]) for name in "abcd"}
    refuses = rng.choice([None] * 6 + ["pre-delete", "post-delete"])
    fault = None
    for version in range(rng.randint(2, 4)):
        action = "upgrade" if version else "install"
        follows_success = version and not fault
        fault = rng.choice([None] * 4 + ["pre-upgrade", "post-upgrade", "immutable"] if version else [None] * 12 + ["pre-install", "post-install"])
        if fault and action == "install":
            refuses = None
        objects = [config_map("version", str(version)), config_map("zz-fixed", str(fault == "immutable"), immutable=True)]
        objects += [config_map(name, rng.choice("12"), notes[name]) for name in "abc" if rng.random() < 0.6]
        objects += rng.choice([[], [deployment("d", rng.choice("xy"), notes["d"])], [job("task", "Failed")]])
        objects += [job(name, notes=given) if is_job else config_map(name, hook_value(version, given), given)
                    for name, (is_job, given) in hooks.items() if rng.random() < 0.85]
        objects += [job(f"h3-{phase}-{version}", "Failed", hook_annotations(rng, [phase])) for phase in (fault, refuses) if phase in PHASES]
        if fault == "immutable":
            objects.append(config_map("h0", str(version), {"helm.sh/hook": "pre-upgrade"}))
        yield action, objects, fault
        if fault and action == "install":
            break
        if follows_success and not fault and rng.random() < 0.5:
            yield "rollback", [], None
    yield "uninstall", [], refuses


def content(one):
    return one["data"].get("value") if one["kind"] == "ConfigMap" else one["spec"]["template"]["spec"]["containers"][0]["image"]


def record(change, one):
    events[one["metadata"]["namespace"]].append((int(one["metadata"]["resourceVersion"]), change, one))
    newest[one["kind"]] = int(one["metadata"]["resourceVersion"])


def catch_up():
    for kind, path in COLLECTIONS.items():
        marker = s.patch(path % "namespaces/default/" + "/marker", {"metadata": {"labels": {"count": str(next(counter))}}})
        assert poll(lambda: newest[kind] >= int(marker["metadata"]["resourceVersion"])), "a watch has ended"


def history(namespace, orders_pruning=True):
    """The hooks in their order with the set of other writes between them, and the objects that are left."""
    trace, objects, finished = [set()], {}, {}
    for _, change, one in sorted(events[namespace], key=lambda event: event[0]):
        name = one["metadata"]["name"]
        if name == "kube-root-ca.crt":
            continue
        is_hook = "helm.sh/hook" in one["metadata"].get("annotations", {})
        finished[name] = is_hook and change != "DELETED" and bool(one.get("status", {}).get("conditions"))
        if change == "DELETED":
            del objects[name]
            if is_hook or orders_pruning:
                trace[-1].add("delete " + name)
        elif objects.get(name) != content(one):
            objects[name] = content(one)
            if is_hook:
                trace += [f"hook {name}={content(one)}", set()]
            else:
                trace[-1].add(f"write {name}={content(one)}")
    return [step for step in trace if step], objects, {name for name in finished if finished[name]}


def helm(namespace, *argv):
    return sh(HELM, *argv, "--namespace", namespace, "--kubeconfig", s.kubeconfig, "--timeout", "90s", check=False, env={"HOME": work, "GOGC": "400"})


def has_ended(name, action, revision, failed):
    code, application = s.admin("GET", APPS + "helm-" + name)
    if action == "uninstall":
        return code == 404
    status = application.get("status", {}) if code == 200 else {}
    if action == "rollback" and "pruneToken" in status:  # A documented difference: this pruning needs a confirmation, so it comes later.
        s.patch(APPS + "helm-" + name, {"metadata": {"annotations": {"skerry.io/confirm-prune": status["pruneToken"]}}})
    return status.get("revision") == revision and status["phase"] == ("Synced" if not failed else "Failed" if action == "install" else "RolledBack")


def apply_through_parent(name, archive, fails_later, **spec):
    """Only a parent rolls back a release that has succeeded. It does so when its suspended hook is resumed and fails."""
    hooks = [job(name, "Failed", {"helm.sh/hook": "post-upgrade", "helm.sh/hook-delete-policy": "hook-failed"}, suspend=True)] if fails_later else []
    apply_chart(s, "parent-" + name, chart_archive([helm_chart(name, archive, **spec), *hooks]))
    return "sha256:" + hashlib.sha256(archive).hexdigest()


def compare(seed):
    """Returns a description of the first difference, if there is one."""
    ours, theirs = f"skerry-{seed}", f"helm-{seed}"
    s.namespace(ours)
    s.namespace(theirs)
    sequence = list(generate(seed))
    actions = [step[0] for step in sequence]
    has_parent = "rollback" in actions
    revision = previous = None
    for (action, objects, fault), following in itertools.zip_longest(sequence, actions[1:]):
        if action == "uninstall":
            s.must("DELETE", CHARTS + ("parent-" if has_parent else "") + ours)
            result = helm(theirs, "uninstall", "till")
        elif action == "rollback":
            hook = COLLECTIONS["Job"] % "namespaces/default/" + "/" + ours
            poll(lambda: s.admin("GET", hook)[0] == 200)
            s.patch(hook, {"spec": {"suspend": False}})
            revision = previous
            result = helm(theirs, "rollback", "till")
        else:
            archive = pathlib.Path(work, f"{seed}.tgz")
            archive.write_bytes(chart_archive(objects))
            policy = "abort" if fault and action == "install" else "reinstall"
            previous = revision
            if has_parent:
                revision = apply_through_parent(ours, archive.read_bytes(), following == "rollback", targetNamespace=ours)
            else:
                revision = apply_chart(s, ours, archive.read_bytes(), targetNamespace=ours, failurePolicy=policy)
            result = helm(theirs, action, "till", str(archive), "--disable-openapi-validation")
        if bool(result.returncode) != bool(fault):
            return f"helm {action} with the fault {fault}: {result.stderr}"
        if fault and action == "upgrade" and (result := helm(theirs, "rollback", "till")).returncode:
            return "helm rollback: " + result.stderr
        steps.append(f"failed {action}" if fault else action)
        ended = poll(lambda: has_ended(ours, action, revision, fault))
        catch_up()
        if not ended or not poll(lambda: history(ours, not has_parent) == history(theirs, not has_parent)):
            return f"{action} with the fault {fault}\nHelm:   {history(theirs)}\nSkerry: {history(ours)}\n{s.admin('GET', APPS + 'helm-' + ours)[1].get('status')}"
    steps.extend("hook" for step in history(theirs)[0] if isinstance(step, str))
    return None


if not os.path.exists(HELM):
    skip("helm comes from conda-forge, and micromamba is not installed")
s, work = Server(), temp_dir()
events, newest, steps, counter = collections.defaultdict(list), collections.Counter(), [], itertools.count()
s.until("HelmCharts are served", lambda: s.admin("GET", CHARTS)[0] == 200)
finish_pods(s)
for marker in config_map("marker"), job("marker", suspend=True), deployment("marker", replicas=0):
    watch(s, COLLECTIONS[marker["kind"]] % "", record)
    s.must("POST", COLLECTIONS[marker["kind"]] % "namespaces/default/", marker)

first = int(os.environ.get("SEED", "1"))
seeds = range(first, first + int(os.environ.get("SEQUENCES", "6")))
# A parent that has rolled back defers the pruning of other Applications, so those sequences run alone.
alone = [seed for seed in seeds if any(step[0] == "rollback" for step in generate(seed))]
for threads, group in (3, [seed for seed in seeds if seed not in alone]), (1, alone):
    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        for seed, difference in zip(group, pool.map(compare, group)):
            check(not difference, f"seed {seed}: {difference or 'the same as Helm'}")
print(dict(collections.Counter(steps)))
done()
