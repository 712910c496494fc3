#!/usr/bin/env python3
"""A Source follows git's own http-backend through all that happens to repositories and links."""
import glob, os, random, socket
from source_rig import GitServer, Source, basic, git, secret, server, sha256, tree_digest
from lib import check, done, poll, sh


def stored():
    return glob.glob(server.dir + "/data/server/**/" + "[0-9a-f]" * 64, recursive=True)


def stored_as(content):
    return [path for path in stored() if path.endswith(sha256(content))]


def commit(changes, **options):
    files.update(changes)
    return git.commit(changes, **options)


noise = random.Random(1).randbytes(100000).hex()
files = {}
first = commit({"big": noise, "a/b/alike": noise + "!", "a/x.yaml": "x: 1", "empty": ""}, message="First\n\nMore")
first_files = dict(files)
source = Source(git={"url": git.url()}).expect("HEAD is fetched", files=files, revision="main@sha1:" + first, message="First")
for git.old_protocol in (True, False):
    commit({"big": files["big"] + "more"})
    git.requests.clear()
    source.sync().expect(f"a commit arrives (old protocol: {git.old_protocol})", files=files)
    cost = sum(request["bytes"] for request in git.requests)
    check(cost < 2000, f"a small change of 200 kB takes {cost} bytes")

source.sync(interval="1s")
commit({"a/x.yaml": "x: 2"})
server.until("the interval brings a commit", lambda: source.status()["digest"] == tree_digest(files))
server.until("what was replaced leaves the disk", lambda: stored_as("x: 2") and not stored_as("x: 1"))
written = lambda: (server.must("GET", source.path)["metadata"]["resourceVersion"], {path: os.stat(path).st_mtime_ns for path in stored() if "/roots/" in path})
before, kept = written(), set(stored())
git.requests.clear()
poll(lambda: len(git.requests) >= 3)
check(written() == before and set(stored()) <= kept, "asking without news writes nothing")

held = dict(files)
source.sync(suspend=True, interval="1h")
commit({"other": noise[::-1]})
source.sync().expect("suspended, it stays", "Suspended", held)
git.cut_after = 30000
source.sync(suspend=False).expect("half a transfer changes nothing", "Unreachable", held)
server.kill()
server.start()
source.sync().expect("the files outlive a crash without the origin", "Unreachable", held)
git.cut_after = None
server.until("it tries again by itself", lambda: source.status()["digest"] == tree_digest(files))
os.rename(git.folder(), git.root + "/gone")
source.sync().expect("a repository that vanishes leaves its files", "NotFound", files)
os.rename(git.root + "/gone", git.root + "/repo.git")
server.until("events tell of both", lambda: {"NewRevision", "NotFound"} <= {e["reason"] for e in server.must("GET", "/api/v1/events")["items"]})

git.git("reset", "-q", "--hard", first)
files = dict(first_files)
source.sync().expect("a force push goes back", files=files)
rewritten = commit({"a/x.yaml": "x: 3"}, options=["--amend"])
git.git("reflog", "expire", "--expire=now", "--all")
git.git("gc", "-q", "--prune=now")
source.sync().expect("history that was rewritten and pruned", files=files)
open(stored_as(noise)[0], "w").write("rot")
commit({"big": noise + "?"})
source.sync().expect("a damaged base of a delta is done without", files=files)

git.git("tag", "v1.9.0")
git.git("tag", "-a", "-m", "Release", "v1.10.0", rewritten)
git.git("tag", "v2.0.0")
git.git("update-ref", "refs/pull/7/head", rewritten)
for git.old_protocol in (True, False):
    for wanted, name in (({"semver": "1.x"}, "v1.10.0@"), ({"tag": "v1.10.0"}, "v1.10.0@"), ({"ref": "refs/pull/7/head"}, "refs/pull/7/head@"), ({"commit": rewritten}, "")):
        Source(git={"url": git.url(), **wanted}).expect(str(wanted), revision=f"{name}sha1:{rewritten}").delete()
for wanted in ({"branch": "mai"}, {"semver": "3.x"}, {"commit": "1" * 40}):
    Source(git={"url": git.url(), **wanted}).expect(f"there is no {wanted}", "NotFound").delete()

sh("git", "init", "-q", "--object-format=sha256", git.root + "/links.git")
for name, target in (("in", "d"), ("out", "/etc/passwd"), ("up", "../../../../etc/passwd")):
    os.symlink(target, git.folder("links") + "/" + name)
git.commit({"d/f": "f"}, repo="links")
Source(git={"url": git.url("links")}).expect("SHA-256; links stay inside", files={"d/f": "f", "in/f": "f"}).delete()

tls = server.dir + "/git.crt", server.dir + "/git.key"
sh(*"openssl req -x509 -newkey ed25519 -nodes -subj /CN=git -addext subjectAltName=IP:127.0.0.1".split(), "-out", tls[0], "-keyout", tls[1])
secure, other, ca = GitServer(git.root, tls=tls), GitServer(git.root, tls=tls), {"ca.crt": open(tls[0]).read()}
secure.authorization = basic("me:word")
source.sync(git={"url": secure.url()}).expect("an unknown authority", "Unreachable", says="certificate")
source.sync(secretRef=secret(ca)).expect("no password", "AuthenticationFailed")
source.sync(git={"url": secure.url().replace("//", "//me:word@")}).expect("a password in the URL is not shown", url=secure.url())
source.sync(git={"url": secure.url()}, secretRef=secret({**ca, "username": "me", "password": "word\n"})).expect("a password")
source.sync(secretRef=secret({**ca, "bearerToken": "t\r\nX: y"})).expect("a token makes no headers", "InvalidSpec")
secure.authorization, secure.redirect = "Bearer t", other.base
source.sync(secretRef=secret({**ca, "bearerToken": "t"})).expect("a token, and a redirect")
check(other.requests and not any("Authorization" in r["headers"] for r in other.requests), "which the token does not follow")
secure.redirect = git.base
source.sync().expect("no redirect leaves TLS", "Forbidden").delete()

inner, front = GitServer(git.root), GitServer(git.root, "127.0.0.2")
tenant = Source("default", git={"url": inner.url()})
for url in (*(inner.url().replace("127.0.0.1", host) for host in ("localhost", "2130706433", "[::ffff:127.0.0.1]", "0.0.0.0")), "http://169.254.7.7/"):
    tenant.sync(git={"url": url}).expect("a tenant does not reach " + url, "Forbidden")
server.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.2"}}})
tenant.sync(git={"url": front.url()}).expect("but what the namespace is allowed", files=files)
tenant.sync(secretRef=secret({"proxy": inner.base}, "default")).expect("not through a proxy that it is not", "Forbidden")
front.redirect = inner.base
tenant.sync(secretRef=None).expect("nor what that redirects to", "Forbidden")
check(not inner.requests, "nothing has arrived there")
front.redirect = None
git.commit({"zeros": bytes(9 << 20)}, repo="bomb")
tenant.sync(git={"url": front.url("bomb")}).expect("a bomb", "TooLarge", files).delete()
server.until("Sources that are deleted leave nothing", lambda: not stored())

silent = socket.create_server(("127.0.0.2", 0))
stuck = [Source("default", git={"url": "http://127.0.0.2:%d/r" % silent.getsockname()[1]}) for _ in range(10)]
Source(git={"url": git.url()}).expect("a tenant's silent server holds up nobody else").delete()
check(not any(source.status() for source in stuck), "while it still waits")
server.stop()
check(server.process.returncode == 0, "the server stops in the middle of fetches")
done()
