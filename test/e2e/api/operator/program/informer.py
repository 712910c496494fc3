"""Informer: the objects of a kind as the server has them, by one list and then watches that go on where the last ended."""
import logging, time

import api

# Others take minutes. So short a watch is resumed many times in a test.
WATCH_SECONDS = 2


def key_of(value):
    return value["metadata"]["namespace"], value["metadata"]["name"]


class Informer:
    def __init__(self, kind, changed, selector=""):
        self.kind, self.changed, self.query = kind, changed, "labelSelector=" + selector
        self.objects = {}  # others may look up single keys
        self.version = None

    def run(self):
        while True:
            try:
                if self.version is None:
                    self.list()
                self.watch()
            except api.PASSING as error:
                logging.info("%s: %r", self.kind.name, error)
                if isinstance(error, api.Refused) and error.code == 410:
                    self.version = None
                time.sleep(0.3)

    def list(self):
        found = self.kind.list(self.query)
        before, self.objects = self.objects, {key_of(value): value for value in found["items"]}
        self.version = found["metadata"]["resourceVersion"]
        logging.info("%s: listed", self.kind.name)
        for value in {**before, **self.objects}.values():
            self.changed(value)

    def watch(self):
        for what, value in self.kind.watch("%s&allowWatchBookmarks=true&timeoutSeconds=%d&resourceVersion=%s" % (self.query, WATCH_SECONDS, self.version)):
            self.version = value["metadata"]["resourceVersion"]
            if what == "BOOKMARK":
                logging.info("%s: bookmark", self.kind.name)
                continue
            assert (key_of(value) in self.objects) == (what != "ADDED"), "an event was lost or repeated: %s %s" % (what, value)
            if what == "DELETED":
                del self.objects[key_of(value)]
            else:
                self.objects[key_of(value)] = value
            self.changed(value)
