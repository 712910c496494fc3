"""What nodes report after their servers have started from old disk images."""
from pathlib import Path

from lib import Lan, Machine, require


def show_to_node(server: Machine, name: str, node: Machine) -> None:
    """Makes a write, and waits until the node has stored it."""
    server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": name}, "spec": {"ports": [{"port": 80}]}})
    agent = Path(node.data, "agent")
    require("the node stores a write", lambda: any(name.encode() in path.read_bytes() for path in agent.glob("mirror.db*")))


def older_state_remedy(server: Machine, node: Machine) -> list[str]:
    """The arguments of the kubectl command in the node's condition, if it has one."""
    code, found = server.ask("GET", "/api/v1/nodes/" + node.name)[:2]
    conditions = found["status"].get("conditions", []) if code == 200 else []
    return next((c["message"].split("kubectl ")[1].split() for c in conditions if c.get("reason") == "OlderState"), [])


def accept_older_state(lan: Lan, server: Machine, node: Machine) -> None:
    remedy = require(f"{node.name} reports the older state", lambda: older_state_remedy(server, node), explain=lan.explain)
    server.kubectl(*remedy)
    lan.until("the command in its message ends that", lambda: not older_state_remedy(server, node))
