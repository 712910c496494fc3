#include "node/volumes/local_inventory.h"

#include <sys/stat.h>

#include <algorithm>
#include <vector>

#include "kube/api/volume_inventory.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/volumes/data_guard.h"

namespace skerry::agent {
namespace {

bool has_data_at_rest(const std::string& path, const std::string& note) {
  struct stat file {};
  if (::stat((path + ".img").c_str(), &file) == 0) return file.st_size > 0;
  const Result<os::Fd> root = open_volume_root(path);
  if (!root) return false;
  return !is_empty_volume(root->get()).value_or(true) ||
         restore_stage(path).value_or(RestoreStage::kFilling) != RestoreStage::kNone ||
         !has_lost_files(empty_volume_at_rest(data_mark(root->get()), note));
}

}  // namespace

LocalInventory::LocalInventory(const std::string& storage_directory, NodeState& state)
    : since_(state.get(state_keys::kVolumesSince).value_or("")) {
  std::map<std::string, std::string> notes;  // By path.
  for (const auto& [key, note] : state.list(state_keys::kVolumesMade))
    notes[key.substr(std::string_view(state_keys::kVolumesMade).size())] = note;
  for (std::string name : list_directory(storage_directory)) {
    if (name.ends_with(".img")) name.resize(name.rfind('.'));
    const std::string path = clean_path(storage_directory + "/" + name);
    // This leaves out the other files of a noted volume, and those of one that is being created.
    const auto is_same = [&](const auto& noted) { return path.starts_with(noted.first); };
    if (name.starts_with("pvc-") && std::ranges::none_of(notes, is_same) && has_data_at_rest(path, ""))
      has_data_[name] = true;
  }
  for (const auto& [path, note] : notes)
    if (const std::string name = path.substr(path.rfind('/') + 1); name.starts_with("pvc-"))
      has_data_[name] = has_data_at_rest(path, note);
}

Json LocalInventory::changed_annotations(const Json& node) const {
  namespace inventory = api::volume_inventory;
  constexpr size_t kMostListed = 1000;
  std::vector<std::string> present, absent;
  for (const auto& [name, has_data] : has_data_) {
    std::vector<std::string>& ids = has_data ? present : absent;
    if (const std::string id = inventory::id_of(name); is_dns_label(id) && ids.size() < kMostListed) ids.push_back(id);
  }
  Json changes = Json::object();
  const auto set = [&](const char* key, const std::string& value) {
    if (json::str(node, {"metadata", "annotations", key}) != value) changes[key] = value.empty() ? Json() : Json(value);
  };
  set(inventory::kPresent, join(present, ","));
  set(inventory::kAbsent, join(absent, ","));
  set(inventory::kSince, present.size() < kMostListed ? since_ : "");
  return changes;
}

// The name of a claim's first volume has its UID, and so has the name of each staging claim.
bool LocalInventory::has_volume_of(const std::string& claim_uid) const {
  return std::ranges::any_of(has_data_, [&](const auto& volume) {
    return volume.first.starts_with("pvc-" + claim_uid + "_") ||
           volume.first.ends_with("_" + api::volume_data::staging_claim_name(claim_uid));
  });
}

}  // namespace skerry::agent
