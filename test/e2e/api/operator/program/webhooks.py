"""The webhooks of Databases. Every operator serves them, whether it leads or not."""
import http.server, json, ssl


def convert(request):
    """v1alpha1 counts all members (size), v1 those beside the primary (followers)."""
    wanted = request["desiredAPIVersion"]
    old, new, more = ("size", "followers", -1) if wanted.endswith("/v1") else ("followers", "size", 1)
    for database in request["objects"]:
        database["apiVersion"] = wanted
        if old in database.get("spec", {}):
            database["spec"][new] = database["spec"].pop(old) + more
    return {"result": {"status": "Success"}, "convertedObjects": request["objects"]}


def validate(request):
    """It knows v1 only: the server converts what is written in another version."""
    primary = request["oldObject"].get("status", {}).get("primary")
    if primary and int(primary.rsplit("-", 1)[1]) > request["object"]["spec"]["followers"]:
        return {"allowed": False, "status": {"code": 403, "message": "this would remove the primary " + primary}}
    return {"allowed": True}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.answer("ready")

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        decide = {"/convert": convert, "/validate": validate}[self.path.split("?")[0]]
        self.answer({**review, "response": {"uid": request["uid"], **decide(request)}})

    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response_only(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def serve():
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("/tls/tls.crt", "/tls/tls.key")
    server = http.server.ThreadingHTTPServer(("", 9443), Handler)
    server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()
