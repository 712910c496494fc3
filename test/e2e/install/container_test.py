#!/usr/bin/env python3
"""The container image under Podman, with the commands of docs/install/container.md: it runs a cluster, keeps it when the
container is stopped, killed or replaced, and refuses a container that cannot run pods. `make test-container-cgroup2` covers cgroup v2."""
import atexit
import json
import os
import shutil
import signal
from pathlib import Path

from lib import IMAGES, SKERRY, Net, check, done, kernel, own_mounts, poll, require, sh, skip, skip_check, temp_dir

if not shutil.which("podman"):
    skip("podman is not installed")

TOP = Path(__file__).resolve().parents[3]
EXECUTABLE = Path(SKERRY).resolve()
ARCH = sh("dpkg", "--print-architecture").stdout.strip()
IMAGE = "localhost/skerry:v1.2.3"
MANUAL = [line.strip() for line in (TOP / "docs/install/container.md").read_text().splitlines() if line.startswith("    ")]
WORKLOAD = TOP / "test/e2e/install/container_workload.yaml"
work = Path(temp_dir())
cgroup_parent = work.name


def isolate_podman():
    own_mounts()
    for directory in ("/run", "/var/lib", "/dev/shm"):  # Podman and CNI have some paths that cannot be configured.
        sh("mount", "-t", "tmpfs", "tmpfs", directory)
    Net()
    (work / "storage.conf").write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{work}/storage"\nrunroot = "/run/storage"\n'
                                       '[storage.options.overlay]\nskip_mount_home = "true"\n')
    # Podman's default limits need CAP_SYS_RESOURCE, which a CI host may lack.
    (work / "containers.conf").write_text(
        '[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=16384:16384"]\nlog_driver = "k8s-file"\n'
        'dns_servers = ["127.0.0.9"]\napparmor_profile = "unconfined"\n'
        f'[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\nimage_copy_tmp_dir = "{work}"\n'
        f'[network]\nnetwork_config_dir = "{work}/networks"\n')
    os.environ.update(CONTAINERS_CONF=f"{work}/containers.conf", CONTAINERS_STORAGE_CONF=f"{work}/storage.conf", HOME=str(work),
                      PATH=f"{work}:{os.environ['PATH']}")
    atexit.register(clean_up)


def remove_cgroups():
    root = Path("/sys/fs/cgroup")
    trees = {tree.resolve() for tree in (*root.glob(cgroup_parent), *root.glob(f"*/{cgroup_parent}"))}
    return not trees or sh("find", *map(str, trees), "-depth", "-type", "d", "-delete", check=False).returncode == 0


def clean_up():
    sh("podman", "rm", "--all", "--force", "--time=0", check=False)
    poll(remove_cgroups)


def podman(*args):
    return sh("podman", *args).stdout.strip()


def run_container(*args):
    return sh("podman", "run", f"--cgroup-parent=/{cgroup_parent}", *args, check=False, timeout=300)


def logs():
    return sh("podman", "logs", "--tail=60", "skerry", check=False).stderr


def manual(part, run_flags=""):
    """Runs the one command of the manual that contains `part`."""
    (line,) = (line for line in MANUAL if part in line)
    line = line.replace("podman run", f"podman run --cgroup-parent=/{cgroup_parent} {run_flags}").replace("amd64", ARCH)
    result = sh("sh", "-c", line, check=False)
    if result.returncode:
        raise RuntimeError(f"{line}: {result.stderr}{logs()}")
    return result.stdout


def kubectl(*args):
    return sh("kubectl", "--kubeconfig=kubeconfig", *args, check=False).stdout.strip()


def in_pod(script):
    return kubectl("exec", "ledger-0", "--", "sh", "-c", script)


def explain():
    return kubectl("describe", "pods") + logs()


def state():
    return json.loads(podman("inspect", "skerry"))[0]["State"]


def expect_cluster(when, ledger):
    manual("skerry ready")
    require(f"{when}, the PersistentVolume holds: {ledger}", lambda: in_pod("xargs </data/ledger") == ledger, explain=explain)
    require(f"{when}, a pod reaches a Service by its name",
            lambda: in_pod("timeout 10 wget -qO- http://web/healthz") == "ok", explain=explain)
    check(kubectl("get", "nodes", "-o", "name") == "node/skerry", f"{when}, the cluster has one node")


def build_image(path):
    sh(str(TOP / "test/dist/make_container_image.py"), path, ARCH, "v1.2.3", str(EXECUTABLE))
    return Path(path).read_bytes()


def test_refusals():
    for flags in ([], ["--cap-add=SYS_ADMIN"], ["--privileged", "--uidmap=0:0:65536"]):
        result = run_container("--rm", "--network=none", *flags, IMAGE)
        check(result.returncode == 1 and "as root with --privileged" in result.stderr, f"{flags} is refused: {result.stderr.strip()}")
    result = run_container("--rm", "--network=none", "--privileged", "--cgroupns=host", IMAGE)
    check(result.returncode == 1 and "--cgroupns=private" in result.stderr, "the host's cgroup namespace is refused")
    result = run_container("--rm", "--network=none", "--privileged", "--cgroupns=private", IMAGE, "server", "--no-such-flag")
    check(result.returncode == 2 and "no-such-flag" in result.stderr, "the container exits with the server's exit code")
    run_container("-d", "--name=skerry", IMAGE, "server", "--disable-agent")
    require("a control plane needs no privileges", lambda: "/api" in sh(
        "podman", "exec", "skerry", "kubectl", "get", "--raw=/", check=False).stdout, explain=logs)
    podman("stop", "--time=120", "skerry")
    check(state()["ExitCode"] == 0, "the control plane stops cleanly")
    podman("rm", "--volumes", "skerry")


def test_orphans():
    init = state()["Pid"]

    def children():
        return set(sh("pgrep", "-P", str(init), "-x", "sleep", check=False).stdout.split())

    sh("nsenter", "--target", str(init), "--pid", "sh", "-c", "sleep 1000 >/dev/null 2>&1 &")
    (orphan,) = require("PID 1 adopts an orphan", children)
    os.kill(int(orphan), signal.SIGKILL)
    require("PID 1 reaps it", lambda: not Path("/proc", orphan).exists())


def test_user_namespace():
    if not kernel.runs_pods_in_user_namespaces():
        skip_check("the kernel cannot run pods in user namespaces")
        return
    kubectl("run", "mapped", "--image=skerry.local/demo:1", "--restart=Never", '--overrides={"spec":{"hostUsers":false}}',
            "--command", "--", "cat", "/proc/self/uid_map")
    require("a pod runs in a user namespace", lambda: kubectl("logs", "mapped").endswith(" 65536"), explain=explain)


def boot_id():
    return kubectl("get", "node/skerry", "-o", "jsonpath={.status.nodeInfo.bootID}")


(work / "kubectl").symlink_to(EXECUTABLE)
(work / "app.tar").symlink_to(Path(IMAGES, "demo-1.tar").resolve())
(work / "version").write_text("v1.2.3\n")
os.chdir(work)
isolate_podman()
first_build = build_image(f"skerry-image-{ARCH}.tar")
manual("podman load")
test_refusals()

manual("podman run")
manual("skerry ready")
manual("config view")
check(" Ready " in manual("get nodes"), "the kubeconfig works outside the container")
manual("images import")
sh("kubectl", "--kubeconfig=kubeconfig", "apply", "-f", str(WORKLOAD))
expect_cluster("at first", "start")
check(sh("findmnt", "--task", str(state()["Pid"]), "-no", "PROPAGATION", "/").stdout.startswith("shared"), "mounts can propagate")
test_orphans()
test_user_namespace()
first_boot = boot_id()

podman("stop", "skerry")
check(state()["ExitCode"] == 0, "the container stops cleanly")
podman("start", "skerry")
expect_cluster("after a restart", "start stop start")
require("the node has a new boot ID", lambda: boot_id() not in ("", first_boot))

podman("kill", "skerry")
podman("wait", "skerry")
manual("podman rm")
manual("podman run", run_flags="--ip=10.88.7.7")
expect_cluster("after a kill, in a new container with another address", "start stop start start")

manual("podman rm")
manual("volume rm")
check(podman("volume", "ls", "--quiet") == "", "no volume is left")
require("no process is left in the containers' cgroups", remove_cgroups)
check(build_image("again.tar") == first_build, "the image is reproducible")
for transport in ("oci-archive", "docker-archive"):
    check(sh("podman", "pull", f"{transport}:again.tar", check=False).returncode == 0, f"the image is a valid {transport}")
done()
