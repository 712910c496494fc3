#!/usr/bin/env python3
"""Sources against OpenSSH's server, and what ssh-keygen and GnuPG have signed."""
import atexit, glob, os, random, subprocess, tempfile
import git_server
from source_rig import TOOLS, Source, git, secret, server
from lib import check, done, poll, sh

KINDS = ("ed25519", "ecdsa", "rsa")
os.chdir(server.dir)
for kind in KINDS:
    sh("ssh-keygen", "-q", "-t", kind, "-N", "", "-f", kind, *(["-b", "2048"] if kind == "rsa" else []))
sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "stranger")
public = {name: open(name + ".pub").read() for name in (*KINDS, "stranger")}

# Port 22 speaks version 2 of git's protocol, port 2222 the old one. The machine's users are not asked.
open("authorized", "w").write("".join(public[kind] for kind in KINDS))
open("passwd", "w").write("root:*:0:0::/:/bin/sh\ngit:*:0:0::/:/bin/sh\nsshd:*:99:99::/:/bin/false\n")
open("sshd_config", "w").write("".join(f"HostKey {server.dir}/{kind}\n" for kind in KINDS) + f"""Port 22\nPort 2222\nListenAddress 127.0.0.1
AuthorizedKeysFile {server.dir}/authorized\nStrictModes no\nMatch LocalPort 22\n  AcceptEnv GIT_PROTOCOL\n""")
sshd = subprocess.Popen(["unshare", "-m", "sh", "-ec", f"mount --bind passwd /etc/passwd; mount -t tmpfs run /run; mkdir -m 755 /run/sshd; exec {TOOLS}/sshd/usr/sbin/sshd -De -f {server.dir}/sshd_config"],
                        env=dict(os.environ, LD_LIBRARY_PATH=":".join(glob.glob(TOOLS + "/sshd/usr/lib/*-linux-*"))), stderr=open("sshd.log", "w"))
atexit.register(sshd.terminate)
assert poll(lambda: open("sshd.log").read().count("listening") == 2 or sshd.poll()) is True, open("sshd.log").read()


def login(identity, host_key, host="127.0.0.1", **where):
    return secret({"identity": open(identity).read(), "known_hosts": f"{host} {public[host_key]}"}, **where)


files = {"a": random.Random(1).randbytes(5 << 20)}
git.commit(files)
url = "git@127.0.0.1:" + git.folder()
source = Source(git={"url": url}, secretRef=login("ed25519", "ed25519")).expect("SSH, more than a window full", files=files)
for kind in KINDS[1:]:
    source.sync(secretRef=login(kind, kind)).expect(f"keys of the kind {kind}")
source.sync(secretRef=login("ed25519", "stranger")).expect("another host's key", "AuthenticationFailed", says="not the one in known_hosts")
source.sync(secretRef=login("ed25519", "ed25519", "other")).expect("no key of the host", "AuthenticationFailed", says="has no key")
source.sync(secretRef=login("stranger", "ed25519")).expect("an identity that is not let in", "AuthenticationFailed")
source.sync(secretRef=login("passwd", "ed25519")).expect("an identity that is no key", "AuthenticationFailed")
source.sync(secretRef=login("ed25519", "ed25519"), git={"url": url + "x"}).expect("no repository", "Unreachable", says="does not appear to be a git")
git.commit({"a": "small"})
hashed = next(word for word in sh("ssh-keyscan", "-H", "-t", "ed25519", "-p", "2222", "127.0.0.1").stdout.split() if word.startswith("|1|"))
source.sync(secretRef=login("ed25519", "ed25519", hashed), git={"url": "ssh://git@127.0.0.1:2222" + git.folder()}).expect("the old protocol, a hashed name", files={"a": "small"})
Source("default", git={"url": url}, secretRef=login("ed25519", "ed25519", ns="default")).expect("not for a tenant", "Forbidden").delete()


def trust(keys):
    return source.sync(git={"verify": {"secretRef": secret({"keys": keys})}})


def sign(key):
    git.git("config", "user.signingkey", key)
    git.commit({"a": key}, options=["-S"])


def check_forgery():
    held = source.status()["revision"]
    open("forged", "w").write(git.git("cat-file", "commit", "HEAD").replace("A change", "A chanje") + "\n")
    git.git("update-ref", "HEAD", git.git("hash-object", "-w", "-t", "commit", server.dir + "/forged"))
    source.sync().expect("  and not once it is changed", "VerificationFailed", says="wrong", revision=held)


def check_suspended(what):
    source.sync(suspend=True).expect("a suspended Source", "Suspended")
    trust(public["stranger"]).expect(f"  refuses the {what} of a removed key", "VerificationFailed", says="the " + what)
    trust("".join(public.values())).expect("  and accepts added keys", "Suspended")
    source.sync(suspend=False)


source.sync(secretRef=None, git={"url": git.url()})
trust(public["ed25519"] + "me@example.com " + public["rsa"] + 'me namespaces="git" ' + public["ecdsa"] + "# " + public["stranger"])
source.expect("a commit without a signature", "VerificationFailed", says="is not signed")
git.git("config", "gpg.format", "ssh")
sign(server.dir + "/stranger")
source.sync().expect("a stranger's", "VerificationFailed", {"a": "small"}, "not among the trusted keys")
git.requests.clear()
poll(lambda: len(git.requests) >= 3)
check("info/refs" in git.requests[2]["path"] or "info/refs" in git.requests[1]["path"], "is not downloaded again and again")
for kind in KINDS:
    sign(f"{server.dir}/{kind}")
    source.sync().expect(f"signed by SSH's {kind}", signer=sh("ssh-keygen", "-lf", kind).stdout.split()[1])
    check_forgery()
check_suspended("commit")
git.git("tag", "-s", "-m", "Release", "v1.0.0")
source.sync(git={"semver": "*", "verify": {"mode": "Tag"}}).expect("a signed tag")
check_suspended("tag")
source.sync(git={"verify": {"mode": "TagAndCommit"}}).expect("whose commit is not", "VerificationFailed")
git.git("update-ref", "refs/tags/v2.0.0", "v1.0.0")
source.sync(git={"verify": {"mode": "Tag"}}).expect("the same under a higher name", "VerificationFailed", says="another name")
git.git("tag", "v3.0.0")
source.sync().expect("a plain tag", "VerificationFailed")
source.sync(git={"semver": None, "verify": {"mode": "Commit"}})

home = tempfile.TemporaryDirectory(dir="/tmp")  # short enough for the agent's socket
git_server.ENV["GNUPGHOME"] = os.environ["GNUPGHOME"] = home.name
atexit.register(sh, "gpgconf", "--kill", "gpg-agent")
open(home.name + "/gpg-agent.conf", "w").write("s2k-count 65536\n")
git.git("config", "gpg.format", "openpgp")


def gpg(*args, day=1, **options):
    return sh("gpg", "--batch", "--passphrase", "", "--faked-system-time", f"202001{day:02}T000000!", *args, **options).stdout


for kind in ("rsa2048", "nistp384", "ed25519"):
    others = gpg("--export", "--armor")
    key = gpg("--status-fd", "1", "--quick-generate-key", kind, kind, "sign", "never").split("KEY_CREATED")[1].split()[1]
    sign(key)
    trust(others).expect(f"OpenPGP's {kind} is a stranger", "VerificationFailed", says="not among the trusted keys")
    trust(others + gpg("--export", "--armor", key)).expect("  then trusted", signer=key)
    check_forgery()
gpg("--quick-add-key", key, "ed25519", "sign", "never", day=2)
sign(key)
trust(gpg("--export", "--armor")).expect("a subkey", signer=key)
git.git("tag", "-s", "-m", "Release", "v4.0.0")
source.sync(git={"tag": "v4.0.0", "verify": {"mode": "TagAndCommit"}}).expect("its tag", signer=key)
gpg("--quick-set-expire", key, "1d", day=3)
trust(gpg("--export", "--armor")).expect("of a key that had expired", "VerificationFailed", says="had expired")
gpg("--import", day=3, input=open(f"{home.name}/openpgp-revocs.d/{key}.rev").read().replace(":-----", "-----"))
trust(gpg("--export", "--armor")).expect("or is revoked", "VerificationFailed", says="is revoked")
done()
