#include "control/cluster/other_servers.h"

#include "control/cluster/membership.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/shared_files.h"
#include "control/cluster/versions.h"

namespace skerry::app {
namespace {

using ServerCommand = std::function<Result<Json>(const Json&)>;

bool may_have_company(const Membership* membership) {
  size_t servers = 0;
  for (const raft::Member& member : membership->node().members()) servers += member.kind != raft::Kind::kWitness;
  return servers > 1;
}

// A key that only this server had would make what it writes unreadable to the others.
ServerCommand keeping_keys_alike(ServerCommand encryption, Membership* membership) {
  return [encryption = std::move(encryption), membership](const Json& body) -> Result<Json> {
    if (!body.is_null() && json::str(body, "action") != "reencrypt" && may_have_company(membership))
      return Error(Reason::kConflict,
                   "this would change the encryption keys on only one of several servers. Give all servers the same "
                   "encryption-provider-config file and change the keys there; see docs/install/high-availability.md");
    Result<Json> answer = encryption(body);
    if (!body.is_null()) membership->describe();
    return answer;
  };
}

}  // namespace

Status serve_other_servers(apiserver::ServerOptions& server, const DatastoreParts& parts, Membership* membership) {
  const bool several = store_kind(parts.options, parts.layout) != StoreKind::kSqlite;
  const ServerTokens tokens = TRY(load_tokens(parts.options, parts.layout, several, parts.random));
  server.join_secret = tokens.nodes;
  server.server_secret = tokens.servers;
  server.commands[kJoinServerPath] = [&options = parts.options, layout = parts.layout, membership,
                                      secret = several ? tokens.servers : ""](const Json& body) -> Result<Json> {
    TRY(check_token_of_joiner(body, secret));
    if (json::boolean(body, "hub") != options.is_hub)
      return Error(Reason::kConflict, options.is_hub ? "it is a hub. Join it with `skerry hub`, not `skerry server`"
                                                     : "it is not a hub, so a hub cannot join it");
    TRY(check_agreement(TRY(options.shared_settings()), json::find(body, "settings")));
    if (const std::string version = json::str(body, "version"); !version.empty())
      TRY(check_versions(version, "", {{.name = options.node_name(), .addresses = "", .version = own_version()}}));
    const Json& member = json::find(body, "member");
    return member.is_null() || membership == nullptr ? shared_files(layout) : membership->admit(member);
  };
  if (membership == nullptr) return {};
  ServerCommand& encryption = server.commands["/v1-skerry/secrets-encryption"];
  encryption = keeping_keys_alike(std::move(encryption), membership);
  server.commands[kMembersPath] = [membership](const Json& body) { return membership->carry_out(body); };
  membership->describe();
  return {};
}

}  // namespace skerry::app
