#include "ops/replace/overwrite_guard.h"

#include "lib/base/strings.h"
#include "ops/replace/keeper.h"
#include "ops/replace/lineage.h"

namespace skerry::estate {
namespace {

std::string generation_of_head(const Statement& head) {
  return generation_of(head.deed, json::integer(head.says, "serial"));
}

std::string describe_unique_backup(const std::string& peer, const Statement& head, const Holding& holding) {
  const std::string number = std::to_string(json::integer(head.says, "serial"));
  return "backup " + number + " on " + peer + ", made at " + json::str(head.says, "time") +
         ", may have data that this host lacks, so that peer gets no new backups. To go back to it, " +
         (holding.honours(head.deed) ? "" : "enable the previous recovery code again and ") +
         "reinstall this host with `--replace " + holding.name() + " --replace-from " + peer +
         "`. To discard it, run `kubectl annotate --overwrite node " + holding.name() + " " + kDiscardBackup + "=" +
         number + "`";
}

}  // namespace

OverwriteGuard::OverwriteGuard(Caller& caller, const Holding& holding, Json& ledger)
    : caller_(caller), holding_(holding), ledger_(ledger) {
  Json unique = Json::object();
  for (const auto& member : holding.members().items())
    if (protects(member.key())) unique[member.key()] = ledger_["unique"][member.key()];
  ledger_["unique"] = std::move(unique);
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
  return !protects(peer) && (generation.empty() || generation == json::str(ledger_, "source") ||
                             generation == json::str(ledger_, {"cleared", peer}));
}

Result<std::string> OverwriteGuard::examine(const Neighbour& peer, const Json& local, const std::string& discarded) {
  const std::optional<Statement> head = TRY(read_head(caller_, holding_.holder, peer));
  if (head && !is_cleared(peer.name, generation_of_head(*head))) {
    const int64_t serial = json::integer(head->says, "serial");
    if (head->deed.key == holding_.holder.deed.key && serial > json::integer(ledger_, "serial"))
      ledger_["serial"] = serial;
    if (discarded != std::to_string(serial) && TRY(has_unique_data(peer, *head, local))) {
      ledger_["unique"][peer.name] = describe_unique_backup(peer.name, *head, holding_);
      return generation_of_head(*head);
    }
    ledger_["cleared"][peer.name] = generation_of_head(*head);
  }
  ledger_["unique"].erase(peer.name);
  return head ? generation_of_head(*head) : "";
}

// Volumes that the ledger lacks are added to it, if they are unchanged or lost here.
Result<bool> OverwriteGuard::has_unique_data(const Neighbour& peer, const Statement& head, const Json& local) {
  if (is_superseded(head, json::find(ledger_, "lineage"), json::find(ledger_, "parts"))) return false;
  if (!holding_.honours(head.deed)) return protects(peer.name);  // A new recovery code has made it invalid.
  if (head.deed.key != holding_.holder.deed.key) return true;
  const Json manifest = TRY(read_manifest(caller_, holding_.holder, peer));
  if (manifest.is_null()) return true;
  Json parts = json::object_or_empty(json::find(ledger_, "parts"));
  for (const auto& part : json::object_or_empty(json::find(manifest, "parts")).items()) {
    const std::string& key = part.key();
    if (!is_volume_key(key) || content_digest(part.value()) == content_digest(json::find(parts, key))) continue;
    const std::string stamp = json::str(local, {key, "stamp"});
    if (stamp.empty() ? !local.contains(key) || parts.contains(key) : stamp != files_stamp_of(part.value()))
      return true;
    if (!parts.contains(key)) parts[key] = part.value();
  }
  ledger_["parts"] = std::move(parts);
  if (!ledger_.contains("lineage")) ledger_["lineage"] = json::object_or_empty(json::find(manifest, "lineage"));
  return false;
}

void OverwriteGuard::keep_earlier_copies(Deposit& deposit, Json& parts) {
  bool is_needed = false;
  for (const Json& part : parts) is_needed = is_needed || part.contains("incomplete");
  if (!is_needed) return;
  for (const Neighbour& peer : deposit.keepers())
    if (const Status kept = keep_earlier_copies_on(peer, deposit, parts); !kept) deposit.drop(peer.name, kept.error());
}

Status OverwriteGuard::keep_earlier_copies_on(const Neighbour& peer, const Deposit& deposit, Json& parts) {
  const std::optional<Statement> head = TRY(read_head(caller_, holding_.holder, peer));
  if (!head || generation_of_head(*head) == json::str(ledger_, "source")) return {};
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

std::string unique_backup_message(const Json& ledger) {
  const Json& unique = json::object_or_empty(json::find(ledger, "unique"));
  return unique.empty() ? "" : json::str(unique, unique.begin().key());
}

}  // namespace skerry::estate
