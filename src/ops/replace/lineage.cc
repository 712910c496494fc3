#include "ops/replace/lineage.h"

#include <algorithm>

#include "ops/replace/packed_volume.h"

namespace skerry::estate {
namespace {

constexpr size_t kMostRuns = 256;

}  // namespace

std::string run_of(const Statement& head) { return json::str(head.says, "run", head.deed.salt); }

void extend_lineage(Json& lineage, const std::string& run, int64_t serial) {
  if (!lineage.is_object()) lineage = Json::object();
  if (lineage.size() >= kMostRuns && !lineage.contains(run)) {
    std::string oldest;
    for (const auto& other : lineage.items())
      if (oldest.empty() || json::integer(lineage, other.key()) < json::integer(lineage, oldest)) oldest = other.key();
    lineage.erase(oldest);
  }
  const int64_t last = std::max(json::integer(lineage, run), serial);
  lineage[run] = last;
}

std::vector<std::string> volume_digests(const Json& parts) {
  std::vector<std::string> digests;
  for (const auto& part : json::object_or_empty(parts).items())
    if (is_volume_key(part.key())) digests.push_back(content_digest(part.value()));
  std::ranges::sort(digests);
  return digests;
}

bool is_superseded(const Statement& head, const Json& lineage, const Json& parts) {
  if (json::integer(head.says, "serial") <= json::integer(lineage, run_of(head))) return true;
  return head.says.contains("volumes") &&
         std::ranges::includes(volume_digests(parts), json::strings(json::find(head.says, "volumes")));
}

Json aside_entry(const Statement& head) {
  Json entry = {{"deed", head.deed.text()}};
  for (const char* field : {"serial", "time", "run", "volumes", "manifest", "server"})
    if (head.says.contains(field)) entry[field] = json::find(head.says, field);
  return entry;
}

Statement head_of_entry(const Json& entry) {
  return {Deed::parse(json::str(entry, "deed")).value_or(Deed()), entry, ""};
}

std::string backup_number(const Json& head_or_entry) { return std::to_string(json::integer(head_or_entry, "serial")); }

}  // namespace skerry::estate
