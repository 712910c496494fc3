#include "apiserver/join_credentials.h"

#include "apiserver/authentication.h"
#include "auth/node_authorizer.h"
#include "auth/tokens.h"
#include "base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr std::string_view kMachine = "machine.";             // in what is presented
constexpr std::string_view kMachineUser = "skerry:machine:";  // what it becomes
constexpr std::string_view kTokenUser = "skerry:join-token:";

}  // namespace

Result<api::UserInfo> JoinCredentials::authenticate(const std::string& user, const std::string& secret) const {
  api::UserInfo info;
  info.groups = {"system:bootstrappers", "system:authenticated"};
  if (starts_with(user, kMachine)) {
    const std::string name = user.substr(kMachine.size());
    if (!is_dns_subdomain(name)) return unauthorized();
    if (auto known = names_.check(name, secret); !known)
      return known.error().is(Reason::kForbidden) || known.error().is(Reason::kNotFound) ? unauthorized()
                                                                                         : known.error();
    info.name = std::string(kMachineUser) + name;
    return info;
  }
  // Tokens printed by the first versions say "server"; they never meant more.
  if (user != "node" && user != "server") return unauthorized();
  info.groups.emplace_back(kJoinGroup);
  if (!secret.empty() && (auth::equal_secrets(secret, secret_) || auth::equal_secrets(secret, server_secret_))) {
    info.name = "skerry:node";
    return info;
  }
  auto limited = auth::LimitedTokenText::parse(secret);
  if (!limited) return unauthorized();
  TRY(tokens_.check(*limited));
  info.name = std::string(kTokenUser) + limited->id;
  return info;
}

Result<std::string> JoinCredentials::admit(const api::UserInfo& user, const std::string& node,
                                           const std::string& password) {
  const bool renews = auth::node_of(user) == node || user.name == std::string(kMachineUser) + node;
  if (!renews && !auth::in_group(user, kJoinGroup)) return unauthorized();
  if (node == own_node_)
    return Error(Reason::kForbidden, "node password rejected: the name \"" + node +
                                         "\" is that of the server's own node; choose another name");
  if (password.size() < 16 || password.size() > 512)
    return Error(Reason::kBadRequest, "nodePassword must have 16 to 512 characters");
  if (renews) {
    auto known = names_.check(node, password);
    if (known || !known.error().is(Reason::kNotFound)) return known;
    return Error(Reason::kForbidden, "node password rejected: the name \"" + node +
                                         "\" was taken from this machine; it can join again with a token");
  }
  return names_.claim(node, password, [&]() -> Status {
    return starts_with(user.name, kTokenUser) ? tokens_.spend(user.name.substr(kTokenUser.size())) : Status();
  });
}

}  // namespace skerry::apiserver
