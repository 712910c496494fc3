#include "kube/api/volume_generation.h"

#include <algorithm>

#include "kube/api/local_path.h"
#include "kube/api/replication.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"

namespace skerry::api::volume_generation {
namespace {

int64_t parse_generation(const std::string& text) {
  constexpr int64_t kHighest = int64_t{1} << 62;  // Callers add to it.
  return std::clamp<int64_t>(parse_int(text).value_or(0), 0, kHighest);
}

}  // namespace

std::optional<SavedVolume> SavedVolume::parse(const std::string& name, std::string_view text) {
  const auto fields = split(text, '/');
  if (!is_dns_subdomain(name) || fields.size() < 2 || fields.size() > 3 ||
      !std::ranges::all_of(fields, [](const auto& field) { return is_dns_subdomain(field); }))
    return std::nullopt;
  const auto parts = split(fields[1], '.');
  if (parts.size() > 2 || (parts.size() == 2 && !is_dns_label(parts[1]))) return std::nullopt;
  return SavedVolume{name, std::string(fields[0]), parse_generation(std::string(parts[0])),
                     fields.size() == 3 ? std::string(fields[2]) : "", parts.size() == 2 ? std::string(parts[1]) : ""};
}

std::string SavedVolume::text() const {
  return claim_uid + "/" + std::to_string(generation) + (proof.empty() ? "" : "." + proof) +
         (node.empty() ? "" : "/" + node);
}

std::string origin_of(const Json& volume) {
  const std::string origin = json::str(volume, {"metadata", "annotations", kOrigin});
  return origin.empty() ? json::str(volume, {"metadata", "uid"}) : origin;
}

std::string proof_for(const Json& volume, const SavedVolume& saved, const std::string& node) {
  constexpr size_t kProofBytes = 16;
  const std::string report = saved.name + "/" + saved.claim_uid + "/" + std::to_string(saved.generation) + "/" + node;
  return hex_encode(crypt::hmac_sha256(origin_of(volume), report).substr(0, kProofBytes));
}

bool is_stored_on(const Json& volume, const std::string& node) {
  const auto record = replication::record_of(volume);
  return record ? record->find(node) != nullptr : local_path::node_of(volume) == node;
}

int64_t generation_of(const Json& volume) {
  return parse_generation(json::str(volume, {"metadata", "annotations", kGeneration}));
}

std::string returns_to(const Json& volume) {
  const std::string uid = json::str(volume, {"spec", "claimRef", "uid"});
  return uid.starts_with(kReturnsTo) ? uid.substr(kReturnsTo.size()) : "";
}

std::vector<SavedVolume> saved_on(const Json& node) {
  std::vector<SavedVolume> saved;
  const Json& annotations = json::object_or_empty(json::find(node, {"metadata", "annotations"}));
  for (const auto& [key, unused] : annotations.items()) {
    if (!key.starts_with(kSaved)) continue;
    if (const auto one = SavedVolume::parse(key.substr(kSaved.size()), json::str(annotations, key)))
      saved.push_back(*one);
  }
  return saved;
}

const SavedVolume* successor_of(const Json& volume, const std::vector<SavedVolume>& saved) {
  const SavedVolume* newest = nullptr;
  for (const SavedVolume& other : saved)
    if (other.claim_uid == json::str(volume, {"spec", "claimRef", "uid"}) &&
        other.generation > (newest != nullptr ? newest->generation : generation_of(volume)))
      newest = &other;
  return newest != nullptr && newest->name != json::str(volume, {"metadata", "name"}) ? newest : nullptr;
}

}  // namespace skerry::api::volume_generation
