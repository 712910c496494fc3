#include "control/cluster/shared_files.h"

#include <algorithm>

#include "control/cluster/cluster_keys.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/versions.h"
#include "kube/api/request.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "kube/client/server_name.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/http/client.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "lib/os/signals.h"

namespace skerry::app {
namespace {

constexpr char kServerAuthority[] = "tls/server-ca.crt", kOwnKeys[] = "encryption-config.json";
constexpr char kLastShared[] = "tls/service.key", kRotations[] = "tls/rotations.json";
// In the order in which they are written. No other name that a server sends is looked at.
constexpr const char* kSharedFiles[] = {"server-token",
                                        "token",
                                        kOwnKeys,
                                        kChosenRangesFile,
                                        "tls/server-ca.key",
                                        kServerAuthority,
                                        "tls/client-ca.key",
                                        "tls/client-ca.crt",
                                        "tls/kubelet-ca.key",
                                        "tls/kubelet-ca.crt",
                                        "tls/request-header-ca.key",
                                        "tls/request-header-ca.crt",
                                        "tls/peer-ca.key",
                                        "tls/peer-ca.crt",
                                        kRotations,
                                        kLastShared};
constexpr int kSecondsToReachServer = 60;

bool may_be_missing(std::string_view name) {
  return name == kOwnKeys || name == kRotations || name == kChosenRangesFile || name.starts_with("tls/peer-ca");
}

Result<auth::JoinToken> token_for_joining(const DatastoreParts& parts) {
  if (const std::string given = TRY(auth::read_token(parts.options.token)); !given.empty())
    return auth::JoinToken::parse(given);
  const auto secret = auth::read_secret_file(server_token_file(parts.layout));
  const auto authority = auth::read_secret_file(parts.layout.server_dir() + "/" + kServerAuthority);
  if (!secret || !authority)
    return Error(Reason::kBadRequest, "set --token to what `skerry token server` prints on that server");
  return auth::JoinToken{auth::sha256_hex(*authority), "server", std::string(trim(*secret))};
}

Result<Json> ask_once_to_join(const std::string& url, const auth::JoinToken& token, const Bytes& body) {
  http::ClientOptions options;
  options.tls.insecure = true;  // trusted only by its hash
  http::ClientRequest request;
  request.url = url + "/cacerts";
  request.timeout = std::chrono::seconds(60);
  request.max_body_bytes = 1 << 20;
  const http::ClientResponse authority = TRY(http::Client(options).send(request));
  if (authority.status != 200)
    return Error(Reason::kServiceUnavailable, "/cacerts answered " + std::to_string(authority.status));
  const auto ca = auth::pinned_ca(authority.body, token.ca_hash);
  if (!ca)
    return Error(
        Reason::kForbidden,
        "its CA is not the one the token names: check the server URL and the token, and that no proxy intercepts TLS");
  options.tls = {.ca_pem = *ca, .server_name = client::server_name_for(url, *ca)};
  options.bearer_token = auth::JoinToken{auth::sha256_hex(authority.body), "server", token.secret}.format();
  request.method = "POST";
  request.url = url + kJoinServerPath;
  request.headers.set("Content-Type", "application/json");
  request.body = body;
  const http::ClientResponse response = TRY(http::Client(options).send(request));
  Json answer = json::parse_json(response.body).value_or(Json());
  if (response.status == 200) return answer;
  if (response.status == 401) return Error(Reason::kForbidden, "the token belongs to another cluster");
  return api::error_from_status(answer, response.status);
}

}  // namespace

Status check_agreement(const SharedSettings& cluster, const Json& of_joiner) {
  std::vector<std::string> differ;
  // A range that neither server sets comes with the shared files.
  const auto unset = cluster.find(kUnsetRanges);
  const auto is_inherited = [&](const std::string& name) {
    return name == kUnsetRanges || (unset != cluster.end() && unset->second.find(name) != std::string::npos &&
                                    json::str(of_joiner, kUnsetRanges).find(name) != std::string::npos);
  };
  for (const auto& [name, value] : cluster)
    if (const std::string other = json::str(of_joiner, name, value); other != value && !is_inherited(name))
      differ.push_back(name + " is " + in_quotes(value) + " in the cluster, not " + in_quotes(other));
  if (differ.empty()) return {};
  return Error(Reason::kConflict, "these settings must be the same on all servers: " + join(differ, "; "));
}

std::string shared_fingerprint(const ClusterOptions& options, const Layout& layout) {
  std::string all = json::dump(shared_files(layout).value_or(Json()));
  SharedSettings settings = options.shared_settings().value_or(SharedSettings());
  // Those that there are in all versions.
  for (const char* name : {"cluster-cidr", "service-cidr", "cluster-dns", "cluster-domain", "flannel-backend",
                           "disable", "service-node-port-range", "service-account-issuer"})
    all += settings[name] + "\n";
  return auth::sha256_hex(all).substr(0, 12);
}

Status check_token_of_joiner(const Json& body, const std::string& secret) {
  if (secret.empty())
    return Error(
        Reason::kForbidden,
        "it is a single server. Start it once with --cluster-init; `skerry token server` prints the token then");
  if (!auth::equal_secrets(json::str(body, "token"), secret))
    return Error(Reason::kForbidden,
                 "that token lets nodes join (`skerry agent`), not servers. Use the one that `skerry token server` "
                 "prints on that server");
  return {};
}

Result<Json> shared_files(const Layout& layout) {
  Json answer;
  for (const char* name : kSharedFiles) {
    auto content = auth::read_secret_file(layout.server_dir() + "/" + name);
    if (content) answer["files"][name] = std::move(*content);
    else if (!may_be_missing(name) || !content.error().is(Reason::kNotFound)) return content.error();
  }
  return answer;
}

Result<Json> ask_to_join(const DatastoreParts& parts, const std::string& server, const Json& member) {
  std::string url = server;
  while (url.ends_with('/')) url.pop_back();
  Result<Json> answer = [&]() -> Result<Json> {
    const auth::JoinToken token = TRY(token_for_joining(parts));
    if (token.ca_hash.empty() && member.is_null())
      LOG_WARN("server", "the token has no CA hash to verify, so any server that answers at " << url << " is trusted");
    Json body;
    body["token"] = token.secret;
    body["version"] = own_version();
    body["hub"] = parts.options.is_hub;
    for (const auto& [name, value] : TRY(parts.options.shared_settings())) body["settings"][name] = value;
    if (!member.is_null()) body["member"] = member;
    const MonoTime due = parts.clock.mono() + std::chrono::seconds(kSecondsToReachServer);
    Result<Json> got = Error();
    os::wait_interruptibly([&] {
      for (int attempt = 0;; ++attempt) {
        got = ask_once_to_join(url, token, make_bytes(json::dump(body)));
        if (got || reason_code(got.error().reason) < 429 || parts.clock.mono() > due) return;
        if (attempt % 20 == 0) LOG_INFO("server", "waiting for " << url << ": " << got.error().message);
        sleep_for(milliseconds(500));
      }
    });
    return got;
  }();
  if (!answer) return Error(Reason::kConflict, "cannot join " + url + ": " + answer.error().message);
  return answer;
}

Status check_shared_files(const DatastoreParts& parts, const Json& answer) {
  const Json& files = json::find(answer, "files");
  const std::string dir = parts.layout.server_dir();
  for (const char* name : kSharedFiles)
    if (!may_be_missing(name) && json::str(files, name).empty())
      return Error(Reason::kConflict, std::string("the server's join response has no ") + name);
  for (const char* name : {kServerAuthority, kOwnKeys})
    if (const std::string own = TRY(read_replaceable_secret(dir + "/" + name));
        !own.empty() && own != json::str(files, name))
      return Error(Reason::kConflict, dir +
                                          " has the keys of another cluster, which joining would overwrite. To discard "
                                          "them, move that directory away");
  if (parts.options.secrets_encryption && parts.options.encryption_provider_config.empty() && !files.contains(kOwnKeys))
    return Error(Reason::kConflict,
                 "secrets-encryption: it is not enabled in the cluster that this server joins; remove the setting");
  if (const std::string agent = TRY(auth::read_token(parts.options.agent_token));
      !agent.empty() && !agent.ends_with(trim(json::str(files, "token"))))
    return Error(Reason::kConflict,
                 "agent-token: differs from that of the cluster that this server joins; use the same value");
  return parts.options.check_ranges_to_join(json::str(files, kChosenRangesFile));
}

Status keep_shared_files(const Layout& layout, const Json& answer) {
  TRY(os::make_dirs(layout.server_dir() + "/tls", 0700));
  TRY(os::remove_checked(layout.server_dir() + "/" + kChosenRangesFile));  // this host's own choice
  // A key that the user has supplied would make an interrupted join look complete.
  if (!has_cluster_keys(layout)) TRY(os::remove_checked(layout.server_dir() + "/" + kLastShared));
  for (const char* name : kSharedFiles)
    if (const std::string content = json::str(answer, {"files", name}); !content.empty())
      TRY(auth::write_secret_file(layout.server_dir() + "/" + name, content));
  return os::sync_directory(layout.server_dir());
}

bool has_cluster_keys(const Layout& layout) {
  const std::string dir = layout.server_dir() + "/";
  return os::exists(dir + kLastShared) &&
         (os::exists(dir + "tls/kubelet-ca.crt") || os::exists(dir + "tls/cluster-id"));
}

Status fetch_shared_files(const DatastoreParts& parts) {
  const std::string url = parts.options.server;
  if (url.empty() || has_cluster_keys(parts.layout)) return {};
  const Json answer = TRY(ask_to_join(parts, url, Json()));
  TRY(check_shared_files(parts, answer));
  return keep_shared_files(parts.layout, answer);
}

}  // namespace skerry::app
