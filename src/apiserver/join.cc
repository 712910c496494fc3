#include "apiserver/join.h"

#include "apiserver/authentication.h"
#include "auth/node_authorizer.h"
#include "base/ip_families.h"
#include "base/log.h"
#include "base/strings.h"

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

Result<Json> Join::join(const api::UserInfo& user, const Json& body) {
  const std::string node = json::str(body, "nodeName");
  if (!is_dns_subdomain(node)) return Error(Reason::kBadRequest, "nodeName must be a DNS subdomain");
  const std::string claim = TRY(credentials_.admit(user, node, json::str(body, "nodePassword")));
  auth::KeyPair client = TRY(pki_.issue_node_client(node, claim, clock_));
  auth::KeyPair serving = TRY(pki_.issue_node_serving(node, clock_));
  LOG_INFO("apiserver", user.name << " got certificates for node " << node);
  return Json{{"clientCertificate", client.cert_pem},
              {"clientKey", client.key_pem},
              {"servingCertificate", serving.cert_pem},
              {"servingKey", serving.key_pem},
              {"serverCA", pki_.server_ca().cert_pem()},
              {"clientCA", pki_.kubelet_ca().cert_pem()},
              {"config", config_json()}};
}

}  // namespace skerry::apiserver
