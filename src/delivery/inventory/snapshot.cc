#include "delivery/inventory/snapshot.h"

#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::inventory {
namespace {

constexpr size_t kHashBytes = 12;

}  // namespace

void Snapshot::add(const Kind& kind, const Json& object) {
  auto text = compact_object(kind, object);
  if (!text || objects_[&kind].size() >= kind.max_objects / divisor_ ||
      bytes_[&kind] + text->size() + 1 > kind.max_bytes / divisor_) {
    truncated_ = true;
    return;
  }
  bytes_[&kind] += text->size() + 1;
  const std::string key = key_of(*text);
  objects_[&kind][key] = std::move(*text);
}

Fingerprint Snapshot::fingerprint() const {
  Fingerprint out;
  Hash whole(EVP_sha256());
  whole.add(truncated_ ? "truncated" : "complete");
  for (const auto& [kind, objects] : objects_)
    for (const auto& [key, object] : objects) {
      out.hashes[kind][key] = hash_with(EVP_sha256(), object).substr(0, kHashBytes);
      whole.add(kind->name).add(object);
    }
  out.version = hex_encode(whole.finish().substr(0, kHashBytes));
  return out;
}

Report Snapshot::changes_since(const Fingerprint& base, const Fingerprint& own) const {
  const auto hash_in = [](const Fingerprint& in, const Kind* kind, const std::string& key) {
    const auto hashes = in.hashes.find(kind);
    return hashes != in.hashes.end() && hashes->second.contains(key) ? hashes->second.at(key) : std::string();
  };
  Report report{base.version, own.version, truncated_};
  for (const auto& [kind, objects] : objects_)
    for (const auto& [key, object] : objects)
      if (hash_in(base, kind, key) != hash_in(own, kind, key)) report.changes[kind][key] = object;
  for (const auto& [kind, hashes] : base.hashes)
    for (const auto& [key, hash] : hashes)
      if (hash_in(own, kind, key).empty()) report.changes[kind][key] = "";
  return report;
}

}  // namespace skerry::inventory
