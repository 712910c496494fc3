// OverwriteGuard: keeps a new generation from replacing data that only a peer has.
//
// A peer whose generation is not in this host's lineage (lineage.h) gets no backups until a person decides. That needs
// nothing of the peer, which may run an earlier release. The guard lives for one attempt, and uses the ledger's keys:
//
//   lineage, parts
//   source     the generation that `parts` are from
//   cleared    by peer, a generation that may be overwritten
//   unique     by peer, the message about one that may not
#pragma once

#include <string>

#include "ops/replace/deposit.h"

namespace skerry::estate {

// An annotation of the Node: the number of a backup that may be overwritten.
inline constexpr const char* kDiscardBackup = "skerry.io/discard-backup";

class OverwriteGuard {
 public:
  OverwriteGuard(Caller& caller, const Holding& holding, Json& ledger);

  // Decides on the peer's generation, and returns it. `local` is Inventory::local().
  Result<std::string> examine(const Neighbour& peer, const Json& local, const std::string& discarded);
  bool is_cleared(const std::string& peer, const std::string& generation) const;
  bool protects(const std::string& peer) const { return json::find(ledger_, "unique").contains(peer); }
  // Adds to each incomplete volume in `parts` the older, complete copies that the new generation would delete.
  void keep_earlier_copies(Deposit& deposit, Json& parts);

 private:
  Result<bool> has_unique_data(const Neighbour& peer, const Statement& head, const Json& local);
  Status keep_earlier_copies_on(const Neighbour& peer, const Deposit& deposit, Json& parts);

  Caller& caller_;
  const Holding& holding_;
  Json& ledger_;
};

// What a person has to decide, or nothing.
std::string unique_backup_message(const Json& ledger);

}  // namespace skerry::estate
