#!/usr/bin/env python3
"""Runs the commands of docs/quick-start.md on two clean hosts with systemd, and compares their output with the page.

In a `console` block, "HOST# COMMAND" must exit with 0. The lines below it must appear in its output in that order; "..." matches any
text. The build step is not run: $SKERRY and the images of $TEST_TOOLS take the place of its outputs.
"""
import atexit
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

from lib import IMAGES, SKERRY, check, done, poll, temp_dir

PAGE = Path("docs/quick-start.md")
ADDRESSES = {"SERVER_IP": "10.99.0.2", "AGENT_IP": "10.99.0.3"}
FILES = {"install.sh": "install.sh", "build/release/skerry": SKERRY, "build/test-tools/images/demo-1.tar": IMAGES + "/demo-1.tar"}
# These commands observe a state that the cluster reaches asynchronously, so the test waits for it. All others run once.
OBSERVATIONS = ("curl ", "skerry status", "skerry kubectl get ", "skerry kubectl logs ", "skerry kubectl exec ")

# Boots the hosts of the installer's tests and prints their root directories. Then it answers each "HOST COMMAND" with the exit code.
DRIVER = """
exec 3>&1 >&2
. "$1"
prepare
lan
boot server 2 systemd
boot agent 3 systemd
echo "$(root_of server) $(root_of agent)" >&3
while read -r host command; do
  on "$host" timeout 180 sh -c "cd /root && $command" </dev/null >"$2" 2>&1 3>&-
  echo $? >&3
done
"""


@dataclass
class Step:
    host: str
    command: str
    expected: list = field(default_factory=list)


class Hosts:
    """Each host has its own root directory, namespaces and cgroups. Their LAN has no route to the outside."""

    def __init__(self):
        (library,) = Path("test").glob("**/install/machine.sh")
        self.output = Path(temp_dir(), "output")
        self.shell = subprocess.Popen(["bash", "-c", DRIVER, "driver", library, self.output],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        atexit.register(self.close)
        roots = self.shell.stdout.readline().split()
        if not roots:  # machine.sh has printed why it skipped or failed.
            sys.exit(self.shell.wait() or 1)
        self.root = dict(zip(("server", "agent"), map(Path, roots)))

    def run(self, host, command):
        """Returns the exit code. The output is in the file self.output."""
        self.shell.stdin.write(f"{host} {command}\n")
        return int(self.shell.stdout.readline())

    def close(self):
        self.shell.terminate()
        self.shell.stdin.close()  # If the signal arrives just before `read`, bash runs its trap only when that returns.
        self.shell.wait()


def read_steps(page):
    steps = []
    for block in re.findall(r"^```console\n(.*?)^```", page, re.M | re.S):
        for line in block.splitlines():
            if prompt := re.fullmatch(r"(server|agent)# (.+)", line):
                steps.append(Step(*prompt.groups()))
            else:
                steps[-1].expected.append(line)
    return steps


def shows(output, expected):
    remaining = (" ".join(line.split()) for line in output.splitlines())
    patterns = (".*".join(map(re.escape, " ".join(line.split()).split("..."))) for line in expected)
    return all(any(re.fullmatch(pattern, line) for line in remaining) for pattern in patterns)


def run_step(hosts, step, placeholders):
    """Returns the output. A failure ends the test, because each step builds on those before it."""
    command = re.sub("|".join(placeholders), lambda name: placeholders[name[0]], step.command)

    def succeeds():
        return hosts.run(step.host, command) == 0 and shows(hosts.output.read_text(), step.expected)

    passed = poll(succeeds) if command.startswith(OBSERVATIONS) else succeeds()
    output = hosts.output.read_text()
    check(passed, f"{step.host}# {step.command}")
    if not passed:
        hosts.run(step.host, "journalctl --no-pager -o cat -n 40")
        print("expected exit code 0 and:", *step.expected, "output:", output, "journal:", hosts.output.read_text(), sep="\n")
        done()
    return output


def main():
    page = PAGE.read_text()
    steps = read_steps(page)
    check(0 < len(steps) == len(re.findall(r"^ *\w+# ", page, re.M)), "every command with a prompt is in a console block")
    check(shows("a  1\nb\na 2", ["a ...", "a 2"]) and not shows("a 1\nb", ["a ...", "a ..."]), "each expected line needs its own match")

    hosts = Hosts()
    for path, source in FILES.items():
        for target in (hosts.root["server"] / "root" / path, hosts.root["agent"] / "root" / Path(path).name):
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)

    placeholders = dict(ADDRESSES)
    for step in steps:
        output = run_step(hosts, step, placeholders)
        if step.command == "skerry token":
            placeholders["JOIN_TOKEN"] = output.strip()
        if step.command == "skerry-killall.sh":
            check(hosts.run(step.host, "pgrep -x httpd") == 1, "the pods are gone, so the agent has to start them again")

    for host, root in hosts.root.items():
        check(not any((root / path).exists() for path in ("usr/local/bin/skerry", "var/lib/skerry")), f"Skerry is removed from the {host}")
    done()


main()
