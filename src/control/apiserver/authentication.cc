#include "control/apiserver/authentication.h"

#include <algorithm>

#include "control/apiserver/join_credentials.h"
#include "control/apiserver/node_names.h"
#include "control/apiserver/watch_socket.h"
#include "kube/api/node.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr std::string_view kServiceAccount = "system:serviceaccount:";

// "Bearer abc" -> "abc" if the scheme is that one.
std::optional<std::string> credentials(std::string_view header, std::string_view scheme) {
  size_t blank = header.find(' ');
  if (blank == std::string_view::npos || !http::equal_ignoring_case(header.substr(0, blank), scheme))
    return std::nullopt;
  return std::string(trim(header.substr(blank + 1)));
}

}  // namespace

bool is_anonymous(const api::UserInfo& user) { return user.name == "system:anonymous"; }

http::Party party_of(const api::UserInfo& user) {
  if (starts_with(user.name, kServiceAccount)) return {user.name, false, user.name.substr(0, user.name.rfind(':'))};
  return {user.name, api::keeps_cluster_going(user.groups)};
}

Error unauthorized() { return Error(Reason::kUnauthorized, "Unauthorized"); }

bool has_expired_certificate(const http::Request& request) {
  return request.peer && request.peer->verified && request.peer->not_after < SystemClock().now();
}

bool Authentication::names_user(const http::PeerCertificate& peer) const {
  const auto& known = client_authorities_;
  return peer.verified && std::find(known.begin(), known.end(), peer.authority) != known.end();
}

std::optional<http::Party> Authentication::party_of(const http::PeerCertificate& peer) const {
  if (!names_user(peer) || peer.common_name.empty() || !is_name_held(registry_, peer)) return std::nullopt;
  return apiserver::party_of({.name = peer.common_name, .uid = "", .groups = peer.organizations, .extra = {}});
}

Result<api::UserInfo> Authentication::owner_of(std::string_view token) const {
  auto owner = tokens_.authenticate(token);
  if (owner) return std::move(owner->user);
  return owner.error().is(Reason::kUnauthorized) ? unauthorized() : owner.error();
}

Result<api::UserInfo> Authentication::authenticate(const http::Request& request) const {
  if (has_expired_certificate(request)) return unauthorized();
  if (auto user = own_proxy_.user_of(request)) return std::move(*user);
  if (auto user = proxy_.user_of(request)) {
    if (!auth::in_group(*user, "system:authenticated") && !is_anonymous(*user))
      user->groups.emplace_back("system:authenticated");
    return std::move(*user);
  }
  std::string_view header = request.headers.get("Authorization");
  if (request.peer && names_user(*request.peer)) {
    api::UserInfo user;
    user.name = request.peer->common_name;
    user.groups = request.peer->organizations;
    user.groups.push_back("system:authenticated");
    user.uid = request.peer->uid;
    if (user.name.empty() || !is_name_held(registry_, *request.peer)) return unauthorized();
    return user;
  }
  if (auto token = credentials(header, "Bearer")) {
    if (!starts_with(*token, "K10")) return owner_of(*token);
    auto join = auth::JoinToken::parse(*token);
    if (!join) return unauthorized();
    return joining_.authenticate(join->user, join->secret);
  }
  if (auto basic = credentials(header, "Basic")) {
    auto text = base64_decode(*basic);
    size_t colon = text ? text->find(':') : std::string::npos;
    if (colon == std::string::npos) return unauthorized();
    return joining_.authenticate(text->substr(0, colon), text->substr(colon + 1));
  }
  // A kubelet's stream in a WebSocket cannot always set Authorization; a token may come as a subprotocol.
  for (auto protocol : request.headers.tokens("Sec-WebSocket-Protocol")) {
    if (!starts_with(protocol, kBearerProtocol)) continue;
    auto token = base64url_decode(protocol.substr(kBearerProtocol.size()));
    if (!token) return unauthorized();
    return owner_of(*token);
  }
  if (!header.empty() || request.peer) return unauthorized();
  api::UserInfo anonymous;
  anonymous.name = "system:anonymous";
  anonymous.groups = {"system:unauthenticated"};
  return anonymous;
}

Status Authentication::impersonate(const http::Request& request, const auth::Authorizer& authorizer,
                                   api::UserInfo& user) {
  api::UserInfo wanted;
  wanted.name = std::string(request.headers.get("Impersonate-User"));
  wanted.uid = std::string(request.headers.get("Impersonate-Uid"));
  for (auto group : request.headers.all("Impersonate-Group")) wanted.groups.emplace_back(group);
  wanted.extra = extra_in(request.headers, "Impersonate-Extra-");
  if (wanted.name.empty()) {
    if (wanted.groups.empty() && wanted.extra.empty() && wanted.uid.empty()) return {};
    return Error(Reason::kBadRequest, "requested impersonation without impersonating a user");
  }
  auto check = [&](const std::string& group, const std::string& resource, const std::string& name,
                   const std::string& sub, const std::string& ns) -> Status {
    auth::Attributes a;
    a.user = user;
    a.verb = "impersonate";
    a.group = group;
    a.resource = resource;
    a.name = name;
    a.subresource = sub;
    a.ns = ns;
    auth::Decision decision = authorizer.authorize(a);
    if (decision.allowed()) return {};
    return auth::denial(a, decision);
  };
  const auto account = starts_with(wanted.name, kServiceAccount)
                           ? split(std::string_view(wanted.name).substr(kServiceAccount.size()), ':')
                           : std::vector<std::string_view>();
  if (account.size() == 2 && !account[0].empty() && !account[1].empty()) {
    const std::string ns(account[0]);
    TRY(check("", "serviceaccounts", std::string(account[1]), "", ns));
    if (wanted.groups.empty()) wanted.groups = {"system:serviceaccounts", "system:serviceaccounts:" + ns};
  } else {
    TRY(check("", "users", wanted.name, "", ""));
  }
  for (const auto& group : request.headers.all("Impersonate-Group"))
    TRY(check("", "groups", std::string(group), "", ""));
  if (!wanted.uid.empty()) TRY(check("authentication.k8s.io", "uids", wanted.uid, "", ""));
  for (const auto& [key, values] : wanted.extra)
    for (const auto& value : values) TRY(check("authentication.k8s.io", "userextras", value, key, ""));
  if (!auth::in_group(wanted, "system:authenticated") && !auth::in_group(wanted, "system:unauthenticated"))
    wanted.groups.emplace_back(is_anonymous(wanted) ? "system:unauthenticated" : "system:authenticated");
  user = std::move(wanted);
  return {};
}

}  // namespace skerry::apiserver
