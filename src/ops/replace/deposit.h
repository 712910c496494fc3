// Deposit: one generation of this box's estate on its way to its keepers.
//
// The manifest names its parts: {parts: {key: {chunks: ids, stamp, time, ...}}}. A keeper is sent the chunks that it
// lacks. One that fails is left out of the rest, and keeps the generation it had. Where one has no room, the part
// fails.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "ops/backup/volumes/files.h"
#include "ops/replace/calls.h"
#include "ops/replace/chunks.h"
#include "ops/replace/holding.h"
#include "ops/replace/verifier.h"

namespace skerry::estate {

class Deposit {
 public:
  // Asks them what they have. Damaged chunks count as missing.
  Deposit(Caller& caller, const Holding& holding, const std::vector<Neighbour>& keepers, const DamagedChunks& damaged);

  bool has_keepers() const { return !keepers_.empty(); }
  bool all_have(const Json& part) const;
  bool some_have(const Json& part) const;  // Here, damaged chunks count as present.

  using Writer = std::function<Status(const backup::Sink&)>;
  // The ids of what `write` gives. Some megabytes may wait in memory until send(): nobody waits for a keeper who has
  // changed little. `vital`: small, and without it there is no estate.
  Result<std::string> add(const Writer& write, bool vital);
  Status send();
  // While pods are frozen: what is not done by then fails. MonoTime::max(): there is time again.
  void set_deadline(MonoTime deadline) { deadline_ = deadline; }

  // `head`: what it says beside the manifest. The names of those who have the generation now.
  Result<std::vector<std::string>> commit(const Json& manifest, Json head);
  const std::vector<Neighbour>& lost() const { return lost_; }

 private:
  struct With {
    Neighbour who;
    std::set<std::string> has;
    std::string given{};              // since the last add() began
    std::set<std::string> damaged{};  // The keeper has listed them.
  };
  struct Waiting {
    std::string id, sealed;
    bool vital;
  };
  Result<Statement> call(const Neighbour& keeper, const char* op, Json says, std::string_view payload);
  Status take(std::string_view chunk, bool vital, std::string& ids);
  void take_back();
  void drop(size_t keeper, const Error& why);
  size_t count_having(const Json& part, bool damaged_too) const;

  Caller& caller_;
  const Holding& holding_;
  std::vector<With> keepers_;
  std::vector<Neighbour> lost_;
  Error last_loss_{Reason::kServiceUnavailable, "no backup peer is reachable"};
  std::vector<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  MonoTime deadline_ = MonoTime::max();
};

}  // namespace skerry::estate
