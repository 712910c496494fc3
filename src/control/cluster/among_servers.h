// What a server does differently where it shares its store with others: what it refuses, what it tells of them, and
// what it sees to when it takes the lead from one.
#pragma once

#include <string>
#include <vector>

#include "control/cluster/cluster_options.h"
#include "control/cluster/datastore.h"
#include "control/cluster/roll_call.h"
#include "kube/auth/certificates.h"
#include "kube/client/client.h"
#include "kube/layout/layout.h"
#include "lib/base/random.h"
#include "store/store/store.h"

namespace skerry::app {

// BadRequest for settings that take this server for the only one.
Status check_among_servers(const ClusterOptions& options, StoreKind kind);

// The administrator's. Its context "default" leads to `own_url`, and names the others for Skerry's kubectl, which tries
// them by itself; for any other client there is a context for each server.
std::string kubeconfig_of_servers(const std::string& own_url, const std::vector<KnownServer>& servers,
                                  const std::string& ca_pem, const auth::KeyPair& client);

// Before the cluster's work begins here. Add-ons go on from trees on this server's disk; if another server has led
// since, those may be older than what is applied, and would undo it: they are let go, and fetched again. A site's key
// travels by a Secret, as its hub knows the site by it. `self`: what names this server.
Status take_over(const std::string& self, store::Store& store, client::Client& client, const ClusterOptions& options,
                 const Layout& layout, Random& random);

// For a server that does not lead: the URL of the one that called take_over() last. ServiceUnavailable if that is
// `self`, or nobody. `servers` has the current address of a leader that has moved.
Result<std::string> url_of_leader(const std::string& self, store::Store& store,
                                  const std::vector<KnownServer>& servers);

}  // namespace skerry::app
