// OverwriteGuard: keeps a new generation from replacing data that only a peer has.
//
// A generation that is not in this host's lineage (lineage.h) is set aside until a person decides: each later commit
// lists its objects too. That needs nothing of the peer, which may run an earlier release. The record is in the peer's
// head, so it outlives this host. The guard lives for one attempt, and uses the ledger's keys:
//
//   lineage, parts
//   source     the generation that `parts` are from
//   cleared    by peer, a generation that may be overwritten
//   unique     by peer, the entries of those that may not
//   discarded  the numbers of those that a person has given up
//   pins       see pins.h
#pragma once

#include <map>
#include <string>

#include "ops/replace/deposit.h"

namespace skerry::estate {

// An annotation of the Node: the number of a backup that may be overwritten.
inline constexpr const char* kDiscardBackup = "skerry.io/discard-backup";

class OverwriteGuard {
 public:
  OverwriteGuard(Caller& caller, const Holding& holding, Json& ledger, const std::string& discarded);

  // Decides on the peer's generation, and returns it. `local` is Inventory::local(), and `greeted` is the generation
  // that the peer last said it has.
  Result<std::string> examine(const Neighbour& peer, const Json& local, const std::string& greeted);
  bool is_cleared(const std::string& peer, const std::string& generation) const;
  bool protects(const std::string& peer) const { return json::find(ledger_, "unique").contains(peer); }
  // The parts that the next generation builds on. If the ledger is out of date, they are those of the generation that
  // is set aside, so that only changes are sent.
  Json base_parts() const;
  // Call it before volumes are copied. If it returns true, save the ledger first, because a copy erases the evidence.
  bool update_pins(const Json& local);
  // Call it before the commit, when all keepers have been examined. It sets unique generations aside, and adds to each
  // incomplete volume in `parts` the older, complete copies that the new generation would delete.
  void preserve(Deposit& deposit, const Json& local, Json& parts);

 private:
  void pin(const std::string& key, const Json& release);
  void note_unique(const std::string& peer, const Json& entries);
  Result<Json> surviving_entries(const Neighbour& peer);
  Status preserve_on(const Neighbour& peer, Deposit& deposit, Json& parts);
  Result<bool> has_unique_data(const Neighbour& peer, const Statement& head, const Json& local);
  Status keep_earlier_copies_on(const Neighbour& peer, const Deposit& deposit, Json& parts);

  Caller& caller_;
  const Holding& holding_;
  Json& ledger_;
  Json newer_parts_ = Json::object();
  std::map<std::string, std::optional<Statement>> heads_;  // Of the examined peers.
};

// What a person has to decide, or nothing.
std::string unique_backup_message(const Json& ledger, const Json& local, const Holding& holding);
// The same for one entry (lineage.h), which is of this node's backup, or of one that this node is the `peer` of.
std::string describe_unique_backup(const std::string& peer, const Json& entry, const Holding& holding);

}  // namespace skerry::estate
