// Revisions: what the pods of an object were made from, now and before, as ControllerRevisions. Its pods say by a label
// which of them is theirs; `kubectl rollout` reads them and goes back to one.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "control/controllers/claim.h"
#include "lib/json/json.h"

namespace skerry::controllers {

inline constexpr std::string_view kRevisionHash = "controller-revision-hash";

struct Revision {
  std::string name, hash;
  int64_t number = 0;  // the higher, the newer
  Json data;
};
Revision revision_of(const api::Object& revision);

// The patch that brings an object back to the pod template it has now.
Json revision_data(const Json& object);

// Pure: which revisions say the same as `data`, and which are old, the oldest first.
struct RevisionPlan {
  std::vector<Revision> present, old;  // the newest of the present ones, if there is any, is the one
  int64_t number = 1;                  // that it has to have
};
RevisionPlan plan_revisions(std::vector<Revision> all, const Json& data);

// Pure: the oldest that are more than `limit`, without those from which there are pods. `in_use`: their names or
// hashes.
std::vector<std::string> beyond_limit(const std::vector<Revision>& old, size_t limit,
                                      const std::set<std::string>& in_use);

struct History {
  Revision now;                   // the present template: for new pods
  std::set<std::string> present;  // pods with one of these are of the present template
  std::vector<Revision> old;
};
// Makes, adopts and numbers. `candidates`: the ControllerRevisions of its namespace. Conflict where something has to be
// seen first. `hash_label`: where they have their hash.
Result<History> keep_history(client::Client& client, const Claimant& owner,
                             const std::vector<api::ObjectPtr>& candidates,
                             std::string_view hash_label = kRevisionHash);

// Removes what is beyond spec.revisionHistoryLimit of `object`.
Status trim_revisions(client::Client& client, const Json& object, const History& history,
                      const std::set<std::string>& in_use);

}  // namespace skerry::controllers
