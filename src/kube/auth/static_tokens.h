// StaticTokens: bearer tokens from a file (Kubernetes' --token-auth-file), good until the server starts with another.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kube/api/request.h"
#include "lib/base/result.h"

namespace skerry::auth {

class StaticTokens {
 public:
  // Lines of CSV: token,user,uid,"group1,group2"; the groups may be missing. BadRequest names the line. The last line
  // with a token counts, and those without one are left out.
  static Result<StaticTokens> parse(std::string_view csv);

  std::optional<api::UserInfo> find(std::string_view token) const;
  size_t size() const { return users_.size(); }

 private:
  std::map<std::string, api::UserInfo> users_;  // by the token's SHA-256, so that how long it takes tells nothing
};

}  // namespace skerry::auth
