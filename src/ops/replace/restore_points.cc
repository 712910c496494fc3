#include "ops/replace/restore_points.h"

#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/replace/chunks.h"
#include "ops/replace/lineage.h"
#include "ops/replace/shelf.h"

namespace skerry::estate {
namespace {

constexpr size_t kMostRestorePoints = 32;
constexpr int kMostBeforeFailedUploads = 64;  // All entries must fit in one Statement.

}  // namespace

std::vector<std::string> RestorePoints::numbers() const {
  return os::list_directory(path_of("")).value_or(std::vector<std::string>());
}

bool RestorePoints::has_failed_upload() const { return has_failed_upload_ || os::exists(failure_path()); }

void RestorePoints::note_failed_upload() {
  has_failed_upload_ = true;
  if (!os::exists(failure_path())) (void)os::write_file_atomic(failure_path(), "", 0600);
}

void RestorePoints::note_commit() {
  has_failed_upload_ = false;
  if (os::exists(failure_path())) (void)os::remove_file(failure_path());
}

void RestorePoints::pin_newest() const {
  std::vector<Json> all = entries();
  if (all.empty() || is_before_failed_upload(all.back())) return;
  all.back()["beforeFailedUpload"] = true;
  (void)os::write_file_atomic(path_of(backup_number(all.back())) + "/entry.json", json::dump(all.back()), 0600);
}

bool RestorePoints::is_full() const {
  return std::ranges::count_if(entries(), is_before_failed_upload) >= kMostBeforeFailedUploads;
}

Status RestorePoints::add(const Statement& head) const {
  Json entry = aside_entry(head);
  if (is_full()) return Error(Reason::kConflict, "too many were followed by an incomplete backup");
  if (has_failed_upload()) entry["beforeFailedUpload"] = true;
  const std::string path = path_of(backup_number(entry));
  TRY(Shelf(shelf_).link_chunks(path));
  TRY(os::write_file_atomic(path + "/entry.json", json::dump(entry), 0600));
  TRY(os::sync_directory(path_of("")));
  if (evictable().size() >= kMostRestorePoints) discard_oldest();
  return {};
}

std::vector<Json> RestorePoints::entries() const {
  std::vector<Json> all;
  for (const std::string& number : numbers()) {
    const auto text = os::read_file(path_of(number) + "/entry.json");
    if (!text && text.error().is(Reason::kNotFound)) continue;
    Json entry = json::parse_json(text.value_or("")).value_or(Json());
    // A damaged entry must not release its objects.
    if (!entry.is_object()) entry = {{"serial", parse_int(number).value_or(0)}, {"beforeFailedUpload", true}};
    all.push_back(std::move(entry));
  }
  // A replacement can have lower serials.
  std::ranges::sort(all, {}, [](const Json& entry) {
    return std::pair(head_of_entry(entry).deed.epoch, json::integer(entry, "serial"));
  });
  return all;
}

Result<std::string> RestorePoints::object(const std::string& id) const {
  for (const std::string& number : numbers())
    if (auto object = os::read_file(path_of(number) + "/" + id, kLargestSealed)) return object;
  return Error(Reason::kNotFound, "the backup peer cannot read this chunk");
}

void RestorePoints::discard(int64_t number) const {
  const std::string path = path_of(std::to_string(number));
  if (!os::exists(path) || !os::remove_file(path + "/entry.json")) return;
  LOG_INFO("estate", "removing the restore point " << path);
  (void)os::remove_tree(path);
}

void RestorePoints::age_by(std::chrono::hours elapsed) const {
  for (const std::string& number : numbers()) {
    const std::string path = path_of(number) + "/entry.json";
    const auto text = os::read_file(path);
    if (!text && !text.error().is(Reason::kNotFound)) continue;
    Json entry = json::parse_json(text.value_or("")).value_or(Json());
    if (is_before_failed_upload(entry) || (text && !entry.is_object())) continue;
    const auto age = std::chrono::hours(json::integer(entry, "hours")) + elapsed;
    if (!entry.is_object()) {
      (void)os::remove_tree(path_of(number));
    } else if (age > kRestorePointLifetime) {
      discard(json::integer(entry, "serial"));
    } else {
      entry["hours"] = static_cast<int64_t>(age.count());
      (void)os::write_file_atomic(path, json::dump(entry), 0600);
    }
  }
}

std::vector<Json> RestorePoints::evictable() const {
  std::vector<Json> all = entries();
  if (!all.empty()) all.pop_back();
  std::erase_if(all, is_before_failed_upload);
  return all;
}

bool RestorePoints::discard_oldest() const {
  const std::vector<Json> all = evictable();
  if (!all.empty()) discard(json::integer(all.front(), "serial"));
  return evictable().size() < all.size();
}

void RestorePoints::shrink_to(uint64_t bytes) const {
  const std::vector<Json> candidates = evictable();
  if (candidates.empty()) return;
  const auto listed = Shelf(shelf_).list();
  if (!listed) return;
  std::vector<Json> all = entries();
  std::ranges::reverse(all);
  const std::vector<std::string> on_shelf = ids_in(*listed);
  std::set<std::string> counted(on_shelf.begin(), on_shelf.end());
  uint64_t needed = 0;
  for (const Json& entry : all) {
    const std::string path = path_of(backup_number(entry)) + "/";
    for (const std::string& id : os::list_directory(path).value_or(std::vector<std::string>()))
      if (struct stat st{}; is_chunk_id(id) && counted.insert(id).second && ::stat((path + id).c_str(), &st) == 0)
        needed += static_cast<uint64_t>(st.st_size);
    if (needed > bytes && std::ranges::count(candidates, entry) > 0) discard(json::integer(entry, "serial"));
  }
}

}  // namespace skerry::estate
