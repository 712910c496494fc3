#include "control/apiserver/front_proxy.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

bool is_listed(const std::vector<std::string>& list, const std::string& value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

std::string first_value(const http::Headers& headers, const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (const std::string_view value = headers.get(name); !value.empty()) return std::string(value);
  return "";
}

}  // namespace

std::map<std::string, std::vector<std::string>> extra_in(const http::Headers& headers, std::string_view prefix) {
  std::map<std::string, std::vector<std::string>> extra;
  for (const auto& [name, value] : headers) {
    if (name.size() < prefix.size() ||
        !http::equal_ignoring_case(std::string_view(name).substr(0, prefix.size()), prefix))
      continue;
    const std::string key = to_lower(std::string_view(name).substr(prefix.size()));
    extra[url_decode(key).value_or(key)].push_back(value);
  }
  return extra;
}

std::optional<api::UserInfo> FrontProxy::user_of(const http::Request& request) const {
  if (authorities_.empty() || !request.peer || !request.peer->verified) return std::nullopt;
  const http::PeerCertificate& proxy = *request.peer;
  if (!is_listed(authorities_, proxy.authority)) return std::nullopt;
  if (!options_.allowed_names.empty() && !is_listed(options_.allowed_names, proxy.common_name)) return std::nullopt;
  api::UserInfo user;
  user.name = first_value(request.headers, options_.user_headers);
  if (user.name.empty()) return std::nullopt;
  user.uid = first_value(request.headers, options_.uid_headers);
  for (const std::string& name : options_.group_headers)
    for (const std::string_view group : request.headers.all(name))
      if (!group.empty()) user.groups.emplace_back(group);
  for (const std::string& prefix : options_.extra_prefixes)
    for (auto& [key, values] : extra_in(request.headers, prefix))
      user.extra[key].insert(user.extra[key].end(), values.begin(), values.end());
  return user;
}

}  // namespace skerry::apiserver
