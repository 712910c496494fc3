#include "control/apiserver/join_credentials.h"

#include "control/apiserver/authentication.h"
#include "kube/auth/certificates.h"
#include "kube/auth/key_proof.h"
#include "kube/auth/node_authorizer.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr std::string_view kMachine = "machine.";             // in what is presented
constexpr std::string_view kMachineUser = "skerry:machine:";  // what it becomes
constexpr std::string_view kTokenUser = "skerry:join-token:";
constexpr std::string_view kByKey = "key.", kKeyUser = "skerry:node-key:";
constexpr const char* kProvenFor =
    "skerry.io/tls-key";  // in such a user's extra: the hash of what he may have certified

}  // namespace

std::string JoinCredentials::challenge() const { return auth::make_challenge(challenge_secret_, clock_.mono()); }

// In no group: he may do nothing but join. His uid is the claim.
Result<api::UserInfo> JoinCredentials::owner_of_key(const std::string& name, const std::string& text) const {
  const auto proof = auth::KeyProof::parse(text);
  if (!proof || !is_dns_subdomain(name)) return unauthorized();
  // Behind a load balancer, or after a restart: that says nothing about the key.
  if (!auth::is_fresh_challenge(proof->challenge, challenge_secret_, clock_.mono()))
    return Error(Reason::kServiceUnavailable, "the challenge is not this server's, or too old");
  const auto enrolled = names_.enrolled(name);
  if (!enrolled && !enrolled.error().is(Reason::kNotFound)) return enrolled.error();
  if (!enrolled || !proof->is_by(enrolled->key, name)) return unauthorized();
  api::UserInfo user;
  user.name = std::string(kKeyUser) + name;
  user.uid = enrolled->claim;
  user.extra[kProvenFor].push_back(proof->tls_key_hash);
  return user;
}

Result<api::UserInfo> JoinCredentials::authenticate(const std::string& user, const std::string& secret) const {
  if (starts_with(user, kByKey)) return owner_of_key(user.substr(kByKey.size()), secret);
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
  if (tokens_.is_from_k3s(*limited)) {
    info.name = "skerry:k3s-token:" + limited->id;
    return info;
  }
  TRY(tokens_.check(*limited));
  info.name = std::string(kTokenUser) + limited->id;
  return info;
}

Result<std::string> JoinCredentials::admit(const api::UserInfo& user, const std::string& node,
                                           const std::string& password, const KeysOfJoiner& keys) {
  std::string claim = user.uid;
  if (user.name == std::string(kKeyUser) + node) {
    const auto proven = user.extra.find(kProvenFor);
    if (keys.tls_key.empty() || proven == user.extra.end() ||
        proven->second != std::vector{auth::sha256_hex(keys.tls_key)})
      return unauthorized();
    // Whoever has got hold of a proof cannot enrol another key with it.
    TRY(names_.enrol(node, claim, "", keys.sealed));
    return claim;
  }
  claim = TRY(admit_by_password(user, node, password));
  if (!keys.node_key.empty()) TRY(names_.enrol(node, claim, keys.node_key, keys.sealed));
  return claim;
}

Result<std::string> JoinCredentials::admit_by_password(const api::UserInfo& user, const std::string& node,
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
                                         "\" no longer belongs to this machine; it can join again with a token");
  }
  return names_.claim(node, password, [&]() -> Status {
    return starts_with(user.name, kTokenUser) ? tokens_.spend(user.name.substr(kTokenUser.size())) : Status();
  });
}

}  // namespace skerry::apiserver
