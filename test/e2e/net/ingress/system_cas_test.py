#!/usr/bin/env python3
"""The proxy verifies pods against the CAs that Skerry's environment names, and a restart of Skerry reloads them."""
import os
import shutil
import ssl

from lib import check, done, temp_dir
from shop import CORE, Shop, ask

TRAEFIK = "traefik.ingress.kubernetes.io/"

bundle = os.environ["SSL_CERT_FILE"] = temp_dir() + "/cas.pem"
open(bundle, "w").close()
s = Shop()
s.certificate("pod")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(s.dir + "/pod.crt", s.dir + "/pod.key")
pod = s.pod("secure", tls=tls)
s.must("POST", "/apis/traefik.io/v1alpha1/namespaces/default/serverstransports", {
    "apiVersion": "traefik.io/v1alpha1", "kind": "ServersTransport", "metadata": {"name": "verified"}, "spec": {"serverName": "pod"}})
s.patch(CORE + "services/secure", {"metadata": {"annotations": {
    TRAEFIK + "service.serversscheme": "https", TRAEFIK + "service.serverstransport": "default-verified@kubernetescrd"}}})
s.ingress("secure", "secure", {TRAEFIK + "router.entrypoints": "web"})
s.serves("secure", status=502)
check(not pod.seen, "a pod with an unknown certificate gets no request")

shutil.copy(s.dir + "/pod.crt", bundle)
s.stop()
s.start()
s.serves("secure")
check(ask("secure").said["pod"] == "secure", "it does once its certificate is in SSL_CERT_FILE and Skerry has restarted")
done()
