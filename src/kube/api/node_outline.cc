#include "kube/api/node_outline.h"

#include <charconv>

#include "kube/api/mesh.h"
#include "kube/api/node_network.h"
#include "kube/api/spare.h"
#include "kube/api/volume_generation.h"
#include "lib/crypto/sha256.h"

namespace skerry::api {
namespace {

// "<this>0-<sum>,1-<sum>)"
constexpr std::string_view kOutlineSelector = "skerry.io/outlines notin (";

}  // namespace

Json node_outline(Json node) {
  Json status = Json::object();
  status["addresses"] = json::array_or_empty(json::find(node, {"status", "addresses"}));
  if (const Json& ports = json::find(node, {"status", "daemonEndpoints"}); !ports.is_null())
    status["daemonEndpoints"] = ports;
  node["status"] = std::move(status);
  // The others are between a node and the server: upgrades, estates, volumes to delete, and what operators note.
  Json annotations;
  for (const char* key : {kNetworkBackend, kWireGuardKey, mesh::kNodeKey, spare::kState})
    if (const Json& value = json::find(node, {"metadata", "annotations", key}); !value.is_null())
      annotations[key] = value;
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(volume_generation::kSaved)) annotations[key] = value;
  if (!annotations.is_null()) node["metadata"]["annotations"] = std::move(annotations);
  else if (json::find(node, "metadata").is_object()) node["metadata"].erase("annotations");
  if (json::find(node, {"spec", "taints"}).is_array()) {
    auto& taints = node["spec"]["taints"].get_ref<Json::array_t&>();
    std::erase_if(taints, [](const Json& taint) { return json::str(taint, "key").starts_with("node.kubernetes.io/"); });
    if (taints.empty()) node["spec"].erase("taints");
  }
  return node;
}

uint64_t outline_hash(const Object& outline) {
  std::string text(*outline.bytes());
  // The last one: labels and annotations, which may have such a key, come before it.
  const std::string revision = "\"resourceVersion\":\"" + std::to_string(outline.meta().revision) + "\"";
  if (const size_t at = text.rfind(revision); at != std::string::npos) text.erase(at, revision.size());
  const std::string sum = crypt::sha256(text);
  uint64_t hash = 0;
  for (size_t i = 0; i < sizeof hash; ++i) hash = hash << 8 | static_cast<unsigned char>(sum[i]);
  return hash;
}

std::optional<OutlineDigests> OutlineDigests::from_selector(std::string_view text) {
  if (!text.starts_with(kOutlineSelector)) return {};
  OutlineDigests digests(0);
  const char* const end = text.data() + text.size();
  for (size_t at = text.find('-'); at != std::string_view::npos; at = text.find('-', at + 1)) {
    if (digests.parts() == kMostParts) return {};
    std::from_chars(text.data() + at + 1, end, digests.sums_.emplace_back(), 16);
  }
  if (digests.parts() == 0 || digests.selector() != text) return {};
  return digests;
}

std::string OutlineDigests::selector() const {
  std::string text(kOutlineSelector);
  for (size_t i = 0; i < parts(); ++i) {
    char sum[16];
    text += std::to_string(i) + "-";
    text.append(sum, std::to_chars(sum, sum + sizeof sum, sums_[i], 16).ptr);
    text += i + 1 < parts() ? ',' : ')';
  }
  return text;
}

size_t OutlineDigests::part_of(std::string_view name) const {
  uint32_t hash = 0;
  for (const char c : name) hash = hash * 37 + static_cast<unsigned char>(c);
  return hash % parts();
}

std::string OutlineDigests::compare(const OutlineDigests& other) const {
  std::string signs;
  for (size_t i = 0; i < parts(); ++i) signs += sums_[i] == other.sums_[i] ? '=' : '+';
  return signs;
}

}  // namespace skerry::api
