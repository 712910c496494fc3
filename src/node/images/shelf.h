// Shelf: what this node has of images, as far as somebody may have it who proves these keys. Reads the disk.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/runtime/image_store.h"

namespace skerry::supply {

// The folders of layers by their diff ids.
using LayerFolders = std::map<std::string, std::string>;
// Those of an image that are sound and have a recipe; those unpacked by older versions have none.
LayerFolders layers_to_give(const runtime::ImageStore& store, const std::string& id);
Status give_layer(const LayerFolders& folders, const std::string& diff_id, const runtime::ByteSink& sink);

class Shelf {
 public:
  Shelf(const runtime::ImageStore& store, std::string node, std::vector<std::string> proofs)
      : store_(store), node_(std::move(node)), proofs_(std::move(proofs)) {}

  // Which proof is of one of these keys.
  std::optional<size_t> proof_for(const std::vector<std::string>& keys) const;
  LayerFolders layers() const;
  // A blob of an artifact or a URL.
  Result<os::Fd> open_blob(const std::string& digest) const;
  // The answer to a question (offers.h), but for what is coming.
  Json offer(const Json& question) const;

 private:
  const runtime::ImageStore& store_;
  const std::string node_;
  const std::vector<std::string> proofs_;
};

}  // namespace skerry::supply
