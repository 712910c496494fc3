#!/usr/bin/env python3
"""`skerry status` in every role, with real faults. Arguments select scenarios by name."""
import atexit
import json
import shlex
import signal
import subprocess
import sys
from pathlib import Path

from lib import SKERRY, Lan, check, done, own_mounts, require, sh, temp_dir

SECTIONS = ("machine", "cluster", "uplink", "gitops")
PODS = "/api/v1/namespaces/default/pods"
GITOPS = "/apis/skerry.io/v1/namespaces/kube-system/"
SECRET = "opensesame42"

own_mounts()
lan = Lan()


def new_machine(name):
    """Its data is on a file system of its own, so that the free space of the host does not matter."""
    return lan.machine(name, disk_mb=200)


def findings(report):
    return {finding["reason"]: finding for section in SECTIONS for finding in report[section]["findings"]}


def expect(what, machine, /, *reasons, **states):
    """Waits for a report with these reasons and states, or for a healthy one if there are no reasons."""
    results = []

    def matches():
        results.append(machine.skerry("status", "-o", "json", timeout=30))
        report = json.loads(results[-1].stdout)
        return (report["healthy"] == (not reasons) and set(reasons) <= set(findings(report))
                and all(report[section]["state"] == state for section, state in states.items()))

    require(what, matches, 120, lambda: results[-1].stdout + machine.tail())
    screen = machine.skerry("status", timeout=30)
    print(screen.stdout)
    check(results[-1].returncode == (1 if reasons else 0) and not screen.stderr, f"{what}: exit code and stderr")
    check(sum(max(1, (len(line) + 79) // 80) for line in screen.stdout.splitlines()) < 24, f"{what}: fits one screen")
    check("\x1b" not in screen.stdout and SECRET not in screen.stdout + results[-1].stdout, f"{what}: no escapes or secrets")
    return json.loads(results[-1].stdout)


def follow_advice(machine, finding):
    program, *arguments = shlex.split(finding["command"])
    result = sh(*machine.inside, SKERRY, *arguments, check=False)
    check(program == "skerry" and result.returncode == 0, f"`{finding['command']}` works {result.stderr}")
    return result.stdout


def pod(name, script, **spec):
    container = {"name": "main", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", script]}
    return {"metadata": {"name": name}, "spec": {"containers": [container], **spec}}


def one_machine():
    server = new_machine("single")
    expect("not installed", server, "NotInstalled")
    check(not list(Path(server.data).iterdir()), "status creates no files")
    for flags in (["-o", "xml"], ["--timeout", "0s"], ["--service", "absent"], ["extra"]):
        check(server.skerry("status", *flags).returncode == 2, f"{flags} is a usage error")
    config = Path(temp_dir(), "config.yaml")
    config.write_text("")
    server.run("server", "--config", str(config))
    expect("a healthy server", server)
    with open(SKERRY, "rb") as program:
        result = sh(f"/proc/self/fd/{program.fileno()}", "status", "--data-dir", server.data,
                    user=65534, pass_fds=[program.fileno()], check=False)
    check(result.returncode == 1 and "sudo skerry status" in result.stdout and " OK " not in result.stdout,
          "without root, nothing is OK:\n" + result.stdout)
    for text in (f'token: "{SECRET}\n\x1b[2J: [', "cluster-cidr: nonsense\n"):
        config.write_text(text)
        expect("a broken configuration", server, "InvalidConfig", cluster="ok")
    config.write_text("")
    server.pause()
    expect("a hung server", server, "NotResponding", cluster="unknown", gitops="unknown")
    server.resume()
    server.stop()
    sh("openssl", "req", "-x509", "-key", server.data + "/server/tls/client-admin.key", "-subj", "/CN=admin", "-days", "3",
       "-out", server.data + "/server/tls/client-admin.crt")
    Path(server.data, "upgrade").mkdir(exist_ok=True)
    Path(server.data, "upgrade/record.json").write_text(json.dumps({"phase": "Returned", "to": "9.0.0", "message": "\x1b[2J"}))
    server.fill_disk()
    expect("a stopped server", server, "NotRunning", "LowDiskSpace", "CertificateExpiring", "UpgradeFailed", cluster="unknown")

    sh("mount", "-t", "tmpfs", "tmpfs", "/etc/systemd/system")
    Path("/etc/systemd/system/skerry.service").write_text(
        f"# Written by Skerry's install.sh\nExecStart={SKERRY} server {' '.join(server.own)}\n")
    screen = sh(SKERRY, "status", check=False).stdout
    check("systemctl start skerry" in screen and server.data in screen, "it finds the installed service:\n" + screen)
    sh("umount", "/etc/systemd/system")


def server_and_agent():
    server, agent = new_machine("shop").run("server", node=True), new_machine("till")
    lan.cut(agent)
    agent.run("agent", "--server", server.url, "--token", server.join_token())
    expect("an agent that cannot join", agent, "NotJoined")
    lan.heal()
    expect("a healthy agent", agent, uplink="ok")
    expect("a healthy cluster", server)

    server.account_token()
    server.must("POST", PODS, pod("scanner", "echo no device; exit 3", nodeName=agent.name))
    for machine in (server, agent):
        crash = findings(expect("a crashing pod", machine, "PodCrashing"))["PodCrashing"]
        check("code 3" in crash["message"], "the exit code is shown")
        follow_advice(machine, crash)
    for number in range(30):
        server.must("POST", PODS, pod(f"pending-{number}", "true", nodeSelector={"absent": "label"}))
    for kind, spec in (("Source", {"git": {"url": "http://127.0.0.1:9/shop.git"}}), ("Application", {"source": "shop"})):
        server.must("POST", f"{GITOPS}{kind.lower()}s",
                    {"apiVersion": "skerry.io/v1", "kind": kind, "metadata": {"name": "shop"}, "spec": spec})
    reasons = ("PodPending", "SourceNotReady", "ApplicationNotReady")
    report = expect("pending pods and failing GitOps", server, *reasons)
    for reason in reasons:
        follow_advice(server, findings(report)[reason])

    lan.cut(agent)
    check(json.loads(agent.skerry("status", "-o", "json").stdout)["uplink"]["state"] != "ok", "a cut link shows at once")
    expect("an unreachable node", server, "NodeNotReady")
    report = expect("an offline agent", agent, "ServerUnreachable", "PodCrashing", machine="ok")
    check(" ago" in findings(report)["ServerUnreachable"]["message"], "it shows since when")


def refusals():
    server, agent = new_machine("depot").run("server", node=True), new_machine("scale")
    agent.run("agent", "--server", server.url, "--token", SECRET)
    agent.process.wait(60)
    stopped = findings(json.loads(agent.skerry("status", "-o", "json", *agent.own).stdout))["NotRunning"]
    check("does not accept this token" in stopped["message"], "it shows why the join was refused")

    server.account_token()
    labels = {"app": "web"}
    template = {**pod("web", "true", serviceAccountName="absent"), "metadata": {"labels": labels}}
    server.must("POST", "/apis/apps/v1/namespaces/default/deployments",
                {"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": template}})
    for name in ("first", "second"):
        server.must("POST", "/api/v1/namespaces/default/services",
                    {"metadata": {"name": name}, "spec": {"type": "LoadBalancer", "ports": [{"port": 81}]}})
    report = findings(expect("rejected pods and a port conflict", server, "ReplicaFailure", "LoadBalancerPending"))
    check("absent" in follow_advice(server, report["ReplicaFailure"]), "the advice leads to the missing account")
    follow_advice(server, report["LoadBalancerPending"])


def high_availability():
    first, second, third = lan.servers(3, disk_mb=200)
    expect("three servers", second)
    third.pause()
    report = expect("a hung member", first, "ServerDown", gitops="notApplicable")
    check(third.name in findings(report)["ServerDown"]["message"], "the member is named")
    second.kill()
    report = expect("no quorum", first, "NoQuorum", machine="ok", gitops="unknown")
    follow_advice(first, findings(report)["NoQuorum"])


def hub_and_site():
    hub = new_machine("hub")
    hub.run("hub", "--write-kubeconfig", hub.kubeconfig).wait_ready()
    token = hub.skerry("hub", "token", "create", "oslo").stdout.strip()
    site = new_machine("oslo").run("server", "--cluster-init", "--hub", f"https://{hub.host}:7443", "--hub-token", token,
                                   "--site-name", "oslo", "--hub-heartbeat", "2s")
    expect("a site", site, uplink="ok")
    check(expect("a hub", hub, uplink="ok")["role"] == "hub", "the hub is recognized")
    lan.cut(hub)
    expect("a site without its hub", site, "HubUnreachable")
    expect("a hub without its site", hub, "SiteOffline")
    lan.heal()
    followers = [new_machine(name).run("server", *site.joining()) for name in ("oslo-2", "oslo-3")]
    lan.wait_voters(site, 3)
    expect("a follower at a site", followers[0], uplink="ok")
    site.kill()
    for follower in followers:
        expect("a site whose first server is dead", follower, "ServerDown", uplink="ok")
    lan.cut(hub)
    for follower in followers:
        expect("the next leader without its hub", follower, "HubUnreachable", uplink="problem")


def witness():
    host = new_machine("witness")
    process = subprocess.Popen([*host.inside, SKERRY, "witness", "--data-dir", host.data, "--port", "7001"])
    atexit.register(process.kill)
    check(expect("a witness", host)["role"] == "witness", "the witness is recognized")
    process.send_signal(signal.SIGSTOP)
    expect("a hung witness", host, "NotResponding")
    process.kill()
    process.wait()
    expect("a stopped witness", host, "NotRunning")


SCENARIOS = {run.__name__: run for run in (one_machine, witness, refusals, high_availability, hub_and_site, server_and_agent)}
for scenario in sys.argv[1:] or SCENARIOS:
    SCENARIOS[scenario]()
    for used in lan.machines:
        if used.process:
            used.close()
    lan.heal()
done()
