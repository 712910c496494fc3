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
inline constexpr size_t kMaxObjectName = 253;

// "OWNER-HASH", with the owner's name shortened so that the result has at most `max_size` characters.
std::string name_with_hash(std::string_view owner, std::string_view hash, size_t max_size = kMaxObjectName);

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
RevisionPlan plan_revisions(std::vector<Revision> all, const Json& data, size_t max_name = kMaxObjectName);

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
// seen first. `hash_label`: where they have their hash. A revision whose name exceeds `max_name` counts as old.
Result<History> keep_history(client::Client& client, const Claimant& owner,
                             const std::vector<api::ObjectPtr>& candidates, std::string_view hash_label = kRevisionHash,
                             size_t max_name = kMaxObjectName);

// Removes what is beyond spec.revisionHistoryLimit of `object`.
Status trim_revisions(client::Client& client, const Json& object, const History& history,
                      const std::set<std::string>& in_use);

}  // namespace skerry::controllers
