#!/usr/bin/env python3
"""A single server's replicated volumes return from its node backup after a snapshot restore (docs/edge/node-replacement.md)."""
import glob
import shutil

from lib import Lan, check, done, own_mounts
from lib.replacing import CLAIM, run_in, wait_for_copy, wipe, write_replicated_volume

own_mounts()
lan = Lan()
server = lan.machine("server")
storage = server.dir + "/storage"
flags = ["--default-local-storage-path", storage, "--node-label", "role=db"]
server.run("server", *flags, node=True)
peer = lan.agent(server, name="peer")
lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(peer))
code = server.skerry("replace", "enable", "server", "peer", "--every", "500ms").stdout.strip()
rows = write_replicated_volume(server, server)
server.skerry("snapshot", "save", "last")
snapshot, token = shutil.copy(glob.glob(server.data + "/server/snapshots/last*")[0], server.dir), server.join_token()


def restore_on_blank_disk():
    wipe(server)
    shutil.rmtree(storage, ignore_errors=True)
    check(server.skerry("snapshot", "restore", snapshot, "--token", token).returncode == 0, "the snapshot is restored on a blank disk")


restore_on_blank_disk()
server.run("server", *flags, node=True)
lan.until("without --replace, the server does not overwrite the backup", lambda: "has not restored" in server.skerry("replace", "status").stdout)
lan.until("and the claim says that it has no current copy", lambda: "CopyFailed" in str(server.must("GET", CLAIM)["status"]))
check("only copy" in server.skerry("replace", "disable", "peer").stderr, "its peer is not disabled without a confirmation")

restore_on_blank_disk()
server.run("server", *flags, "--replace", "server", "--replace-code", code, node=True)
lan.until("with the recovery code, the pod has its data again", lambda: run_in(server, "db", "cat /data/rows") == rows)
wait_for_copy(server)

restore_on_blank_disk()
server.run("server", *flags, node=True)
said = lan.until("a blank host names a way to discard its backup", lambda: "has not restored" in (text := server.skerry("replace", "status").stdout) and text)
remedy = said.split("discard them with `skerry ")[1].split("`")[0].split()
ran = server.skerry(*remedy)
check(ran.returncode == 0, "which runs " + ran.stdout + ran.stderr)
lan.until("the host no longer waits for a restore", lambda: "has not restored" not in server.skerry("replace", "status").stdout)
done()
