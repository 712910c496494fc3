#!/usr/bin/env python3
"""Three hubs on etcd lose their leader. Sites find the next one through a load balancer, and by a name with several addresses."""
import importlib

from hubs import Hubs, LoadBalancer, check_failover
from lib import Lan, done, own_mounts, sh, temp_dir

own_mounts()
lan = Lan()
etcd = importlib.import_module("e2e.control.servers.etcds").Etcd()  # It needs the module that Lan has loaded.
hubs = Hubs(lan, 3, datastore=["--datastore-endpoint", etcd.url], flags=["--hub-advertise-url", "none"])
leader_first = sorted(hubs.alive, key=lambda hub: hub is not hubs.leader())

hosts = f"{temp_dir()}/hosts"
with open(hosts, "w") as file:
    file.write("127.0.0.1 localhost\n" + "".join(f"{hub.host} hub.example.test\n" for hub in leader_first))
sh("mount", "--bind", hosts, "/etc/hosts")

pilot = hubs.start_site("pilot", LoadBalancer(leader_first[:1] * 2 + leader_first[1:]).url, token=hubs.do("token", "create", "pilot", "--label=ring=pilot"))
shop = hubs.start_site("shop", "https://hub.example.test:7443")
check_failover(hubs, pilot, [shop])
done()
