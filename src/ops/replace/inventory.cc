#include "ops/replace/inventory.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "kube/api/copied_volumes.h"
#include "kube/api/estate.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/common/files.h"
#include "node/sync/mirror_store.h"
#include "ops/replace/rows.h"
#include "ops/replace/volume_files.h"

namespace skerry::estate {
namespace {

constexpr std::string_view kLayerKey = "layer/", kVolumeKey = "volume";
constexpr const char* kLayersGroup = "/layers";  // other groups are namespaces
// Files have their times from a clock that ticks: a write in the tick in which they were looked at changes none.
constexpr milliseconds kFileTick{25};
constexpr const char* kUnreadableStamp = "unreadable";
constexpr int kRestsLonger = 10;  // than pods were frozen, or a copy took to fail
constexpr int64_t kSpareForTar = 16 << 20;

std::string file_row(const std::string& data_dir, const std::string& path) {
  const auto text = os::read_file(data_dir + "/" + path, 16 << 20);
  return text && is_estate_file(path) ? row_of(kFileRows, path, *text) : "";
}

}  // namespace

std::vector<std::string> claims_changed_since(const Json& earlier_parts, const Json& parts) {
  std::vector<std::string> claims;
  for (const auto& part : json::object_or_empty(parts).items())
    if (part.key().starts_with(kVolumeKey) &&
        json::str(part.value(), "chunks") != json::str(earlier_parts, {part.key(), "chunks"}))
      claims.push_back(json::str(part.value(), "namespace") + "/" + json::str(part.value(), "claim"));
  return claims;
}

Status Inventory::write_state(const backup::Sink& out, bool passing_too) {
  Status written = out(files_ + images_);
  agent::MirrorStore& store = parts_.store;
  for (const std::string& table : store.tables())
    store.for_each(table, [&](const std::string& key, std::string value) {
      if (parts_.volumes_only && !is_volume_row(table, key)) return;
      if (written && (passing_too || !is_passing_row(table, key))) written = out(row_of(table, key, value));
    });
  return written;
}

void Inventory::look_at_files() {
  for (const char* path : kEstateFiles) files_ += file_row(parts_.data_dir, path);
  for (const std::string& name : agent::list_directory(parts_.data_dir + "/" + kStaticPodFiles))
    files_ += file_row(parts_.data_dir, kStaticPodFiles + name);
}

void Inventory::look_at_images() {
  const std::set<std::string> used = parts_.images_in_use();
  const Json index =
      json::parse_json(os::read_file(parts_.data_dir + "/images/images.json").value_or("")).value_or(Json());
  for (const Json& image : json::list_of(index, "images")) {
    const std::string id = json::str(image, "id");
    if (!used.contains(id) && !json::boolean(image, "pinned") && !json::find(image, "digests").empty()) continue;
    images_ += file_row(parts_.data_dir, kImageConfigFiles + id.substr(id.find(':') + 1));
    for (const std::string& layer : json::strings(json::find(image, "layers"))) {
      Json& part = now_[std::string(kLayerKey) + layer];
      part["stamp"] = layer;
      part["group"] = kLayersGroup;
    }
  }
}

void Inventory::look_at_state(const Holding& holding) {
  Json about;
  for (const auto& setting : holding.value.items())
    if (setting.key() != "deed" && setting.key() != "secret") about["holding"][setting.key()] = setting.value();
  const Json joined = read_note(parts_.data_dir + "/agent/identity.json");
  for (const char* told : {"serverCA", "clientCA", "clusterIDs", "tokenCA", "config"})
    if (joined.contains(told)) about["cluster"][told] = joined[told];
  files_ = row_of(kAboutRows, "", json::dump(about));
  if (!parts_.volumes_only) look_at_files();
  const std::string from = auth::sha256_hex(files_) + std::to_string(parts_.store.changes());
  if (std::exchange(looked_, from) == from) return;

  now_ = Json::object();
  images_.clear();
  if (!parts_.volumes_only) look_at_images();
  crypt::Sha256 hash;
  (void)write_state([&](std::string_view row) { return hash.add(row), Status(); }, false);
  now_["state"]["stamp"] = base64url_encode(hash.bytes());
  for (const auto& [note, text] : parts_.state.list(agent::state_keys::kReplicatedVolumes)) {
    Json part = json::parse_json(text).value_or(Json::object());
    if (!part.contains("id")) continue;  // it is replicated no more
    part["group"] = json::str(part, "namespace");
    now_[std::string(kVolumeKey) + note.substr(std::string_view(agent::state_keys::kReplicatedVolumes).size())] =
        std::move(part);
  }
}

// A mirror may lose notes. A volume that was copied and is still on the disk goes on being copied.
void Inventory::recall_volumes(const Json& before) {
  for (const auto& part : json::object_or_empty(before).items()) {
    if (!part.key().starts_with(kVolumeKey) || now_.contains(part.key())) continue;
    const std::string path = part.key().substr(kVolumeKey.size());
    if (!parts_.state.get(agent::state_keys::kReplicatedVolumes + path) &&
        (os::exists(path) || os::exists(path + ".img")))
      (now_[part.key()] = part.value()).erase("chunks");
  }
}

// One whose data is not there has no stamp: its disk may be missing, so its copy stays.
void Inventory::look_at_volumes() {
  for (auto& part : now_.items()) {
    if (!part.key().starts_with(kVolumeKey)) continue;
    const std::string path = part.key().substr(kVolumeKey.size());
    auto& [of_disk, of_files] = resting_[path];
    if (of_disk.empty() || of_disk != resting_stamp(path)) {
      auto root = open_volume(path, parts_.data_dir + "/agent/estate/mount");
      of_files = root ? stamp_of_files(root->get()) : root.error().is(Reason::kNotFound) ? "" : kUnreadableStamp;
      const bool rested = root && !resting_stamp(path).empty();
      if (root) root->reset();  // which writes to a disk file
      of_disk = rested ? resting_stamp(path) : "";
    }
    part.value()["stamp"] = of_files;
  }
  for (auto at = resting_.begin(); at != resting_.end();)
    at = now_.contains(std::string(kVolumeKey) + at->first) ? std::next(at) : resting_.erase(at);
}

bool Inventory::rests(const std::string& group) const {
  const auto rest = rests_.find(group);
  return rest != rests_.end() && parts_.clock.mono() < rest->second.until;
}

bool Inventory::differs_from(const Json& before, const Holding& holding) {
  look_at_state(holding);
  recall_volumes(before);
  look_at_volumes();
  bool differs = false;
  for (const auto& part : json::object_or_empty(before).items()) differs = differs || !now_.contains(part.key());
  for (const auto& part : now_.items()) {
    const std::string stamp = json::str(part.value(), "stamp"), group = json::str(part.value(), "group");
    const bool is_due = !stamp.empty() && stamp != json::str(before, {part.key(), "stamp"});
    differs = differs || ((is_due || (rests_.contains(group) && !rests_[group].trouble.empty())) && !rests(group));
  }
  return differs;
}

Status Inventory::copy_volume(Deposit& deposit, const std::string& key, Json& part, int root) {
  if (json::str(part, "stamp") == stamp_of_files(root) && deposit.all_have(part)) return {};
  ::syncfs(root);  // from now on a write to a mapped file changes its time
  part = now_[key];
  part["stamp"] = stamp_of_files(root);
  part["time"] = format_rfc3339(parts_.clock.now());
  part["mayBeEmpty"] = may_be_empty(root);
  sleep_for(kFileTick);
  const int64_t spare = std::min(json::integer(part, "bytes"), int64_t{1} << 60) + kSpareForTar;
  auto ids = deposit.add(
      [&](const backup::Sink& out) -> Status { return TRY(backup::pack_volume(root, spare, out)), Status(); }, false);
  if (!ids) ids.error().message = "claim " + json::str(part, "claim") + ": " + ids.error().message;
  part["chunks"] = TRY(std::move(ids));
  return {};
}

Status Inventory::copy_volumes(Deposit& deposit, const std::string& ns, const Holding& holding, Json& parts) {
  std::map<std::string, os::Fd> roots;
  std::set<std::string> ids;
  for (const auto& part : now_.items()) {
    if (json::str(part.value(), "group") != ns || json::str(part.value(), "stamp").empty()) continue;
    roots[part.key()] = TRY(open_volume(part.key().substr(kVolumeKey.size()), parts_.data_dir + "/agent/estate/mount"));
    ids.insert(json::str(part.value(), "id"));
  }
  const auto copy_all = [&]() -> Result<bool> {  // has none changed meanwhile?
    for (const auto& [key, root] : roots) TRY(copy_volume(deposit, key, parts[key], root.get()));
    for (const auto& [key, root] : roots)
      if (json::str(parts[key], "stamp") != stamp_of_files(root.get())) return false;
    return true;
  };
  if (TRY(copy_all())) return {};
  {
    const auto frozen = TRY(parts_.freeze(ns, ids));
    const MonoTime began = SystemClock().mono();
    deposit.set_deadline(began + milliseconds(json::integer(holding.value, "freezeMs")));
    const Result<bool> still = copy_all();
    frozen_for_ = SystemClock().mono() - began;
    deposit.set_deadline(MonoTime::max());
    if (!TRY(Result<bool>(still))) return Error(Reason::kConflict, "a process that cannot be frozen is writing to it");
  }
  Status sent = deposit.send();
  if (sent) return sent;
  // What was read while the pods were frozen is sent together, so the error may be about any of their volumes.
  std::vector<std::string> claims;
  for (const auto& [key, root] : roots) claims.push_back(json::str(parts[key], "claim"));
  sent.error().message = "claim " + join(claims, " or ") + ": " + sent.error().message;
  return sent;
}

Status Inventory::copy_layers(Deposit& deposit, Json& parts) {
  Status all;
  for (const auto& wanted : now_.items()) {
    if (!wanted.key().starts_with(kLayerKey) || deposit.all_have(json::find(parts, wanted.key()))) continue;
    const std::string folder = parts_.data_dir + "/images/layers/" + wanted.key().substr(kLayerKey.size());
    const os::Fd root(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    const auto ids = deposit.add(
        [&](const backup::Sink& out) -> Status {
          return TRY(backup::pack_volume(root.get(), INT64_MAX / 2, out, true)), Status();
        },
        false);
    if (!ids) all = ids.error();
    else (parts[wanted.key()] = wanted.value())["chunks"] = *ids;
  }
  return all;
}

Result<Json> Inventory::copy_into(Deposit& deposit, const Json& before, const Holding& holding) {
  Json parts = Json::object();
  std::set<std::string> groups;
  for (const auto& part : now_.items()) {
    // A volume that is lost here stays in the manifest even if no reachable peer has all of it. Otherwise the peers
    // would delete what is left of its only copy.
    const std::string stamp = json::str(part.value(), "stamp");
    const Json& old = json::find(before, part.key());
    const bool is_lost = (stamp.empty() || stamp == kUnreadableStamp) && old.contains("chunks");
    if (is_lost || deposit.some_have(old)) parts[part.key()] = old;
    if (part.key() != "state") groups.insert(json::str(part.value(), "group"));
  }
  std::erase_if(rests_, [&](const auto& rest) { return !groups.contains(rest.first); });
  // Volumes first: an image can be fetched again. A group is all new or all as it was.
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
    bool whole = true;
    for (const auto& part : parts.items())
      whole = whole && (json::str(part.value(), "group") != *group || deposit.all_have(part.value()));
    if (rests(*group) && whole) continue;
    const MonoTime began = parts_.clock.mono();
    Json next = parts;
    const bool layers = *group == kLayersGroup;
    const Status copied = layers ? copy_layers(deposit, parts) : copy_volumes(deposit, *group, holding, next);
    if (copied && !layers) parts = std::move(next);
    if (!deposit.has_keepers()) return copied ? deposit.send().error() : copied.error();
    const MonoTime ended = parts_.clock.mono();
    Rest& rest = rests_[*group];
    // What has failed has written to the keepers' flash for nothing.
    rest.until = ended + kRestsLonger * (copied ? std::exchange(frozen_for_, {}) : ended - began + holding.every());
    rest.trouble = copied ? "" : (layers ? "images" : "volumes of namespace " + *group) + ": " + copied.error().message;
  }
  Json& state = parts["state"] = now_["state"];
  state["chunks"] = TRY(deposit.add([this](const backup::Sink& out) { return write_state(out, true); }, true));
  return parts;
}

std::string Inventory::copied_volumes(const Json& parts) const {
  std::vector<std::string> digests;
  for (const auto& part : json::object_or_empty(parts).items()) {
    const auto rest = rests_.find(json::str(part.value(), "group"));
    if (part.key().starts_with(kVolumeKey) && (rest == rests_.end() || rest->second.trouble.empty()))
      digests.push_back(api::estate::volume_digest(part.key().substr(kVolumeKey.size())));
  }
  std::ranges::sort(digests);
  return join(digests, ",");
}

std::string Inventory::trouble() const {
  std::vector<std::string> all;
  for (const auto& [group, rest] : rests_)
    if (!rest.trouble.empty() && all.size() < 3) all.push_back(rest.trouble.substr(0, 300));
  return join(all, "; ");
}

}  // namespace skerry::estate
