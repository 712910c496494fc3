#!/usr/bin/env python3
"""A Source lists the commits that it has fetched, whatever their encoding."""
import datetime

from lib import check, done
from source_rig import Source, git, server

first = git.commit({"a": "1"}, message="Open at seven\n\nThe body is left out.")
source = Source(git={"url": git.url()}).expect("the first commit is fetched")
committed = datetime.datetime.fromtimestamp(int(git.git("log", "-1", "--format=%ct")), datetime.timezone.utc)
expected = {"revision": "main@sha1:" + first, "message": "Open at seven", "author": "Test", "time": committed.strftime("%Y-%m-%dT%H:%M:%SZ")}
check(source.status()["history"] == [expected], "the history has the subject, the author and the commit's time")

git.git("config", "i18n.commitEncoding", "ISO-8859-1")
second = git.commit({"a": "2"}, message=b"Caf\xe9 \x1b[2Jprices")
history = source.sync().status()["history"]
check([entry["revision"][-40:] for entry in history] == [second, first], "the newest commit comes first")
check(history[0]["message"] == "Café [2Jprices", f"Latin-1 is converted and control characters are dropped: {history[0]}")

server.stop()
server.start()
check(source.sync().status()["history"] == history, "a restart and a fetch without news change nothing")
done()
