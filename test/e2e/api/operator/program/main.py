"""The operator of Databases. Told to stop, it ends as if it had crashed: the next one has to wait for its Lease."""
import logging, os, signal, socket, threading

import webhooks
from controller import Controller
from election import Election


def run_or_end(loop):
    try:
        loop()
    except Exception:
        logging.exception("giving up")
        os._exit(1)


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
election = Election(socket.gethostname())
controller = Controller(election)
for part in election, controller, *controller.informers:
    threading.Thread(target=run_or_end, args=[part.run]).start()
run_or_end(webhooks.serve)
