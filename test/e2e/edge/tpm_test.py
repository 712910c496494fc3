#!/usr/bin/env python3
"""A TPM (swtpm) seals a node's key: its disk alone is not that node, and a TPM that was cleared stops no pod."""
from identities import *

lan = Lan()
server = lan.machine().run("server")
node = lan.machine("box")
device = node.dir + "/tpm"


def plug_in(state):
    os.makedirs(node.dir + "/" + state, exist_ok=True)
    if os.path.exists(device):
        os.remove(device)
    chip = subprocess.Popen(["swtpm", "socket", "--tpm2", "--tpmstate", "dir=" + node.dir + "/" + state, "--server", "type=unixio,path=" + device,
                             "--flags", "not-need-init,startup-clear"], stderr=subprocess.DEVNULL)
    atexit.register(unplug, chip)
    poll(lambda: os.path.exists(device))
    return chip


def unplug(chip):
    chip.kill()
    chip.wait()


def renew(*flags):
    node.skerry("certificate", "rotate")
    restart(node, "--server", server.url, "--tpm", device, *flags)


def starts_of_pod():
    return node.skerry("logs", "sleeper", "--run-dir", node.dir + "/run", "--instance", node.instance).stdout


chip = plug_in("own")
node.run("agent", "--server", server.url, "--token", server.join_token(), "--tpm", device)
serves(lan, server, node, "a machine with a TPM has joined")
enrolled = claim(server, node)
check(enrolled["skerry.io/node-key-sealed"] == "true" and "key" not in kept(node, "node-key"), "its key is sealed, and the cluster knows")
poll(lambda: server.ask("POST", PODS, {"metadata": {"name": "sleeper"}, "spec": {"nodeName": node.name, "containers": [
    {"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", "echo started $RANDOM$RANDOM; sleep 1000"]}]}})[0] == 201)
first_start = lan.until("it runs a pod", starts_of_pod)

# ---- with a copy of its disk
with open(node.data + "/agent/node-password") as f:
    password = "K10%s::machine.box:%s" % (64 * "0", f.read().strip())
check(server.call("POST", "/v1-skerry/join", {"nodeName": "box", "nodePassword": password.split(":")[-1]}, token=password)[0] == 401, "its password opens nothing")
copy = (node.dir + "/copy.crt", node.dir + "/copy.key")
for file, field in zip(copy, ("clientCertificate", "clientKey")):
    with open(file, "w") as f:
        f.write(kept(node)[field])
request = sh("openssl", "req", "-new", "-key", copy[1], "-subj", "/O=system:nodes/CN=system:node:box").stdout
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
server.call("POST", REQUESTS, {"metadata": {"name": "more"}, "spec": {"request": base64.b64encode(request.encode()).decode(), "usages": ["digital signature", "client auth"],
                                                                     "signerName": "kubernetes.io/kube-apiserver-client-kubelet"}}, cert=copy)
server.kubectl("certificate", "approve", "more", "--server", server.url)
lan.until("its certificate gets no next one, whoever approves", lambda: "a TPM seals" in json.dumps(server.must("GET", REQUESTS + "/more")["status"]))

# ---- the TPM is cleared, and comes back
unplug(chip)
chip = plug_in("cleared")
node.lose_power()
renew("--token", server.join_token())
lan.until("with a TPM that was cleared the pod starts", lambda: starts_of_pod() not in ("", first_start))
lan.until("the node says why it gets no certificates", lambda: said(node, "is missing or was cleared"))
check(claim(server, node) == enrolled, "not even with a token")
unplug(chip)
chip = plug_in("own")
renew()
lan.until("with its own TPM it gets them", lambda: renewals(server, node) == 1)

unplug(chip)
chip = plug_in("cleared")
server.must("DELETE", claim_path(node))
renew("--token", server.join_token())
serves(lan, server, node, "once its name was given back it joins with a token")
check(claim(server, node)["skerry.io/node-key"] != enrolled["skerry.io/node-key"] and os.path.exists(node.data + "/agent/node-key.old"), "and a new key")
renew()
lan.until("which is its key from then on", lambda: renewals(server, node) == 2)
done()
