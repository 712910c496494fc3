#!/usr/bin/env python3
"""Neither an upgrade from the last release ($LAST) nor a rollback to it blocks the ingress ports or closes a connection."""
import os
import socket
import time

from e2e.net.ingress.shop import IP, SKERRY, Shop, check, done


def switch_to(executable, host):
    """Only the version that is running can serve the new host."""
    s.stop()
    s.argv[0] = executable
    begun = time.monotonic()
    s.start()
    s.ingress(host, "web")
    s.serves(host)
    print(f"{host}: served {time.monotonic() - begun:.1f} s after the start")


s = Shop()
s.pod("web")
switch_to(os.environ["LAST"], "last")
switch_to(SKERRY, "upgraded")
tunnel = socket.create_connection((IP, 80), timeout=60)
tunnel.sendall(b"GET /socket HTTP/1.1\r\nHost: last\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
check(tunnel.recv(1000).startswith(b"HTTP/1.1 101"), "a WebSocket opens after the upgrade")
switch_to(os.environ["LAST"], "rolled-back")
switch_to(SKERRY, "upgraded-again")
tunnel.sendall(b"x")
check(tunnel.recv(1) == b"x", "it stays open through the rollback and the next upgrade")
done()
