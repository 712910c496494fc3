"""An OpenID Connect provider that takes everybody for jane, but insists on PKCE."""
import hashlib, http.server, urllib.parse
from browser import *


def url64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *args):
        pass

    def answer(self, body, code=200, **headers):
        text = json.dumps(body).encode()
        self.send_response(code)
        for header in {"Content-Length": len(text), "Access-Control-Allow-Origin": "*", **headers}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        provider, (path, _, query) = self.server, self.path.partition("?")
        if path == "/authorize":
            provider.asked = dict(urllib.parse.parse_qsl(query))
            self.answer({}, 302, Location="{redirect_uri}?code=once&state={state}".format(**provider.asked))
        elif path == "/keys":
            modulus = sh("openssl", "rsa", "-in", provider.key, "-noout", "-modulus").stdout.split("=")[1]
            self.answer({"keys": [{"kty": "RSA", "kid": "one", "e": "AQAB", "n": url64(bytes.fromhex(modulus))}]})
        else:
            self.answer({"issuer": provider.url, "jwks_uri": provider.url + "/keys", "authorization_endpoint": provider.url + "/authorize",
                         "token_endpoint": provider.url + "/token"})

    def do_POST(self):
        """The first token has ended already, so that it has to be renewed."""
        provider, form = self.server, dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if form.get("refresh_token") == "again":
            self.answer({"id_token": provider.token(3600)})
        elif form["code"] == "once" and url64(hashlib.sha256(form["code_verifier"].encode()).digest()) == provider.asked["code_challenge"]:
            self.answer({"id_token": provider.token(-3600, nonce=provider.asked["nonce"]), "refresh_token": "again"})
        else:
            self.answer({"error": "invalid_grant"}, 400)


class Provider(http.server.ThreadingHTTPServer):
    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url, self.key, certificate = "https://127.0.0.1:%d" % self.server_port, folder + "/provider.key", folder + "/provider.crt"
        sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", self.key, "-out", certificate, "-subj", "/CN=provider",
           "-addext", "subjectAltName=IP:127.0.0.1")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, self.key)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.flags = ["--oidc-issuer-url=" + self.url, "--oidc-client-id=skerry", "--oidc-ca-file=" + certificate, "--oidc-username-prefix=id:"]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *args):
        """Chromium hangs up at the first sight of the certificate."""

    def token(self, seconds, **claims):
        claims.update(iss=self.url, aud="skerry", sub="jane", exp=int(time.time()) + seconds)
        text = url64(b'{"alg":"RS256","kid":"one"}') + "." + url64(json.dumps(claims).encode())
        return text + "." + url64(subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode()))
