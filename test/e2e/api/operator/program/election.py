"""Election: of several operators the one acts that holds the Lease. Nobody compares another's clock with his own."""
import logging, time

import api, protobuf

LEASES = api.Kind("coordination.k8s.io/v1", "Lease", protobuf.LEASE)
LEASE_SECONDS, RETRY_SECONDS = 3, 0.4


class Election:
    def __init__(self, identity):
        self.identity = identity
        self.leads_until = 0
        self.seen, self.seen_at = None, 0

    def leads(self):
        return time.monotonic() < self.leads_until

    def run(self):
        while True:
            try:
                self.take_or_renew()
            except api.PASSING as error:
                logging.info("Lease: %r", error)
            time.sleep(RETRY_SECONDS)

    def take_or_renew(self):
        lease = LEASES.get(api.OWN_NAMESPACE, api.NAME) or LEASES.create({"metadata": {"namespace": api.OWN_NAMESPACE, "name": api.NAME}})
        spec, begun = lease["spec"], time.monotonic()
        if spec != self.seen:
            self.seen, self.seen_at = dict(spec), begun
        seconds, micros = divmod(time.time_ns() // 1000, 1000000)
        now = {"seconds": seconds, "nanos": micros * 1000}
        if spec.get("holderIdentity") != self.identity:
            if begun < self.seen_at + spec.get("leaseDurationSeconds", 0):
                return
            spec.update(holderIdentity=self.identity, acquireTime=now, leaseTransitions=spec.get("leaseTransitions", -1) + 1)
        spec.update(renewTime=now, leaseDurationSeconds=LEASE_SECONDS)
        LEASES.update(lease)  # a conflict if another was faster
        self.leads_until = begun + LEASE_SECONDS - RETRY_SECONDS
