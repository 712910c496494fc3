#include "app/join.h"

#include <ctime>

#include "api/node.h"
#include "base/ip_families.h"
#include "base/log.h"
#include "base/strings.h"
#include "base/thread.h"
#include "http/client.h"
#include "json/json.h"

namespace skerry::app {
namespace {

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
    if (part->empty()) return internal_error("the server's answer to joining is not complete");
  return out;
}

// In identity.json: the authority that the token named by which this machine joined.
constexpr const char* kTokenAuthority = "tokenCA";

enum class Validity { kNone, kExpired, kUsable, kFresh };

// Is what is on disk for this name, and for how long is it good?
Validity check(const NodeIdentity& id, const std::string& name, const Clock& clock) {
  auto client = auth::parse_certificate(id.client.cert_pem), serving = auth::parse_certificate(id.serving.cert_pem);
  if (!client || !serving || client->common_name != api::user_of_node(name)) return Validity::kNone;
  if (client->not_after <= clock.now()) return Validity::kExpired;
  bool fresh =
      client->not_after - clock.now() > auth::kRenewBefore && serving->not_after - clock.now() > auth::kRenewBefore;
  // Older servers' do not say this machine's claim to its name. Who has just asked such a one need not ask it again.
  fresh = fresh && (!client->uid.empty() || client->not_after - clock.now() > auth::kValidity - std::chrono::hours(1));
  // The first versions had kubelets' certificates from the server's authority, which the API server no longer takes.
  return fresh && auth::signed_by(id.serving.cert_pem, id.kubelet_ca_pem) ? Validity::kFresh : Validity::kUsable;
}

struct Introduction {
  std::string authority, date;  // /cacerts, and the server's clock
};

Result<Introduction> fetch_authority(const std::string& url, const auth::JoinToken& token) {
  http::ClientOptions options;
  options.tls.insecure = true;  // trusted only by its hash, below
  http::Client client(options);
  http::ClientRequest request;
  request.url = url + "/cacerts";
  request.timeout = std::chrono::seconds(10);
  request.max_body_bytes = 64 << 10;
  auto answer = TRY(client.send(request));
  if (answer.status != 200)
    return Error(Reason::kServiceUnavailable, url + "/cacerts answered " + std::to_string(answer.status));
  if (token.ca_hash.empty()) {
    LOG_WARN("agent", "the token does not name the server's CA; whoever answers at " << url << " is trusted");
  } else if (auth::sha256_hex(answer.body) != token.ca_hash) {
    return Error(Reason::kUnauthorized,
                 "the CA of " + url + " is not the one the token names: wrong server, or somebody in between");
  }
  return Introduction{answer.body, std::string(answer.headers.get("Date"))};
}

Result<Json> ask_server(const std::string& url, http::ClientTls tls, const std::string& bearer, const Json& body) {
  http::ClientOptions options;
  options.tls = std::move(tls);
  options.bearer_token = bearer;
  http::Client client(options);
  http::ClientRequest request;
  request.method = "POST";
  request.url = url + "/v1-skerry/join";
  request.headers.set("Content-Type", "application/json");
  request.body = make_bytes(json::dump(body));
  request.timeout = std::chrono::seconds(30);
  request.max_body_bytes = 1 << 20;
  auto answer = TRY(client.send(request));
  auto parsed = json::parse_json(answer.body);
  if (answer.status / 100 != 2)
    return parsed ? api::error_from_status(*parsed, answer.status)
                  : Error(Reason::kServiceUnavailable, "joining was answered with " + std::to_string(answer.status));
  return parsed;
}

// With the token. A server that is just starting is waited for, unless pods wait meanwhile.
Result<Json> join_by_token(const std::string& url, const std::string& token_text, const Json& body, const Clock& clock,
                           int attempts) {
  auto token = TRY(auth::JoinToken::parse(trim(token_text)));
  Result<Introduction> server = Error();
  for (int attempt = 0; attempt < attempts; ++attempt) {
    server = fetch_authority(url, token);
    if (server || !server.error().is(Reason::kServiceUnavailable)) break;
    if (attempt % 10 == 0) LOG_INFO("agent", "waiting for " << url << ": " << server.error().message);
    if (attempt + 1 < attempts) sleep_for(std::chrono::seconds(1));
  }
  if (!server) return server.error();
  auto answer = ask_server(url, {.ca_pem = server->authority}, token.format(), body);
  if (std::string complaint = clock_complaint(clock.now(), server->date); !answer && !complaint.empty())
    answer.error().message = complaint + " (" + answer.error().message + ")";
  if (answer) (*answer)[kTokenAuthority] = token.ca_hash;
  return answer;
}

// Has this machine neither the authority that the token names, nor used the token (which stays in its settings) before?
bool leads_elsewhere(const std::string& token_text, const std::string& authority, const std::string& used) {
  auto token = auth::JoinToken::parse(trim(token_text));
  return token && !token->ca_hash.empty() && token->ca_hash != auth::sha256_hex(authority) && token->ca_hash != used;
}

}  // namespace

Status keep_identity(const std::string& file, const NodeIdentity& identity) {
  Json kept;
  kept["serverCA"] = identity.server_ca_pem;
  kept["clientCA"] = identity.kubelet_ca_pem;
  kept["clientCertificate"] = identity.client.cert_pem;
  kept["clientKey"] = identity.client.key_pem;
  kept["servingCertificate"] = identity.serving.cert_pem;
  kept["servingKey"] = identity.serving.key_pem;
  return auth::write_secret_file(file, json::dump(kept));
}

Result<NodeIdentity> kept_identity(const std::string& file) {
  return parse_identity(TRY(json::parse_json(TRY(auth::read_secret_file(file)))));
}

std::string clock_complaint(WallTime here, std::string_view server_date) {
  std::tm utc{};
  if (::strptime(std::string(server_date).c_str(), "%a, %d %b %Y %H:%M:%S GMT", &utc) == nullptr) return "";
  const WallTime there = wall_time(utc);
  if (std::chrono::abs(here - there) <= std::chrono::hours(1)) return "";
  return "this machine's clock is wrong: it says " + format_rfc3339(here) + ", the server has " +
         format_rfc3339(there) + "; set it (NTP, or date -s), as certificates are good only in their time";
}

Result<NodeIdentity> join_cluster(const std::string& server_url, const std::string& token, const std::string& name,
                                  const Layout& layout, const Clock& clock, Random& random, bool refused) {
  std::string url = server_url;
  while (ends_with(url, "/")) url.pop_back();
  const std::string identity_file = layout.agent_dir() + "/identity.json";

  std::optional<NodeIdentity> known;
  Validity validity = Validity::kNone;
  std::string token_authority;
  if (auto text = auth::read_secret_file(identity_file))
    if (auto value = json::parse_json(*text))
      if (auto identity = parse_identity(*value)) {
        validity = check(*identity, name, clock);
        token_authority = json::str(*value, kTokenAuthority);
        if (refused && validity != Validity::kNone) validity = Validity::kExpired;
        if (validity != Validity::kNone) known = std::move(*identity);
      }
  const bool elsewhere = known && leads_elsewhere(token, known->server_ca_pem, token_authority);
  if (validity == Validity::kFresh && !elsewhere) return *known;

  const std::string password = TRY(auth::load_or_create_secret(layout.node_password_file(), "", random));
  const Json body = {{"nodeName", name}, {"nodePassword", password}};
  Result<Json> answer = Error(Reason::kUnauthorized, "this machine has not joined yet; it needs a token (--token)");
  if (elsewhere) {
    answer = join_by_token(url, token, body, clock, 1);
    if (!answer)
      LOG_WARN("agent", "the token is of another cluster than this node, which stays where it is, as it cannot join "
                            << url << ": " << answer.error().message);
    if (!answer && validity == Validity::kFresh) return *known;
  }
  if (!answer && validity == Validity::kUsable) {
    answer = ask_server(
        url, {.ca_pem = known->server_ca_pem, .cert_pem = known->client.cert_pem, .key_pem = known->client.key_pem}, "",
        body);
  } else if (!answer && validity == Validity::kExpired) {
    auth::JoinToken own{auth::sha256_hex(known->server_ca_pem), "machine." + name, password};
    answer = ask_server(url, {.ca_pem = known->server_ca_pem}, own.format(), body);
  }
  const bool rejected = validity != Validity::kNone && !answer && !answer.error().is(Reason::kServiceUnavailable);
  if ((validity == Validity::kNone || rejected) && !token.empty())
    answer = join_by_token(url, token, body, clock, rejected ? 1 : 60);
  if (!answer) {
    if (validity == Validity::kUsable || (known && answer.error().is(Reason::kServiceUnavailable))) {
      LOG_WARN("agent", "certificates were not renewed: " << answer.error().message);
      return *known;
    }
    answer.error().message = "cannot join " + url + ": " + answer.error().message;
    return answer.error();
  }
  auto identity = TRY(parse_identity(*answer));
  if (!answer->contains(kTokenAuthority)) (*answer)[kTokenAuthority] = token_authority;  // renewed
  TRY(auth::write_secret_file(identity_file, json::dump(*answer)));
  LOG_INFO("agent", "joined " << url << " as " << name);
  return identity;
}

}  // namespace skerry::app
