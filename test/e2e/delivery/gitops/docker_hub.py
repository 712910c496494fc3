"""A registry that behaves as Docker Hub documents: bearer tokens, blobs on a CDN, and a quota that counts GET but not HEAD."""

import base64
import hashlib
import http.server
import json
import socket
import socketserver
import ssl
import tarfile
import threading
from typing import NamedTuple

NAMES = ["registry-1.docker.io", "auth.docker.io", "cdn.example", "charts.example"]
MANIFEST = "application/vnd.oci.image.manifest.v1+json"


class Request(NamedTuple):
    method: str
    host: str
    path: str
    peer: str


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "DockerHub"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"", **headers: str) -> None:
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self) -> None:
        hub, host, path = self.server, self.headers["Host"], self.path.split("?")[0]
        authorization = self.headers.get("Authorization", "")
        hub.requests.append(Request(self.command, host, path, self.client_address[0]))
        if host in ("cdn.example", "charts.example"):
            return self.answer(400) if authorization else self.answer(200, hub.files[path[1:]])
        if host != "auth.docker.io":
            return self.serve_api(path, authorization)
        if authorization and base64.b64decode(authorization[6:]).decode() != hub.login:
            return self.answer(401)
        self.answer(200, json.dumps({"token": "user" if authorization else "anonymous"}).encode())

    do_HEAD = do_GET

    def serve_api(self, path: str, authorization: str) -> None:
        hub = self.server
        repository, kind, selector = path.removeprefix("/v2/").rsplit("/", 2)
        if hub.outage:
            return self.answer(hub.outage)
        if not authorization or (repository.startswith("private/") and authorization != "Bearer user"):
            return self.answer(401, WWW_Authenticate='Bearer realm="https://auth.docker.io/token",service="registry.docker.io"')
        if kind == "blobs":
            return self.answer(307, Location="https://cdn.example/" + selector)
        if kind == "tags":
            return self.answer(200, json.dumps({"tags": [tag for name, tag in hub.tags if name == repository]}).encode())
        digest = hub.tags.get((repository, selector), selector)
        if digest not in hub.files:
            return self.answer(404)
        hub.pulls += self.command == "GET"
        self.answer(200, hub.files[digest], Content_Type=MANIFEST, **({"Docker_Content_Digest": digest} if hub.tells_digest else {}))


class DockerHub(socketserver.ThreadingTCPServer):
    """Repositories below private/ need `login`. `outage` is a status with which the API answers everything."""

    daemon_threads = True

    def __init__(self, address: str, certificate: str, key: str) -> None:
        super().__init__((address, 443), Handler)
        self.files: dict[str, bytes] = {}
        self.tags: dict[tuple[str, str], str] = {}
        self.requests: list[Request] = []
        self.login, self.outage, self.pulls, self.tells_digest = "me:word", 0, 0, True
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket: socket.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        pass  # clients close their idle connections

    def add(self, content: bytes, media_type: str = "") -> dict[str, object]:
        digest = "sha256:" + hashlib.sha256(content).hexdigest()
        self.files[digest] = content
        return {"mediaType": media_type, "digest": digest, "size": len(content)}

    def push_chart(self, repository: str, tag: str, archive: bytes) -> None:
        layer = self.add(archive, "application/vnd.cncf.helm.chart.content.v1.tar+gzip")
        manifest = {"schemaVersion": 2, "config": self.add(b"{}"), "layers": [layer]}
        self.tags[repository, tag] = str(self.add(json.dumps(manifest).encode())["digest"])

    def push_image(self, repository: str, oci_archive: str) -> None:
        with tarfile.open(oci_archive) as archive:
            files = {member.name: file.read() for member in archive if (file := archive.extractfile(member))}
        for content in files.values():
            self.add(content)
        self.tags[repository, "latest"] = json.loads(files["index.json"])["manifests"][0]["digest"]
