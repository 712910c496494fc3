#include "control/apiserver/join.h"

#include "control/apiserver/authentication.h"
#include "kube/auth/key_proof.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {

Json Join::config_json() const {
  return {{"clusterCIDR", skerry::join(texts_of(config_.cluster_cidrs), ",")},
          {"serviceCIDR", skerry::join(texts_of(config_.service_cidrs), ",")},
          {"clusterDNS", skerry::join(texts_of(config_.cluster_dns), ",")},
          {"clusterDomain", config_.cluster_domain},
          {"version", version_}};
}

Result<Json> Join::config(const api::UserInfo& user) const {
  if (!auth::in_group(user, kJoinGroup) && auth::node_of(user).empty() && !auth::in_group(user, "system:masters"))
    return unauthorized();
  return config_json();
}

Json Join::challenge() const {
  Json answer;
  answer["challenge"] = credentials_.challenge();
  answer["terms"] = pki_.node_terms();
  return answer;
}

Result<Json> Join::join(const api::UserInfo& user, const Json& body) {
  const std::string node = json::str(body, "nodeName");
  if (!is_dns_subdomain(node)) return Error(Reason::kBadRequest, "nodeName must be a DNS subdomain");
  const auto node_key = base64_decode(json::str(body, "nodeKey")), tls_key = base64_decode(json::str(body, "tlsKey"));
  if (!node_key || !tls_key || (!node_key->empty() && node_key->size() != auth::kNodeKeyBytes))
    return Error(Reason::kBadRequest, "nodeKey and tlsKey must be public keys, in base64");
  const std::string claim = TRY(credentials_.admit(user, node, json::str(body, "nodePassword"),
                                                   {*node_key, json::boolean(body, "nodeKeySealed"), *tls_key}));
  Json answer;
  auth::KeyPair client, serving;
  if (tls_key->empty()) {  // an agent of an older version
    client = TRY(pki_.issue_node_client(node, claim, clock_));
    serving = TRY(pki_.issue_node_serving(node, clock_));
    answer["clientKey"] = client.key_pem;
    answer["servingKey"] = serving.key_pem;
  } else {
    const auto made = TRY(pki_.certify_node(node, claim, *tls_key, clock_));
    client.cert_pem = made.client;
    serving.cert_pem = made.serving;
    answer["lifetimeSeconds"] = pki_.node_lifetime().count();
    answer["terms"] = pki_.node_terms();
  }
  answer["clientCertificate"] = client.cert_pem;
  answer["servingCertificate"] = serving.cert_pem;
  answer["serverCA"] = pki_.trusted(pki_.server_ca());
  answer["clientCA"] = pki_.trusted(pki_.kubelet_ca());
  answer["clusterIDs"] = pki_.ca_hashes();
  answer["config"] = config_json();
  LOG_INFO("apiserver", user.name << " got certificates for node " << node);
  return answer;
}

}  // namespace skerry::apiserver
