#include "ops/replace/peer_guard.h"

#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "ops/replace/chunks.h"
#include "ops/replace/lineage.h"
#include "ops/replace/shelf.h"

namespace skerry::estate {
namespace {

constexpr uint64_t kLeastSuspectLoss = 1 << 20;

Result<std::vector<int64_t>> numbers_set_aside(const std::string& shelf_directory) {
  std::vector<int64_t> numbers;
  for (const std::string& name : TRY(os::list_if_present(shelf_directory + "/aside")))
    if (const auto number = parse_int(name.substr(0, name.find('.'))); number && name.ends_with(".json"))
      numbers.push_back(*number);
  return numbers;
}

}  // namespace

Status PeerGuard::suspect(const Statement& head) const {
  return os::write_file_atomic(dir_ + "/suspect", backup_number(head.says), 0600);
}

uint64_t PeerGuard::bytes_of(std::string_view ids) const {
  const std::vector<std::string> listed = ids_in(ids);
  uint64_t bytes = 0;
  for (const std::string& id : std::set<std::string>(listed.begin(), listed.end()))
    if (struct stat st{}; is_chunk_id(id) && ::stat((dir_ + "/chunks/" + id).c_str(), &st) == 0)
      bytes += static_cast<uint64_t>(st.st_size);
  return bytes;
}

Status PeerGuard::examine(const Statement& before, std::string_view ids,
                          std::optional<uint64_t> bytes_at_restart) const {
  for (const Json& entry : json::list_of(before.says, "aside")) TRY(set_aside(entry));
  if (TRY(os::read_if_present(dir_ + "/suspect")) == backup_number(before.says)) return set_aside(aside_entry(before));
  if (!bytes_at_restart) return {};
  const std::string retained = TRY(retained_ids());
  const uint64_t bytes = bytes_of(retained + std::string(ids));
  const bool shrinks = bytes + std::max(*bytes_at_restart / 4, kLeastSuspectLoss) <= *bytes_at_restart;
  return shrinks ? set_aside(aside_entry(before)) : Status();
}

bool PeerGuard::has(const Json& head_or_entry) const {
  return os::exists(dir_ + "/aside/" + backup_number(head_or_entry) + ".json");
}

// The peer does not know which objects belong to the generation, so it keeps all.
Status PeerGuard::set_aside(const Json& entry) const {
  const std::string path = dir_ + "/aside/" + backup_number(entry);
  if (has(entry)) return {};
  if (entries().size() >= kMostSetAside)
    return Error(Reason::kConflict, "it has too many backups that await a decision");
  if (Status linked = Shelf(dir_).link_chunks(path + ".links"); !linked && !linked.error().is(Reason::kNotImplemented))
    return linked;
  TRY(os::write_file_atomic(path + ".ids", TRY(Shelf(dir_).list()), 0600));
  return os::write_file_atomic(path + ".json", json::dump(entry), 0600);
}

Result<std::string> PeerGuard::linked_object(const std::string& id) const {
  for (const Json& entry : entries())
    if (auto object = os::read_file(dir_ + "/aside/" + backup_number(entry) + ".links/" + id, kLargestSealed))
      return object;
  return Error(Reason::kNotFound, "the backup peer cannot read this chunk");
}

void PeerGuard::remove_unlisted_links() const {
  const std::vector<std::string> names = os::list_directory(dir_ + "/aside").value_or(std::vector<std::string>());
  for (const std::string& name : names)
    if (name.ends_with(".links") && std::ranges::count(names, name.substr(0, name.find('.')) + ".json") == 0)
      (void)os::remove_tree(dir_ + "/aside/" + name);
}

Result<std::string> PeerGuard::retained_ids() const {
  std::string ids;
  for (const int64_t number : TRY(numbers_set_aside(dir_))) {
    const std::string listed = TRY(os::read_file(dir_ + "/aside/" + std::to_string(number) + ".ids"));
    for (const std::string& id : ids_in(listed))
      if (TRY(os::is_present(dir_ + "/chunks/" + id))) ids += id;
  }
  return ids;
}

Json PeerGuard::entries() const {
  Json all = Json::array();
  for (const int64_t number : numbers_set_aside(dir_).value_or(std::vector<int64_t>())) {
    const std::string path = dir_ + "/aside/" + std::to_string(number) + ".json";
    const Json entry = json::parse_json(os::read_file(path).value_or("")).value_or(Json());
    all.emplace_back(json::object_or_empty(entry))["serial"] = number;  // A read error must not hide the entry.
  }
  return all;
}

void PeerGuard::discard(int64_t number) const {
  const std::string path = dir_ + "/aside/" + std::to_string(number);
  if (!os::exists(path + ".json") || !os::remove_file(path + ".json")) return;
  (void)os::remove_file(path + ".ids");
  remove_unlisted_links();
}

}  // namespace skerry::estate
