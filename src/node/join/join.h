// Joining: how a machine becomes a node of a server elsewhere, once, and what it keeps of that.
//
// The server's authority is fetched without trust and then pinned: its SHA-256 must be the one in the token. With a
// plain token it is trusted at the first contact, and no other is accepted afterwards. What the
// server answers (certificates, cluster configuration) is kept below <data-dir>/agent, so that later starts need
// neither token nor server. Keys are made here and stay here: one by which the machine is enrolled
// (node/join/node_key.h), and one for TLS with each new pair of certificates.
#pragma once

#include <string>
#include <vector>

#include "kube/api/cluster_config.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/http/client.h"

namespace skerry::app {

struct NodeIdentity {
  std::string server_ca_pem;
  std::string kubelet_ca_pem;  // of whoever may speak to the kubelet's endpoint
  auth::KeyPair client;        // system:node:<name>
  auth::KeyPair serving;       // of the kubelet's endpoint
  api::ClusterConfig cluster;
  std::vector<std::string> cluster_ids;  // auth::Pki::ca_hashes
  std::string terms;                     // as in node/join/renewal.h
  seconds lifetime{0};
  std::string server_name{};  // as in http::ClientTls; see server_name_for()
};

inline http::ClientTls client_tls(const NodeIdentity& identity) {
  http::ClientTls tls;
  tls.ca_pem = identity.server_ca_pem;
  tls.cert_pem = identity.client.cert_pem;
  tls.key_pem = identity.client.key_pem;
  tls.server_name = identity.server_name;
  return tls;
}

// Of the node beside one of several servers, so that it can turn to the others at a start at which its own cannot
// serve. What the cluster is like is not kept.
Status keep_identity(const std::string& file, const NodeIdentity& identity);
Result<NodeIdentity> kept_identity(const std::string& file);

// To listen on, for the families of the cluster.
inline const char* any_address(const api::ClusterConfig& cluster) {
  return cluster.cluster_cidrs.size() == 1 && cluster.cluster_cidrs[0].address.is_v4() ? "0.0.0.0" : "::";
}

struct JoinOptions {
  bool anew = false;          // asks the server, whatever is on the disk
  std::string tpm{};          // the device that seals the node's key, if it is there
  std::string server_name{};  // as in http::ClientTls, for a node that has joined
};

// From disk if it is all there and is for this name, however old: pods run without the server. Else from the server,
// with the token. A token of another authority than this machine has joined is one to go there: a server that was begun
// anew (its pods stay until node/sync/mirror_guard.h is told otherwise). `anew`: by the key with which this machine is
// enrolled; by its password where none is; last with the token. Errors say what is wrong with token, authority, key or
// name. No date is looked at.
Result<NodeIdentity> join_cluster(const std::string& server_url, const std::string& token, const std::string& node_name,
                                  const Layout& layout, const Clock& clock, Random& random,
                                  const JoinOptions& options = {});

// The server's authority, if it is the one that the token names.
Result<std::string> authority_of_token(const std::string& url, const auth::JoinToken& token);

// What a server tells anybody. Of an older version: only the time.
struct Greeting {
  WallTime now;
  std::string challenge, terms;
};
Result<Greeting> greet_server(http::Client& client, const std::string& url);

// What to say where this machine's clock is more than an hour off the server's; else empty.
std::string clock_complaint(WallTime here, WallTime there);

}  // namespace skerry::app
