// Join: what a machine needs to become a node, for its join token.
//
//   GET  /cacerts               anonymous: the server authority, PEM; its SHA-256 is in the join token.
//                               With ?sha256=: an earlier authority that has that one
//   GET  /v1-skerry/challenge   anonymous: {"challenge" (kube/auth/key_proof.h), "terms" (Pki::node_terms)}
//   GET  /ping                  anonymous: "pong"
//   GET  /v1-skerry/config      a join token or a node's certificate: {"clusterCIDR", "serviceCIDR", "clusterDNS",
//                               "clusterDomain", "version"}
//   POST /v1-skerry/join        a join token ("Authorization: Bearer K10...::node:secret", or Basic node:secret)
//     {"nodeName": "n1", "nodePassword": "<secret the machine keeps>"} is answered with "clientCertificate",
//     "clientKey", "servingCertificate", "servingKey", "serverCA", "clientCA" (the authority of whoever may speak to
//     this node's kubelet), all PEM, and "config", as above; "clusterIDs" (Pki::ca_hashes).
//     With "tlsKey" (a public key: DER, base64) the certificates are for that and short-lived, and no keys come back,
//     but "lifetimeSeconds" and "terms". With "nodeKey" (base64) and "nodeKeySealed" the machine is enrolled by that
//     key.
//
// A name whose password is another's, or that of the server's own node, is refused (403; node_names.h). A node may ask
// again for its own name, to renew its certificates, with its key or its password
// (join_credentials.h).
#pragma once

#include <string>

#include "control/apiserver/join_credentials.h"
#include "control/apiserver/server.h"
#include "kube/api/request.h"
#include "kube/auth/pki.h"

namespace skerry::apiserver {

class Join {
 public:
  Join(JoinCredentials& credentials, const auth::Pki& pki, api::ClusterConfig config, std::string version,
       const Clock& clock)
      : credentials_(credentials), pki_(pki), config_(std::move(config)), version_(std::move(version)), clock_(clock) {}

  Json challenge() const;
  Result<Json> config(const api::UserInfo& user) const;
  Result<Json> join(const api::UserInfo& user, const Json& body);

 private:
  Json config_json() const;

  JoinCredentials& credentials_;
  const auth::Pki& pki_;
  const api::ClusterConfig config_;
  const std::string version_;
  const Clock& clock_;
};

}  // namespace skerry::apiserver
