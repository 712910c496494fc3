"""A git server for tests: git's own http-backend behind a small HTTP server, on a thread of the caller.

    git = GitServer(folder)                       # listens in the caller's network namespace
    commit = git.commit({"apps/a.yaml": "...", "old.yaml": None})
    git.url()                                     # http://127.0.0.1:PORT/repo.git

Files in git.root are served as they are, for archives and chart repositories. A Source may name a private address only
in kube-system, or in a namespace annotated skerry.io/source-hosts=127.0.0.1.
"""
import hashlib
import http.server
import os
import socketserver
import ssl
import subprocess
import threading

ENV = {"PATH": os.environ["PATH"], "GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_NOSYSTEM": "1",
       "GIT_AUTHOR_NAME": "Test", "GIT_AUTHOR_EMAIL": "test@example.com",
       "GIT_COMMITTER_NAME": "Test", "GIT_COMMITTER_EMAIL": "test@example.com"}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, headers=(), body=b""):
        git = self.server.git
        git.requests.append({"path": self.path, "status": status, "bytes": len(body), "headers": self.headers})
        self.send_response(status)
        for name, value in [*headers, ("Content-Length", len(body))]:
            self.send_header(name, value)
        self.end_headers()
        if git.cut_after is not None and len(body) > git.cut_after:
            body, self.close_connection = body[:git.cut_after], True
        self.wfile.write(body)

    def do_GET(self):
        git = self.server.git
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, query = self.path.partition("?")
        if git.down:
            return self.answer(503)
        if git.authorization and self.headers.get("Authorization") != git.authorization:
            return self.answer(401, [("WWW-Authenticate", git.challenge)])
        if git.redirect:
            return self.answer(302, [("Location", git.redirect + self.path)])
        if ".." not in path and os.path.isfile(git.root + path):
            with open(git.root + path, "rb") as file:
                content = file.read()
            etag = '"%s"' % hashlib.sha1(content).hexdigest()
            return self.answer(304) if self.headers.get("If-None-Match") == etag else self.answer(200, [("ETag", etag)], content)
        env = dict(ENV, GIT_PROJECT_ROOT=git.root, GIT_HTTP_EXPORT_ALL="1", PATH_INFO=path, QUERY_STRING=query,
                   REQUEST_METHOD=self.command, CONTENT_TYPE=self.headers.get("Content-Type", ""),
                   GIT_PROTOCOL="" if git.old_protocol else self.headers.get("Git-Protocol", ""))
        output = subprocess.run(["git", "http-backend"], input=body, env=env, capture_output=True).stdout
        head, _, content = output.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.answer(int(headers.pop("Status", "200")[:3]), headers.items(), content)

    do_POST = do_GET


class Listener(socketserver.ThreadingTCPServer):
    """Unlike http.server's, it does not wait for the DNS to tell its own name."""
    allow_reuse_address = daemon_threads = True


class GitServer:
    def __init__(self, root, address="127.0.0.1", port=0, tls=None):
        """tls: the files of (certificate, key)."""
        self.root = str(root)
        self.down = False  # everything is answered 503
        self.authorization = None  # the header that is asked for
        self.challenge = 'Basic realm="git"'
        self.redirect = None  # another server's base
        self.cut_after = None  # bytes of an answer after which the connection ends
        self.old_protocol = False
        self.requests = []
        os.makedirs(self.root, exist_ok=True)
        self.server = Listener((address, port), Handler)
        self.server.git, self.server.handle_error = self, lambda *_: None
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.base = "%s://%s:%d" % ("https" if tls else "http", address, self.server.server_address[1])
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def url(self, repo="repo"):
        return f"{self.base}/{repo}.git"

    def folder(self, repo="repo"):
        """The working copy, which is also what is served; made at first use, on the branch main."""
        folder = f"{self.root}/{repo}.git"
        if not os.path.isdir(folder):
            subprocess.run(["git", "init", "-q", "--template=", "-b", "main", folder], env=ENV, check=True)
        return folder

    def git(self, *args, repo="repo"):
        return subprocess.run(["git", "-C", self.folder(repo), *args], env=ENV, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()

    def commit(self, files, message="A change", repo="repo", options=()):
        """Writes files (None removes one) and commits them on the current branch. Returns the commit's id."""
        for name, content in files.items():
            path = os.path.join(self.folder(repo), name)
            if content is None:
                os.remove(path)
                continue
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "wb") as file:
                file.write(content.encode() if isinstance(content, str) else content)
        self.git("add", "-A", repo=repo)
        self.git("commit", "-q", "--allow-empty", "-m", message, *options, repo=repo)
        return self.git("rev-parse", "HEAD", repo=repo)

    def stop(self):
        self.down = True  # for connections that are kept
        self.server.shutdown()
        self.server.server_close()
