#include "node/join/join.h"

#include <algorithm>
#include <ctime>

#include "kube/api/node.h"
#include "kube/api/request.h"
#include "kube/auth/bundle.h"
#include "kube/auth/key_proof.h"
#include "kube/client/server_name.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/http/certificate_dates.h"
#include "lib/json/json.h"
#include "node/join/node_key.h"

namespace skerry::app {
namespace {

// In identity.json: NodeIdentity::server_name.
constexpr const char* kServerName = "serverName";

Result<NodeIdentity> parse_identity(const Json& answer) {
  NodeIdentity out;
  out.server_ca_pem = json::str(answer, "serverCA");
  out.kubelet_ca_pem = json::str(answer, "clientCA");
  out.client = {json::str(answer, "clientCertificate"), json::str(answer, "clientKey")};
  out.serving = {json::str(answer, "servingCertificate"), json::str(answer, "servingKey")};
  const Json& c = json::find(answer, "config");
  if (c.contains("clusterCIDR")) {
    out.cluster.cluster_cidrs = TRY(parse_per_family<IpRange>(json::str(c, "clusterCIDR")));
    out.cluster.service_cidrs = TRY(parse_per_family<IpRange>(json::str(c, "serviceCIDR")));
    out.cluster.cluster_dns = TRY(parse_per_family<IpAddress>(json::str(c, "clusterDNS")));
  }
  out.cluster.cluster_domain = json::str(c, "clusterDomain", out.cluster.cluster_domain);
  for (const std::string* part : {&out.server_ca_pem, &out.kubelet_ca_pem, &out.client.cert_pem, &out.client.key_pem,
                                  &out.serving.cert_pem, &out.serving.key_pem})
    if (part->empty()) return internal_error("the server's response to the join request is incomplete");
  out.cluster_ids = json::strings(json::find(answer, "clusterIDs"));
  if (out.cluster_ids.empty()) out.cluster_ids.push_back(auth::sha256_hex(out.server_ca_pem));
  out.terms = json::str(answer, "terms");
  out.server_name = json::str(answer, kServerName);
  out.lifetime = seconds(json::integer(answer, "lifetimeSeconds"));
  return out;
}

// In identity.json: the authority that the token named by which this machine joined.
constexpr const char* kTokenAuthority = "tokenCA";

bool is_for_node(const NodeIdentity& id, const std::string& name) {
  const auto client = auth::parse_certificate(id.client.cert_pem);
  return client && client->common_name == api::user_of_node(name) && auth::parse_certificate(id.serving.cert_pem);
}

http::ClientRequest small_request(std::string url) {
  http::ClientRequest request;
  request.url = std::move(url);
  request.timeout = seconds(20);
  request.max_body_bytes = 1 << 20;
  return request;
}

Result<std::string> fetch_authority(const std::string& url, const auth::JoinToken& token) {
  http::ClientOptions options;
  options.tls.insecure = true;  // trusted only by its hash, below
  const auto answer = TRY(http::Client(options).send(small_request(url + "/cacerts?sha256=" + token.ca_hash)));
  if (answer.status != 200)
    return Error(Reason::kServiceUnavailable, url + "/cacerts answered " + std::to_string(answer.status));
  if (token.ca_hash.empty())
    LOG_WARN("agent", "the token has no CA hash, so the server at "
                          << url
                          << " is trusted without verification. To verify it, use the token that `skerry token` prints "
                             "on the server");
  const auto authority = auth::pinned_ca(answer.body, token.ca_hash);
  if (!authority)
    return Error(
        Reason::kUnauthorized,
        "the CA of " + url +
            " is not the one the token names: check the server URL and the token, and that no proxy intercepts TLS");
  return *authority;
}

// One try to get certificates, in any of the ways there are.
class Applicant {
 public:
  Applicant(std::string url, const std::string& name, const std::string& server_name)
      : url_(std::move(url)), name_(name), server_name_(server_name) {}

  Status prepare(const Layout& layout, const std::string& tpm, Random& random) {
    key_file_ = layout.agent_dir() + "/node-key";
    password_ = TRY(auth::load_or_create_secret(layout.node_password_file(), "", random));
    key_ = TRY(identity::NodeKey::open(key_file_, tpm, random));
    tls_key_pem_ = TRY(auth::make_private_key());
    tls_public_key_ = TRY(auth::public_key_of(tls_key_pem_));
    body_["nodeName"] = name_;
    body_["nodePassword"] = password_;
    body_["nodeKey"] = base64_encode(TRY(auth::public_node_key(key_.secret)));
    body_["nodeKeySealed"] = key_.sealed;
    body_["tlsKey"] = base64_encode(tls_public_key_);
    return {};
  }

  // By its key. By its password where that is not enrolled yet, or the server knows no keys.
  Result<Json> come_back(const std::string& authorities) {
    http::Client client(trusting(authorities));  // one connection: a load balancer leads both to the same server
    const std::string pin = auth::sha256_hex(authorities);
    if (const std::string challenge = TRY(greet_server(client, url_)).challenge; !challenge.empty()) {
      const auth::KeyProof proof = TRY(auth::KeyProof::make(key_.secret, name_, challenge, tls_public_key_));
      auto answer = ask(client, auth::JoinToken{pin, "key." + name_, proof.format()}.format());
      if (answer || !answer.error().is(Reason::kUnauthorized)) return answer;
    }
    return ask(client, auth::JoinToken{pin, "machine." + name_, password_}.format());
  }

  // A server that is just starting is waited for, unless pods wait meanwhile. `trusted`: the CAs of the cluster that
  // this node has joined, if any. A plain token is sent to no other.
  Result<Json> join_by_token(const std::string& text, int attempts, const std::string& trusted) {
    const auto token = TRY(auth::JoinToken::parse(trim(text)));
    const bool keeps_ca = token.ca_hash.empty() && !trusted.empty();
    Result<std::string> authority = trusted;
    for (int attempt = 0; !keeps_ca && attempt < attempts; ++attempt) {
      authority = fetch_authority(url_, token);
      if (authority || !authority.error().is(Reason::kServiceUnavailable)) break;
      if (attempt % 10 == 0) LOG_INFO("agent", "waiting for " << url_ << ": " << authority.error().message);
      if (attempt + 1 < attempts) sleep_for(seconds(1));
    }
    http::disregard_dates_under(TRY(authority));
    server_name_ = client::server_name_for(url_, *authority);
    http::Client client(trusting(*authority));
    auto answer = ask(client, token.bearer(*authority));
    // A token that is good once is used up if the answer to an earlier try was lost.
    if (!answer && answer.error().is(Reason::kUnauthorized))
      if (auto again = come_back(*authority)) answer = std::move(again);
    if (answer && !keeps_ca) (*answer)[kTokenAuthority] = token.ca_hash;
    if (!answer && answer.error().is(Reason::kUnauthorized))
      answer.error().message += " (the server does not accept this token; `skerry token` there prints one)";
    return answer;
  }

  // An older server has made keys of its own.
  Status complete(Json& answer) const {
    answer[kServerName] = server_name_;
    if (answer.contains("clientKey")) return {};
    answer["clientKey"] = answer["servingKey"] = tls_key_pem_;
    return key_.trouble.empty() ? Status() : identity::NodeKey::promote_second(key_file_);
  }

  const std::string& trouble() const { return key_.trouble; }

 private:
  http::ClientOptions trusting(const std::string& authorities) const {
    http::ClientOptions options;
    options.tls.ca_pem = authorities;
    options.tls.server_name = server_name_;
    return options;
  }

  Result<Json> ask(http::Client& client, const std::string& bearer) const {
    http::ClientRequest request = small_request(url_ + "/v1-skerry/join");
    request.method = "POST";
    request.headers.set("Authorization", "Bearer " + bearer);
    request.headers.set("Content-Type", "application/json");
    request.body = make_bytes(json::dump(body_));
    const auto answer = TRY(client.send(request));
    auto parsed = json::parse_json(answer.body);
    if (answer.status / 100 != 2 && parsed) return api::error_from_status(*parsed, answer.status);
    if (!parsed || !parsed->is_object())
      return Error(Reason::kServiceUnavailable,
                   "the join request failed with HTTP status " + std::to_string(answer.status));
    return parsed;
  }

  const std::string url_, name_;
  std::string server_name_, key_file_, password_, tls_key_pem_, tls_public_key_;
  identity::NodeKey key_;
  Json body_;
};

// Has this machine neither the authority that the token names, nor used the token (which stays in its settings) before?
bool leads_elsewhere(const std::string& token_text, const NodeIdentity& known, const std::string& used) {
  auto token = auth::JoinToken::parse(trim(token_text));
  return token && !token->ca_hash.empty() && std::ranges::count(known.cluster_ids, token->ca_hash) == 0 &&
         token->ca_hash != used;
}

NodeIdentity in_use(NodeIdentity identity) {
  http::disregard_dates_under(identity.server_ca_pem + identity.kubelet_ca_pem);
  return identity;
}

}  // namespace

Result<std::string> authority_of_token(const std::string& url, const auth::JoinToken& token) {
  std::string authority = TRY(fetch_authority(url, token));
  http::disregard_dates_under(authority);
  return authority;
}

Status keep_identity(const std::string& file, const NodeIdentity& identity) {
  Json kept;
  kept["serverCA"] = identity.server_ca_pem;
  kept["clientCA"] = identity.kubelet_ca_pem;
  kept["clientCertificate"] = identity.client.cert_pem;
  kept["clientKey"] = identity.client.key_pem;
  kept["servingCertificate"] = identity.serving.cert_pem;
  kept["servingKey"] = identity.serving.key_pem;
  kept["clusterIDs"] = identity.cluster_ids;
  return auth::write_secret_file(file, json::dump(kept));
}

Result<NodeIdentity> kept_identity(const std::string& file) {
  return parse_identity(TRY(json::parse_json(TRY(auth::read_secret_file(file)))));
}

Result<Greeting> greet_server(http::Client& client, const std::string& url) {
  const auto answer = TRY(client.send(small_request(url + "/v1-skerry/challenge")));
  std::tm utc{};
  const bool dated = ::strptime(std::string(answer.headers.get("Date")).c_str(), "%a, %d %b %Y %H:%M:%S GMT", &utc);
  if (!dated || answer.status >= 429)
    return Error(Reason::kServiceUnavailable, url + " answered " + std::to_string(answer.status));
  const Json said = json::parse_json(answer.body).value_or(Json());
  return Greeting{wall_time(utc), json::str(said, "challenge"), json::str(said, "terms")};
}

std::string clock_complaint(WallTime here, WallTime there) {
  if (here >= there - std::chrono::hours(1) && here <= there + std::chrono::hours(1)) return "";
  return "this machine's clock says " + format_rfc3339(here) + ", the server's " + format_rfc3339(there) +
         ". The node continues, but pods use this machine's time: set the clock that is wrong (NTP, or date -s)";
}

Result<NodeIdentity> join_cluster(const std::string& server_url, const std::string& token, const std::string& name,
                                  const Layout& layout, const Clock&, Random& random, const JoinOptions& options) {
  std::string url = server_url;
  while (ends_with(url, "/")) url.pop_back();
  const std::string identity_file = layout.agent_dir() + "/identity.json";

  std::optional<NodeIdentity> known;
  const Json kept = json::parse_json(auth::read_secret_file(identity_file).value_or("")).value_or(Json());
  if (auto identity = parse_identity(kept); identity && is_for_node(*identity, name)) known = in_use(*identity);
  const std::string token_authority = json::str(kept, kTokenAuthority);
  const bool elsewhere = known && leads_elsewhere(token, *known, token_authority);
  if (known && !options.anew && !elsewhere) return *known;

  Result<Json> answer = Error(Reason::kUnauthorized, "this machine has not joined yet; it needs a token (--token)");
  Applicant applicant(url, name, options.server_name);
  if (const Status prepared = applicant.prepare(layout, options.tpm, random); !prepared) {
    answer = prepared.error();
  } else if (!known || !options.anew) {
    if (!token.empty()) answer = applicant.join_by_token(token, known ? 1 : 60, known ? known->server_ca_pem : "");
  } else {
    answer = applicant.come_back(known->server_ca_pem);
    if (!answer && !token.empty() && (elsewhere || reason_code(answer.error().reason) < 429))
      answer = applicant.join_by_token(token, 1, known->server_ca_pem);
  }
  if (!answer && known && !options.anew) {
    LOG_WARN("agent",
             "the token belongs to another cluster; this node stays in its current cluster because it cannot join "
                 << url << ": " << answer.error().message);
    return *known;
  }
  if (!answer) {
    answer.error().message = "cannot join " + url + ": " + answer.error().message;
    if (!applicant.trouble().empty()) answer.error().message += " (" + applicant.trouble() + ")";
    return answer.error();
  }
  TRY(applicant.complete(*answer));
  auto identity = TRY(parse_identity(*answer));
  if (!answer->contains(kTokenAuthority)) (*answer)[kTokenAuthority] = token_authority;  // renewed
  // A full disk must not cut a node off: with its key it gets other certificates after a restart.
  if (const Status written = auth::write_secret_file(identity_file, json::dump(*answer)); !written) {
    if (!known) return written.error();
    LOG_WARN("agent", "cannot save the new certificates: " << written.error().message);
  }
  LOG_INFO("agent", (known && !elsewhere ? "received new certificates from " : "joined ") << url << " as " << name);
  return in_use(std::move(identity));
}

}  // namespace skerry::app
