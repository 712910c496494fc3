#include "delivery/fleet/commits/commit_store.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

constexpr char kVersionsPrefix[] = "hub-versions-", kVersionsLabel[] = "skerry.io/hub-versions";

}  // namespace

// The other hubs come first: what this hub finds on its disk, it takes for stored.
Status CommitStore::put(const std::string& name, const Entry& entry) {
  const MutexLock lock(writing_);
  TRY(share(name, entry));
  return trees_.set_root(name, entry.files, entry.note);
}

// A commit that is too large is rolled out all the same. The next leader then needs the repository.
Status CommitStore::share(const std::string& name, const Entry& entry) {
  const Status copied = shared_ != nullptr ? shared_->put(name, entry.files, entry.note) : Status();
  if (copied) return {};
  const std::string message = "cannot copy " + name + " to the other hubs: " + copied.error().message;
  if (!copied.error().is(Reason::kRequestEntityTooLarge)) return internal_error(message);
  LOG_WARN("hub", message);
  return {};
}

Result<CommitStore::Entry> CommitStore::get(const std::string& name) {
  if (shared_ != nullptr && !name.empty() && !trees_.root(name)) TRY(shared_->copy_to(trees_, name));
  const tree::Store::Root root = TRY(trees_.root(name));
  const tree::Tree files = TRY(trees_.load(root.digest));
  return Entry{files, root.note};
}

Result<CommitStore::Entry> CommitStore::get_complete(const std::string& name) {
  Entry entry = TRY(get(name));
  if (std::ranges::all_of(entry.files.files(), [this](const tree::File& file) { return trees_.has(file.digest); }))
    return entry;
  if (shared_ == nullptr) return Error(Reason::kNotFound, "a file of " + name + " is lost");
  TRY(shared_->copy_to(trees_, name));
  return entry;
}

Status CommitStore::keep_only(const std::set<std::string>& revisions) {
  const MutexLock lock(writing_);
  const auto is_kept = [&](const std::string& name) { return revisions.contains(name.substr(0, name.find('+'))); };
  std::set<std::string> names;
  const std::vector<std::string> own = TRY(trees_.roots());
  for (const std::string& name : own) {
    if (is_kept(name)) names.insert(name);
    else TRY(trees_.remove_root(name));
  }
  TRY(trees_.collect());
  TRY(keep_versions(revisions));
  if (shared_ == nullptr) return {};

  // A hub that has been alone, or has run an older version, has commits that the others lack.
  const auto shared = TRY(shared_->roots());
  for (const auto& root : shared)
    if (is_kept(root.first)) names.insert(root.first);
  TRY(shared_->keep_only(names));
  for (const std::string& name : names) {
    if (!shared.contains(name)) TRY(share(name, TRY(get(name))));
    else if (!trees_.root(name)) TRY(shared_->copy_to(trees_, name));
  }
  return {};
}

Status CommitStore::record_version(const std::string& revision, const std::string& part, const std::string& version) {
  if (client_ == nullptr) return {};
  Json map = TRY(read_or_new(*client_, api::kConfigMaps, kVersionsPrefix + revision));
  map["metadata"]["labels"][kVersionsLabel] = revision;
  map["data"][part] = version;
  return write_back(*client_, api::kConfigMaps, map);
}

Result<std::string> CommitStore::recorded_version(const std::string& revision, const std::string& part) {
  if (client_ == nullptr) return std::string();
  return json::str(TRY(read_or_new(*client_, api::kConfigMaps, kVersionsPrefix + revision)), {"data", part});
}

bool CommitStore::has_movable_parts(const std::string& revision) {
  if (client_ == nullptr) return false;
  const auto map = read_or_new(*client_, api::kConfigMaps, kVersionsPrefix + revision);
  if (!map) return true;
  for (const auto& record : json::object_or_empty(json::find(*map, "data")).items())
    if (record.key().size() == kPartKeyLength) return true;
  return false;
}

Status CommitStore::keep_versions(const std::set<std::string>& revisions) {
  if (client_ == nullptr) return {};
  api::Options options;
  options.label_selector = kVersionsLabel;
  const api::List maps = TRY(client_->list(api::kConfigMaps, kSharedNamespace, options));
  for (const api::ObjectPtr& map : maps.items)
    if (!revisions.contains(*api::find_label(map->meta().labels, kVersionsLabel)))
      TRY(client_->remove(api::kConfigMaps, kSharedNamespace, map->meta().name));
  return {};
}

}  // namespace skerry::fleet
