// Joining: how a machine becomes a node of a server elsewhere, once, and what it keeps of that.
//
// The server's authority is fetched without trust and then pinned: its SHA-256 must be the one in the token. What the
// server answers (certificates, cluster configuration) is kept below <data-dir>/agent, so that later starts need
// neither token nor server.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/server.h"
#include "app/layout.h"
#include "app/options.h"
#include "auth/certificates.h"
#include "base/clock.h"
#include "base/random.h"

namespace skerry::app {

struct NodeIdentity {
  std::string server_ca_pem;
  std::string kubelet_ca_pem;  // of whoever may speak to the kubelet's endpoint
  auth::KeyPair client;        // system:node:<name>
  auth::KeyPair serving;       // of the kubelet's endpoint
  apiserver::ClusterConfig cluster;
};

inline http::ClientTls client_tls(const NodeIdentity& identity) {
  http::ClientTls tls;
  tls.ca_pem = identity.server_ca_pem;
  tls.cert_pem = identity.client.cert_pem;
  tls.key_pem = identity.client.key_pem;
  return tls;
}

// Of the node beside one of several servers, so that it can turn to the others at a start at which its own cannot
// serve. What the cluster is like is not kept.
Status keep_identity(const std::string& file, const NodeIdentity& identity);
Result<NodeIdentity> kept_identity(const std::string& file);

// To listen on, for the families of the cluster.
inline const char* any_address(const apiserver::ClusterConfig& cluster) {
  return cluster.cluster_cidrs.size() == 1 && cluster.cluster_cidrs[0].address.is_v4() ? "0.0.0.0" : "::";
}

// From disk if it is all there, is for this name, and has at least auth::kRenewBefore left; else from the server, with
// the node's own certificate; where that has expired, with the password this machine keeps; where it never joined, with
// the token. A token of another authority than this machine has joined is one to go there: a server that was begun anew
// (its pods stay until agent/mirror_guard.h is told otherwise). Once there is something on disk, a server that cannot
// be reached is no error: pods run without it. Errors say what is wrong with token, authority, name or clock.
// `refused`: the server does not take the certificate that is there, however long it is good; as if it had expired.
Result<NodeIdentity> join_cluster(const std::string& server_url, const std::string& token, const std::string& node_name,
                                  const Layout& layout, const Clock& clock, Random& random, bool refused = false);

// What to say where this machine's clock is more than an hour off the server's, whose answer had this Date header; else
// empty. Certificates that are "not yet valid" are no help to anybody.
std::string clock_complaint(WallTime here, std::string_view server_date);

}  // namespace skerry::app
