#include "node/images/offers.h"

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "lib/json/json.h"
#include "node/runtime/manifest.h"

namespace skerry::supply {
namespace {

bool leads_to(const std::vector<std::string>& manifests, const std::string& config) {
  for (size_t i = 0; i < manifests.size(); ++i) {
    const auto manifest = runtime::parse_manifest(manifests[i]);
    if (!manifest) return false;
    if (i + 1 == manifests.size())
      return manifest->is_artifact ? manifests[i] == config : manifest->config.digest == crypt::sha256_digest(config);
    const auto next = runtime::select_platform(*manifest);
    if (!next || next->digest != crypt::sha256_digest(manifests[i + 1])) return false;
  }
  return false;
}

// On a node of another architecture, the same tag names another image.
bool is_for_other_platform(const std::vector<std::string>& manifests, const std::string& config) {
  if (manifests.size() > 1)
    if (const auto index = runtime::parse_manifest(manifests[0]); index && index->is_index) {
      const auto own = runtime::select_platform(*index);
      if (!own || own->digest != crypt::sha256_digest(manifests[1])) return true;
    }
  runtime::Manifest alone;
  runtime::Descriptor& image = alone.entries.emplace_back();
  const Json parsed = json::parse_json(config).value_or(Json());
  image.os = "linux";
  image.architecture = json::str(parsed, "architecture");
  image.variant = json::str(parsed, "variant");
  return !image.architecture.empty() && !runtime::select_platform(alone);
}

}  // namespace

std::string proof_of(std::string_view key, const std::string& node) {
  return crypt::sha256_digest(node + " " + std::string(key));
}

Offer read_offer(std::string node, std::string_view text) {
  const Json said = json::parse_json(text).value_or(Json());
  Offer offer{std::move(node)};
  offer.config = json::str(said, "config");
  offer.manifests = json::strings(json::find(said, "manifests"));
  if (const auto last = runtime::parse_manifest(offer.manifests.empty() ? "" : offer.manifests.back());
      last && last->is_artifact) {
    offer.blobs = runtime::artifact_blobs(*last).value_or(offer.blobs);
    offer.config = offer.blobs.empty() ? "" : offer.manifests.back();
  }
  offer.is_foreign = is_for_other_platform(offer.manifests, offer.config);
  if (leads_to(offer.manifests, offer.config)) offer.digest = crypt::sha256_digest(offer.manifests[0]);
  else offer.manifests.clear();
  if (!offer.blobs.empty() && offer.digest.empty()) offer.config.clear();
  offer.proof = static_cast<size_t>(json::integer(said, "proof"));
  for (std::string& layer : json::strings(json::find(said, "layers"))) offer.layers.insert(std::move(layer));
  const std::string coming = json::str(said, "coming");
  offer.coming = coming == "wanted" ? Coming::kWanted : coming == "under way" ? Coming::kUnderWay : Coming::kNo;
  return offer;
}

Result<size_t> believed_offer(const runtime::Reference& reference, const std::vector<Offer>& offers) {
  const bool by_source =
      std::ranges::any_of(offers, [](const Offer& o) { return o.is_source && o.has_image_for_tag(); });
  const Offer* chosen = nullptr;
  std::set<std::string> nodes;  // one may answer at several addresses
  for (const Offer& offer : offers) {
    if (!reference.digest.empty() && offer.digest == reference.digest) return size_t(&offer - offers.data());
    if (!reference.digest.empty() || !offer.has_image_for_tag() || offer.is_source != by_source) continue;
    if (chosen && chosen->config != offer.config)
      return Error(Reason::kForbidden,
                   "peers " + chosen->node + " and " + offer.node + " have different images of that name");
    if (!chosen || offer.proof > chosen->proof) chosen = &offer;  // it is open only if all say so
    if (!offer.is_newcomer) nodes.insert(offer.node);
  }
  if (!chosen) return Error(Reason::kNotFound, "no peer has the image");
  if (!by_source && nodes.size() < 2)
    return Error(
        Reason::kForbidden,
        "peer " + chosen->node +
            " has an image of that name, but a tag is not trusted from a single node or from nodes that joined later: "
            "name the image by its digest, or label that node node-role.kubernetes.io/image-source");
  return size_t(chosen - offers.data());
}

bool goes_first(const Offer& other, const std::string& own_name) {
  return other.coming == Coming::kUnderWay || (other.coming == Coming::kWanted && other.node < own_name);
}

}  // namespace skerry::supply
