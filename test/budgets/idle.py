"""Anonymous memory, heap in use and threads of an idle server with its node, and of an idle agent."""
import atexit
import os
import re
import statistics
import subprocess
import time
from pathlib import Path

from lib import SKERRY, Server, libc, sh, temp_dir
from lib.processes import with_descendants

from .comparison import Figures
from .heap import heap_bytes

COPIES = 7
# Skerry returns unused memory to the kernel once a minute.
IDLE_SECONDS = 70
PR_SET_THP_DISABLE = 41


def start_server() -> int:
    server = Server("--images-dir", temp_dir(), node=True)
    server.wait_node()
    return server.process.pid


def start_agent() -> int:
    server = Server()
    own = ["--data-dir", server.dir + "/agent", "--run-dir", server.dir + "/agent-run", "--instance", server.instance[:-1] + "a"]
    agent = server.start_agent(*own, "--log-dir", server.dir + "/agent-log", "--images-dir", temp_dir())
    atexit.register(remove_agent, agent, own)
    server.wait_node()
    return agent.pid


def remove_agent(agent: "subprocess.Popen[bytes]", own: list[str]) -> None:
    agent.kill()
    agent.wait()
    sh(SKERRY, "killall", *own, check=False)


def footprint(pid: int) -> Figures:
    """Of the process and of all that it has started."""
    pids = with_descendants(pid)
    memory = "".join(Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in pids)
    return {"anonymous_kb": sum(map(int, re.findall(r"^(?:Anonymous|Swap): +(\d+)", memory, re.M))),
            "threads": sum(len(os.listdir(f"/proc/{pid}/task")) for pid in pids),
            "heap_kb": sum(map(heap_bytes, pids)) // 1024}


def measure_idle() -> Figures:
    """The order in which threads start changes the heap's layout, so each figure is a mean of several copies, without the extremes."""
    libc.prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0)
    os.environ["OPENSSL_CONF"] = os.devnull
    started = {role: [start() for _ in range(COPIES)] for role, start in (("server", start_server), ("agent", start_agent))}
    time.sleep(IDLE_SECONDS)
    figures: Figures = {}
    for role, pids in started.items():
        copies = [footprint(pid) for pid in pids]
        for name in copies[0]:
            values = sorted(copy[name] for copy in copies)
            print(f"{role}_{name} of each copy:", *values, flush=True)
            figures[f"{role}_{name}"] = round(statistics.mean(values[1:-1]))
    return figures
