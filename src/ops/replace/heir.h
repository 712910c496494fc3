// Heir: a blank machine takes the place of a box that has died, before its node starts.
//
// It tells nobody the code: it signs with a deed that lets it look, and believes only what the seed opens. All that a
// false neighbour can do is to keep silent, or to hand out a generation that was true once; so all are asked, and the
// newest one that is whole is taken.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "ops/replace/holding.h"

namespace skerry::estate {

using SeedOf = std::function<std::string(const std::string& node)>;

// Pure: which node to become, by what the boxes of the LAN have answered (calls.h). `wanted` empty: the only one that
// is missing. ServiceUnavailable: nobody keeps such an estate, yet. Forbidden: the code is another. Conflict: its box
// lives.
struct Succession {
  std::string name;
  int64_t epoch = 0;  // the highest that anybody knows
  std::vector<Statement> keepers;
};
Result<Succession> choose_succession(const std::vector<Statement>& answers, const SeedOf& seed_of,
                                     const std::string& wanted);

struct Inheritance {
  std::string name;
  Json cluster;  // as in rows.h
};
struct InheritOptions {
  // Restores only volumes. Whoever has the recovery code can forge a backup, and must not get to run pods on a server.
  bool on_server = false;
  bool waits = true;  // for as long as no peer has the backup; otherwise that is ServiceUnavailable
  // Returns the server's answer, or refuses the takeover before anything is written. `visitor` proves that this host
  // has the code.
  std::function<Result<Json>(const Holder& visitor, const Json& cluster)> check{};
  std::string peer{};  // PEER or PEER:NUMBER. Restores that generation, and not the newest.
};
// Finds the estate, and puts it below `data_dir` and where the volumes belong. Can be begun anew at any point, until
// the caller has made the machine one that has joined.
Result<Inheritance> inherit(const std::string& data_dir, const SeedOf& seed_of, const std::string& wanted,
                            const Clock& clock, const InheritOptions& options = {});

// The code in a file `skerry-swap.code` on a stick: one that is mounted in the usual places below `root`, or has the
// label SKERRY. Empty: there is none.
std::string code_on_stick(const std::string& scratch, const std::string& root = "");

}  // namespace skerry::estate
