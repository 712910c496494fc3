#include "node/images/shelf.h"

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/offers.h"
#include "node/runtime/artifact_store.h"
#include "node/runtime/origins.h"

namespace skerry::supply {

LayerFolders layers_to_give(const runtime::ImageStore& store, const std::string& id) {
  LayerFolders folders;
  const std::string text = config_text(store, id).value_or("");
  const auto config = runtime::parse_image_config(text);
  const auto names = store.layers(id);
  const auto missing = store.missing_layers(text);
  if (!config || !names || !missing || names->size() != config->diff_ids.size()) return folders;
  for (size_t i = 0; i < names->size(); ++i)
    if (const std::string folder = store.directory() + "/layers/" + (*names)[i];
        std::ranges::count(*missing, i) == 0 && os::exists(folder + "/recipe"))
      folders[config->diff_ids[i]] = folder;
  return folders;
}

Status give_layer(const LayerFolders& folders, const std::string& diff_id, const runtime::ByteSink& sink) {
  const auto found = folders.find(diff_id);
  if (found == folders.end()) return Error(Reason::kNotFound, "no such layer");
  return runtime::rebuild_tar(found->second + "/recipe", found->second + "/fs", diff_id, sink);
}

std::optional<size_t> Shelf::proof_for(const std::vector<std::string>& keys) const {
  size_t first = proofs_.size();
  for (const std::string& key : keys)
    first = std::min(first, size_t(std::ranges::find(proofs_, proof_of(key, node_)) - proofs_.begin()));
  return first < proofs_.size() ? std::optional(first) : std::nullopt;
}

LayerFolders Shelf::layers() const {
  LayerFolders all;
  for (const runtime::ImageInfo& image : store_.list())
    if (proof_for(runtime::keys_of(store_, image.id))) all.merge(layers_to_give(store_, image.id));
  return all;
}

Result<os::Fd> Shelf::open_blob(const std::string& digest) const {
  for (const runtime::ImageInfo& image : store_.list())
    if (auto fd = runtime::open_artifact_blob(store_, image.id, digest);
        fd && proof_for(runtime::keys_of(store_, image.id)))
      return fd;
  return Error(Reason::kNotFound, "no such layer");
}

Json Shelf::offer(const Json& question) const {
  Json answer;
  std::vector<std::string> wanted = json::strings(json::find(question, "layers"));
  const auto reference = runtime::parse_reference(json::str(question, "reference"));
  const auto image = reference ? store_.find(reference->str()) : std::nullopt;
  if (const auto proof = image ? proof_for(runtime::keys_of(store_, image->id)) : std::nullopt) {
    answer["config"] = config_text(store_, image->id).value_or("");
    answer["proof"] = *proof;
    for (const std::string& name : image->repo_digests)
      if (const auto other = runtime::parse_reference(name);
          other && other->name() == reference->name() && (reference->digest.empty() || name == reference->str()))
        answer["manifests"] = runtime::manifests_of(store_, image->id, other->digest);
    if (auto config = store_.config(image->id)) wanted = std::move(config->diff_ids);
  }
  Json& have = answer["layers"] = Json::array();
  for (const auto& layer : wanted.empty() ? LayerFolders() : layers())
    if (std::ranges::count(wanted, layer.first) > 0) have.push_back(layer.first);
  if (json::boolean(question, "blobs"))
    for (const std::string& digest : wanted)
      if (open_blob(digest)) have.push_back(digest);
  return answer;
}

}  // namespace skerry::supply
