#include "control/cluster/versions.h"

#include <algorithm>

#include "embedded/version.h"
#include "lib/base/version_skew.h"

namespace skerry::app {
namespace {

constexpr const char* kLatestVersionKey = "/skerry/version";

// Revision 0 and an empty value where none is noted.
Result<store::Value> latest_version(store::Store& store) {
  auto noted = store.get(kLatestVersionKey);
  if (noted || !noted.error().is(Reason::kNotFound)) return noted;
  return store::Value{"", 0, make_bytes("")};
}

Result<bool> judge_own_version(store::Store& store, const std::string& name) {
  RollCall roll_call;
  roll_call.take(TRY(store.read(KnownServer::kPrefix)).values);
  std::vector<KnownServer> others = roll_call.servers();
  std::erase_if(others, [&](const KnownServer& server) { return name.empty() || server.name == name; });
  const std::string latest = *TRY(latest_version(store)).value;
  TRY(check_versions(own_version(), latest, others));
  return is_later_version(latest, own_version());
}

Status raise_latest_version(store::Store& store) {
  const store::Value latest = TRY(latest_version(store));
  if (latest.revision != 0 && !is_later_version(own_version(), *latest.value)) return {};
  store::Transaction t;
  t.operations.push_back({store::Operation::Kind::kPut, kLatestVersionKey, make_bytes(own_version()), latest.revision});
  t.deletes = true;  // also in a full store
  TRY(store.commit(std::move(t)));
  return {};
}

}  // namespace

std::string own_version() { return bare_version(embedded::kVersion); }

Status check_versions(const std::string& own, const std::string& latest, const std::vector<KnownServer>& others) {
  if (is_later_version(latest, own) && are_too_far_apart(latest, own))
    return Error(Reason::kConflict,
                 "this is Skerry " + own + ", but " + latest +
                     " has served this cluster, and a downgrade is limited to one minor version. Upgrade, or restore "
                     "the snapshot from before the upgrade (skerry snapshot list)");
  for (const KnownServer& other : others)
    if (are_too_far_apart(other.version, own))
      return Error(Reason::kConflict,
                   "this is Skerry " + own + ", and server " + other.name + " has " + other.version +
                       ": servers may be at most one minor version apart. Upgrade all servers to the same version "
                       "first (a server that is gone stops counting after an hour)");
  return {};
}

bool may_earlier_version_lead(const std::vector<KnownServer>& servers, const std::string& version) {
  const auto is_earlier = [&](const KnownServer& one) { return one.serves && is_later_version(version, one.version); };
  return std::ranges::any_of(servers, is_earlier) &&
         std::ranges::none_of(servers, [](const KnownServer& one) { return one.serves && one.leads; });
}

Result<bool> admit_own_version(store::Store& store, const std::string& name) {
  auto judged = judge_own_version(store, name);
  // What a member knows at its start may be long past.
  return judged || !store.barrier() ? judged : judge_own_version(store, name);
}

void note_own_version(store::Store& store, Executor& executor) {
  executor.post([&store, &executor] {
    if (!raise_latest_version(store))
      executor.post_after(seconds(10), [&store, &executor] { note_own_version(store, executor); });
  });
}

}  // namespace skerry::app
