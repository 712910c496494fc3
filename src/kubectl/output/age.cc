#include "kubectl/output/age.h"

#include "kube/api/table.h"

namespace skerry::output {

std::string age_since(const Json& timestamp, WallTime now) {
  auto time = timestamp.is_string() ? parse_rfc3339(timestamp.get_ref<const std::string&>()) : std::nullopt;
  return time ? api::human_duration(now - *time) : "<unknown>";
}

}  // namespace skerry::output
