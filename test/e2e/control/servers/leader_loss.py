"""The leader of three servers loses power silently, while an agent is connected to it: for leader_loss_test.py and test/bench/leader_loss.py."""
import concurrent.futures
from replacing import *
from lib import temp_dir

DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


class Shop:
    def __init__(self):
        self.lan = Lan()
        self.servers = self.lan.servers(3, node=True)
        self.rounds = 0

    def start_waiting_pod(self, server, node):
        """Returns a function that ends the pod's container, which makes its node write the pod's status."""
        name, signal_dir = "%s-%d" % (node.name, self.rounds), temp_dir()
        os.mkfifo(signal_dir + "/end")
        container = {"name": "main", "image": "skerry.local/busybox:1", "command": ["cat", "/signal/end"], "volumeMounts": [{"name": "signal", "mountPath": "/signal"}]}
        spec = {"nodeName": node.name, "restartPolicy": "Never", "containers": [container], "volumes": [{"name": "signal", "hostPath": {"path": signal_dir}}]}
        self.lan.until("a pod is created for " + node.name, lambda: server.ask("POST", PODS, {"metadata": {"name": name}, "spec": spec})[0] in (201, 409))
        self.lan.until("it runs", lambda: self.phase(server, name) == "Running")

        def end():
            open(signal_dir + "/end", "w").close()
            return poll(lambda: self.phase(server, name) == "Succeeded")
        return end

    def phase(self, server, pod):
        code, answer = server.ask("GET", PODS + "/" + pod)
        return code == 200 and answer["status"]["phase"]

    def schedule(self, server, node):
        labels = {"app": "web-%d" % self.rounds}
        spec = {"nodeSelector": {"kubernetes.io/hostname": node.name}, "containers": [{"name": "main", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}
        deployment = {"metadata": {"name": labels["app"]}, "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}}

        def is_bound():
            code, pods = server.ask("GET", PODS + "?labelSelector=app%3D" + labels["app"])
            return code == 200 and any("nodeName" in pod["spec"] for pod in pods["items"])
        return poll(lambda: server.ask("POST", DEPLOYMENTS, deployment)[0] in (201, 409)) and poll(is_bound)

    def lose_leader(self):
        """Returns the seconds until each kind of work has succeeded, or None where it has not. The leader is started again."""
        self.rounds += 1
        leader = self.lan.leader()
        survivor = next(server for server in self.servers if server is not leader)
        agent = self.lan.agent(leader)
        work = {"a client writes": lambda: survivor.write("round-%d" % self.rounds),
                "a server's node writes": self.start_waiting_pod(survivor, survivor),
                "an agent of the lost server writes": self.start_waiting_pod(survivor, agent),
                "a new Deployment's pod is scheduled": lambda: self.schedule(survivor, survivor)}
        self.lan.cut(leader)
        began = time.monotonic()
        leader.kill()
        with concurrent.futures.ThreadPoolExecutor(len(work)) as pool:
            times = dict(zip(work, pool.map(lambda job: time.monotonic() - began if job() else None, work.values())))
        agent.lose_power()
        self.lan.heal()
        leader.start()
        return times
