// What neighbours say to each other about images, and what is believed of it. Pure.
//
//   POST /neighbours/images/offer  {"proofs", "reference"?, "id"?, "layers"?, "blobs"?}
//                                  -> {"config"?, "manifests"?, "proof"?, "layers", "coming"?}
//   POST /neighbours/images/layer  {"proofs", "layers": [one]}  -> its tar
//
// Layers are named by their diff ids. Who asks proves which keys he has (node/runtime/origins.h), and is told only of
// what came with one of them. The blobs of artifacts and URLs are asked for like layers, by their digests and
// with "blobs": true.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "node/runtime/artifact.h"
#include "node/runtime/reference.h"

namespace skerry::supply {

// It is good for this node alone, so who hears it can do nothing with it.
std::string proof_of(std::string_view key, const std::string& node);

// Is a node about to pull an image over the uplink?
enum class Coming { kNo, kWanted, kUnderWay };

struct Offer {
  std::string node;
  bool is_source = false;  // the cluster has said that its word is enough
  // Of the image that has the reference there; empty: none has.
  std::string config{};
  std::string digest{};  // of manifests[0], if the manifests lead to `config` for this machine; else empty
  std::vector<std::string> manifests{};
  // Not empty if the manifests lead to an artifact. Then `config` is the last manifest, because the configuration that
  // the peer has made cannot be verified.
  std::vector<runtime::ArtifactBlob> blobs{};
  size_t proof = 0;  // which of them has opened it
  std::set<std::string> layers{};
  Coming coming = Coming::kNo;
  // It has joined well after this node. A stolen box may have a join token, and so make as many of these as it likes.
  bool is_newcomer = false;
  bool is_foreign = false;  // the image is for another platform, so only a digest can select it

  bool has_image_for_tag() const { return !config.empty() && !is_foreign; }
};
// Of whatever a neighbour has sent.
Offer read_offer(std::string node, std::string_view text);

// Which of them says what `reference` is. A digest proves that by itself. A tag is a claim, which one stolen box must
// not be able to make: it takes a source, or two nodes that are no newcomers, and none of the same rank that says
// otherwise. NotFound where nobody has it, else Forbidden with why.
Result<size_t> believed_offer(const runtime::Reference& reference, const std::vector<Offer>& offers);

// Of those who want one image at the same time, one pulls it and the others get it from him.
bool goes_first(const Offer& other, const std::string& own_name);

}  // namespace skerry::supply
