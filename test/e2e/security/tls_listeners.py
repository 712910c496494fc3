"""A server with each kind of TLS listener that accepts clients without a certificate."""
from lib import IP, Server, sh

PORTS = {"the API": 6443, "the kubelet API": 10250, "the ingress": 443}


def start_listeners() -> Server:
    server = Server(node=True)
    key, certificate = server.dir + "/till.key", server.dir + "/till.crt"
    sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=till.test", "-addext", "subjectAltName=DNS:till.test",
       "-keyout", key, "-out", certificate)
    server.kubectl("create", "secret", "tls", "till", "--cert", certificate, "--key", key)
    server.kubectl("create", "ingress", "till", "--rule=till.test/*=web:80,tls=till")
    request = ("curl", "--noproxy", "*", "--cacert", certificate, "--resolve", f"till.test:443:{IP}", "https://till.test")
    server.until("the ingress serves its certificate", lambda: sh(*request, check=False).returncode == 0)
    return server
