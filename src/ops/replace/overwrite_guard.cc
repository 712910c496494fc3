#include "ops/replace/overwrite_guard.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "ops/replace/keeper.h"
#include "ops/replace/lineage.h"
#include "ops/replace/pins.h"

namespace skerry::estate {
namespace {

std::string generation_of_head(const Statement& head) {
  return generation_of(head.deed, json::integer(head.says, "serial"));
}

}  // namespace

std::string describe_unique_backup(const std::string& peer, const Json& entry, const Holding& holding) {
  const Deed deed = head_of_entry(entry).deed;
  const std::string number = backup_number(entry), host = peer == holding.name() ? "node " + deed.name : "this host";
  return "backup " + number + " on " + peer + ", made at " + json::str(entry, "time") + ", may have data that " + host +
         " lacks, and is kept. To go back to it, " +
         (holding.honours(deed) ? "" : "enable the previous recovery code again and ") + "reinstall " + host +
         (peer == holding.name() ? " in this version" : "") + " with `--replace " + deed.name + " --replace-from " +
         peer + ":" + number + "`. To discard it, run `kubectl annotate --overwrite node " + holding.name() + " " +
         kDiscardBackup + "=" + number + "`";
}

OverwriteGuard::OverwriteGuard(Caller& caller, const Holding& holding, Json& ledger, const std::string& discarded)
    : caller_(caller), holding_(holding), ledger_(ledger) {
  if (parse_int(discarded)) ledger_["discarded"][discarded] = true;
  if (!ledger_["pins"].is_object()) ledger_["pins"] = Json::object();
  const Json unique = std::exchange(ledger_["unique"], Json::object());
  for (const auto& member : holding.members().items()) note_unique(member.key(), json::list_of(unique, member.key()));
  // They differ if an earlier release has made the last generation.
  const std::string generation = json::str(ledger_, "generation");
  if (generation.empty() || generation == json::str(ledger_, "source")) return;
  const size_t slash = generation.find('/');
  extend_lineage(ledger_["lineage"], generation.substr(0, slash), parse_int(generation.substr(slash + 1)).value_or(0));
  ledger_["source"] = generation;
  if (generation.substr(0, slash) != holding.holder.deed.salt)  // It has not kept the key of those parts.
    ledger_["parts"] = portable_volumes(ledger_["parts"], "");
}

bool OverwriteGuard::is_cleared(const std::string& peer, const std::string& generation) const {
  return generation.empty() || generation == json::str(ledger_, "source") ||
         generation == json::str(ledger_, {"cleared", peer});
}

void OverwriteGuard::note_unique(const std::string& peer, const Json& entries) {
  ledger_["unique"].erase(peer);
  for (const Json& entry : entries) {
    const std::string number = backup_number(entry);
    if (!entry.is_object() || entry.contains("fallback") || json::find(ledger_, "discarded").contains(number)) continue;
    const bool is_pinned = entry.contains("pinned") && json::find(ledger_, {"pins", number}) != Json::object();
    if (is_pinned || !is_superseded(head_of_entry(entry), json::find(ledger_, "lineage"), Json()))
      ledger_["unique"][peer].push_back(entry);
  }
}

// Pins the last generation. After a power cut, a peer can have a later one than the ledger.
void OverwriteGuard::pin(const std::string& key, const Json& release) {
  const std::string source = json::str(ledger_, "source");
  const int64_t serial = parse_int(source.substr(source.find('/') + 1)).value_or(0);
  std::vector<std::string> numbers{std::to_string(serial)};
  for (const auto& [peer, head] : heads_)
    if (head && json::integer(head->says, "serial") > serial) numbers.push_back(backup_number(head->says));
  for (const std::string& number : numbers)  // A pin that only a person may release stays so.
    if (release.empty() || !ledger_["pins"][number].contains(key)) ledger_["pins"][number][key] = release;
}

bool OverwriteGuard::update_pins(const Json& local) {
  release_pins(ledger_["pins"], local, json::find(ledger_, "parts"), holding_.holder.deed.salt);
  const std::vector<std::string> keys = volumes_rolled_back(local, json::find(ledger_, "parts"));
  for (const std::string& key : keys) {
    pin(key, Json::object());
    ledger_["parts"][key].erase("copyNumber");
  }
  return !keys.empty();
}

// A damaged head does not take the generations that were set aside with it.
Result<Json> OverwriteGuard::surviving_entries(const Neighbour& peer) {
  Json entries = Json::array();
  if (!protects(peer.name)) return entries;
  const Statement stored = TRY(caller_.call_member(holding_, peer, "list"));
  for (const Json& entry : json::list_of(ledger_["unique"], peer.name))
    if (stored.payload.find(json::str(entry, "manifest").substr(0, kIdLetters)) != std::string::npos)
      entries.push_back(entry);
  return entries;
}

Result<std::string> OverwriteGuard::examine(const Neighbour& peer, const Json& local, const std::string& greeted) {
  const std::optional<Statement> head = TRY(read_head(caller_, holding_, peer));
  // Unlike a greeting, "not found" is not signed.
  if (!head && !greeted.empty()) return Error(Reason::kConflict, "keeper " + peer.name + " has lost the backup");
  Json entries = head ? json::list_of(head->says, "aside") : TRY(surviving_entries(peer));
  if (head && !is_cleared(peer.name, generation_of_head(*head))) {
    const int64_t serial = json::integer(head->says, "serial");
    if (head->deed.key == holding_.holder.deed.key && serial > json::integer(ledger_, "serial"))
      ledger_["serial"] = serial;
    if (TRY(has_unique_data(peer, *head, local))) entries.push_back(aside_entry(*head));
    else ledger_["cleared"][peer.name] = generation_of_head(*head);
  }
  note_unique(peer.name, entries);
  heads_[peer.name] = head;
  return head ? generation_of_head(*head) : "";
}

// Volumes that the ledger lacks are added to it, if they are unchanged or lost here.
Result<bool> OverwriteGuard::has_unique_data(const Neighbour& peer, const Statement& head, const Json& local) {
  if (is_superseded(head, json::find(ledger_, "lineage"), json::find(ledger_, "parts"))) return false;
  if (head.deed.key != holding_.holder.deed.key) return true;
  const Json manifest = TRY(read_manifest(caller_, holding_.holder, peer));
  if (manifest.is_null()) return true;
  Json parts = json::object_or_empty(json::find(ledger_, "parts"));
  bool is_unique = false;
  for (const auto& part : json::object_or_empty(json::find(manifest, "parts")).items()) {
    const std::string& key = part.key();
    if (!is_volume_key(key) || content_digest(part.value()) == content_digest(json::find(parts, key))) continue;
    const std::string stamp = json::str(local, {key, "stamp"});
    if (stamp.empty() ? !local.contains(key) || parts.contains(key) : stamp != files_stamp_of(part.value()))
      is_unique = true;
    const bool is_newer = !stamp.empty() && json::str(part.value(), "time") > json::str(parts, {key, "time"});
    if (is_newer || !parts.contains(key)) newer_parts_[key] = part.value();
    if (!parts.contains(key)) parts[key] = part.value();
  }
  if (is_unique) return true;
  ledger_["parts"] = std::move(parts);
  if (!ledger_.contains("lineage")) ledger_["lineage"] = json::object_or_empty(json::find(manifest, "lineage"));
  return false;
}

Json OverwriteGuard::base_parts() const {
  Json parts = json::object_or_empty(json::find(ledger_, "parts"));
  for (const auto& part : newer_parts_.items()) parts[part.key()] = part.value();
  return parts;
}

void OverwriteGuard::preserve(Deposit& deposit, const Json& local, Json& parts) {
  const std::string& host = holding_.holder.deed.salt;
  for (const std::string& key : volumes_left_behind(ledger_["pins"], local, base_parts(), parts, host))
    pin(key, {{"host", host}, {"stamp", json::str(parts, {key, "stamp"})}});
  for (const Neighbour& peer : deposit.keepers())
    if (const Status kept = preserve_on(peer, deposit, parts); !kept) deposit.drop(peer.name, kept.error());
}

Status OverwriteGuard::preserve_on(const Neighbour& peer, Deposit& deposit, Json& parts) {
  const std::optional<Statement>& head = heads_.at(peer.name);
  Json entries = json::list_of(ledger_["unique"], peer.name);
  const auto is_head = [&](const Json& entry) { return backup_number(entry) == backup_number(head->says); };
  const Json discarded = json::object_or_empty(json::find(ledger_, "discarded"));
  if (head) inherit_pins(ledger_["pins"], json::integer(head->says, "serial"), discarded);
  if (head && !json::find(ledger_, {"pins", backup_number(head->says)}).empty() &&
      std::none_of(entries.begin(), entries.end(), is_head)) {
    entries.emplace_back(aside_entry(*head))["pinned"] = true;
    note_unique(peer.name, entries);
    entries = json::list_of(ledger_["unique"], peer.name);
  }
  const auto is_lacking = [&](const Json& part) {
    return part.contains("incomplete") && !deposit.has_all_of(peer.name, part);
  };
  if (head && std::any_of(parts.begin(), parts.end(), is_lacking)) {
    for (const Json& entry : json::list_of(head->says, "aside"))
      if (entry.contains("fallback")) entries.push_back(entry);
    if (generation_of_head(*head) != json::str(ledger_, "source") || !newer_parts_.empty()) {
      if (head->deed.key == holding_.holder.deed.key) TRY(keep_earlier_copies_on(peer, deposit, parts));
      else entries.emplace_back(aside_entry(*head))["fallback"] = true;  // Only an heir can read its manifest.
    }
  }
  if (entries.size() > kMostSetAside)
    return Error(Reason::kConflict, "keeper " + peer.name + " has too many backups that await a decision");
  for (const Json& entry : entries) TRY(deposit.set_aside(peer.name, entry));
  return {};
}

Status OverwriteGuard::keep_earlier_copies_on(const Neighbour& peer, const Deposit& deposit, Json& parts) {
  const Json manifest = TRY(read_manifest(caller_, holding_.holder, peer));
  Json stored = portable_volumes(json::find(manifest, "parts"), holding_.holder.secret);
  for (auto& volume : stored.items()) {
    const Json& current = json::find(parts, volume.key());
    if (!current.contains("incomplete") || deposit.has_all_of(peer.name, current)) continue;
    Json copy = volume.value();
    if (!deposit.has_all_of(peer.name, copy)) copy = json::find(volume.value(), {"earlier", peer.name});
    if (!copy.is_object()) continue;
    copy.erase("earlier");
    parts[volume.key()]["earlier"][peer.name] = std::move(copy);
  }
  return {};
}

std::string unique_backup_message(const Json& ledger, const Json& local, const Holding& holding) {
  const std::string& host = holding.holder.deed.salt;
  Json pins = json::object_or_empty(json::find(ledger, "pins"));
  release_pins(pins, local, json::find(ledger, "parts"), host);  // The ledger follows only with the next attempt.
  std::map<int64_t, std::pair<std::string, Json>, std::greater<>> backups;  // The peer and the entry, by number.
  for (const auto& member : holding.members().items())
    for (const Json& entry : json::list_of(json::find(ledger, "unique"), member.key()))
      if (!awaits_only_restores(json::find(pins, backup_number(entry)), local, host) ||
          !is_superseded(head_of_entry(entry), json::find(ledger, "lineage"), Json()))
        backups.try_emplace(json::integer(entry, "serial"), member.key(), entry);
  std::string message;
  for (const auto& [number, backup] : backups) {
    const auto& [peer, entry] = backup;
    if (message.empty()) message = describe_unique_backup(peer, entry, holding);
    else message += ". Also kept: " + peer + ":" + std::to_string(number) + " of " + json::str(entry, "time");
  }
  return message;
}

}  // namespace skerry::estate
