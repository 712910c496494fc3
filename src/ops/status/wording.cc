#include "ops/status/wording.h"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "kube/api/table.h"

namespace skerry::status {

std::string shell_word(const std::string& text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-_./:=").find(c) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string object_name(const Json& object) {
  const std::string ns = json::str(object, {"metadata", "namespace"});
  return (ns.empty() ? "" : ns + "/") + json::str(object, {"metadata", "name"});
}

std::string object_arguments(const Json& object) {
  const std::string ns = json::str(object, {"metadata", "namespace"});
  return (ns.empty() ? "" : "-n " + shell_word(ns) + " ") + shell_word(json::str(object, {"metadata", "name"}));
}

std::string for_how_long(const std::string& timestamp, WallTime now) {
  const auto since = parse_rfc3339(timestamp);
  return since && *since > WallTime() && *since <= now ? " for " + api::human_duration(now - *since) : "";
}

std::string for_how_long(const health::Cause& cause, WallTime now) {
  return cause.since ? for_how_long(format_rfc3339(*cause.since), now) : "";
}

std::string ratio(size_t part, size_t total, const std::string& what) {
  return std::to_string(part) + "/" + std::to_string(total) + " " + what;
}

}  // namespace skerry::status
