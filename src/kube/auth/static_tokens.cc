#include "kube/auth/static_tokens.h"

#include <vector>

#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::auth {
namespace {

// One line of CSV; a quote within quotes is doubled. Nothing where quotes do not fit together.
std::optional<std::vector<std::string>> csv_fields(std::string_view line) {
  std::vector<std::string> fields(1);
  bool quoted = false, closed = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quoted) {
      if (c != '"') fields.back() += c;
      else if (i + 1 < line.size() && line[i + 1] == '"') fields.back() += line[++i];
      else quoted = false, closed = true;
    } else if (c == ',') {
      fields.emplace_back();
      closed = false;
    } else if (closed || (c == '"' && !fields.back().empty())) {
      return std::nullopt;
    } else if (c == '"') {
      quoted = true;
    } else {
      fields.back() += c;
    }
  }
  if (quoted) return std::nullopt;
  return fields;
}

}  // namespace

Result<StaticTokens> StaticTokens::parse(std::string_view csv) {
  StaticTokens out;
  int number = 0;
  const std::string text = TRY(decode_user_bytes(csv));
  for (std::string_view line : split(text, '\n')) {
    ++number;
    line = token_text(line);  // concatenated files may each start with a byte order mark
    if (line.empty()) continue;
    const auto fields = csv_fields(line);
    if (!fields || fields->size() < 3)
      return Error(Reason::kBadRequest,
                   "line " + std::to_string(number) + " is not token,user,uid or token,user,uid,\"group1,group2\"");
    if (fields->front().empty()) continue;
    api::UserInfo user;
    user.name = (*fields)[1];
    user.uid = (*fields)[2];
    if (user.name.empty()) return Error(Reason::kBadRequest, "line " + std::to_string(number) + " has no user name");
    if (fields->size() > 3)
      for (std::string_view group : split((*fields)[3], ','))
        if (!group.empty()) user.groups.emplace_back(group);
    out.users_[sha256_hex(fields->front())] = std::move(user);
  }
  return out;
}

std::optional<api::UserInfo> StaticTokens::find(std::string_view token) const {
  if (users_.empty() || token.empty()) return std::nullopt;
  auto it = users_.find(sha256_hex(token));
  return it == users_.end() ? std::nullopt : std::optional(it->second);
}

}  // namespace skerry::auth
