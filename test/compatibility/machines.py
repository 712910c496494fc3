"""Runs a test machine with the executable of one version or another."""
import os
import subprocess

from lib import SKERRY, Lan, Machine, sh

CURRENT = os.path.abspath(SKERRY)


def executable_of(machine: Machine) -> str:
    return machine.argv[len(machine.inside)]


def use(machine: Machine, executable: str) -> None:
    """Sets the executable for the machine's next start and for its commands."""
    machine.argv[len(machine.inside)] = executable


def restart(machine: Machine, executable: str) -> None:
    machine.stop()
    use(machine, executable)
    machine.start()


def start_hub(lan: Lan, executable: str, repository: str) -> Machine:
    hub = lan.machine("hub")
    hub.set_up("server", "--gitops", repository, executable=executable)
    hub.argv[len(hub.inside) + 1] = "hub"
    hub.start()
    return hub


def skerry(machine: Machine, *argv: str) -> str:
    """Runs a command of the machine's own executable on its data directory. Returns the output; raises if the command fails."""
    return _run(machine, executable_of(machine), *argv, *machine.own, "--config", "/dev/null")


def kubectl(machine: Machine, *argv: str, stdin: str = "") -> str:
    """Runs the current kubectl against the machine's server."""
    return _run(machine, CURRENT, "kubectl", "--kubeconfig", machine.kubeconfig, "--cache-dir", machine.dir + "/cache", *argv, stdin=stdin)


def local_kubectl(machine: Machine, *argv: str) -> subprocess.CompletedProcess[str]:
    """Runs the machine's own kubectl against its local API. A failure is returned, not raised."""
    return sh(*machine.inside, executable_of(machine), "kubectl", "--local", *argv, check=False,
              env={"SKERRY_RUN_DIR": machine.dir + "/run", "HOME": machine.dir, "PATH": os.environ["PATH"]})


def _run(machine: Machine, *argv: str, stdin: str = "") -> str:
    result = sh(*machine.inside, *argv, check=False, input=stdin, timeout=300)
    if result.returncode:
        raise RuntimeError(f"{' '.join(argv)}: {result.stdout}{result.stderr}")
    return result.stdout.strip()
