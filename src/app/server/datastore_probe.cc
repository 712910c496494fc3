#include "app/server/datastore_probe.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "kube/health/cluster.h"
#include "store/store/epochs.h"

namespace skerry::app {

DatastoreProbe::DatastoreProbe(store::Store& store, bool is_shared, const std::string& file)
    : store_(store),
      is_shared_(is_shared),
      of_store_([this] { return probe_store(); }),
      of_disk_([this] { return probe_disk(); }) {
  if (!file.empty()) disk_.emplace(file);
}

Json DatastoreProbe::check(bool is_requested) {
  const MonoTime deadline = SystemClock().mono() + kLongestWait;
  if (is_requested) is_write_requested_ = true;
  const uint64_t store_run = of_store_.start(), disk_run = of_disk_.start();
  const Json store = of_store_.wait(store_run, deadline), disk = of_disk_.wait(disk_run, deadline);
  const auto gravity = [](const Json& result) {
    return std::pair(std::min<int64_t>(json::integer(result, "seconds", -1), health::kDatastoreTimeout.count()),
                     result.contains("error"));
  };
  return gravity(disk) > gravity(store) ? disk : store;
}

std::string DatastoreProbe::poll_disk() {
  const MonoTime now = SystemClock().mono();
  if (now >= next_poll_) {
    next_poll_ = now + kPollInterval;
    polled_run_ = of_disk_.start();
  }
  const Json result = of_disk_.wait(polled_run_, now);
  if (seconds(json::integer(result, "seconds")) < health::kDatastoreTimeout) return "";
  return json::str(result, "error", "it does not respond");
}

Status DatastoreProbe::probe_disk() {
  return disk_ ? disk_->run(SystemClock().mono(), is_write_requested_.exchange(false)) : Status();
}

Status DatastoreProbe::probe_store() {
  if (disk_) TRY(store::epochs_of(store_));  // Nodes get no updates while these are unreadable. Etcd has none.
  store::Transaction transaction;
  transaction.keeps_going = true;
  store::Operation& put = transaction.operations.emplace_back();
  put.key = "/skerry/health";
  put.value = make_bytes("{}");
  if (const uint64_t failures = store_.stats().failures; failures != past_failures_) {
    TRY(store_.commit(std::move(transaction)));
    past_failures_ = failures;
    return {};
  }
  if (is_shared_) return store_.barrier();
  // The condition never holds, so the transaction passes through the commit queue and changes nothing.
  put.expected = std::numeric_limits<int64_t>::max();
  transaction.is_volatile = true;
  const Result<int64_t> refused = store_.commit(std::move(transaction));
  return refused || refused.error().is(Reason::kConflict) ? Status() : Status(refused.error());
}

void add_member_faults(Json& result, const raft::Members& members, raft::MemberId self,
                       const std::vector<KnownServer>& servers) {
  for (const raft::Member& member : members) {
    if (member.id == self || member.kind != raft::Kind::kVoter) continue;
    const auto server = std::ranges::find(servers, std::to_string(member.id), &KnownServer::member);
    if (server == servers.end()) result["missingServers"].push_back(member.name);
    else if (!server->disk_fault.empty()) result["failingDisks"][member.name] = server->disk_fault;
    else if (!server->serves) result["silentServers"].push_back(member.name);
  }
}

void add_etcd_server_faults(Json& result, const std::vector<KnownServer>& servers,
                            const std::vector<std::string>& missing) {
  if (!missing.empty()) result["missingServers"] = missing;
  for (const KnownServer& server : servers)
    if (!server.serves) result["silentServers"].push_back(server.name);
}

void add_shortage(Json& result, store::Store::Stats stats, const std::vector<KnownServer>& raft_servers) {
  if (stats.short_of_disk) result["diskFull"] = true;
  for (const KnownServer& server : raft_servers)
    if (server.leads && server.serves && server.store_limit > 0) stats.limit_bytes = server.store_limit;
  if (stats.limit_bytes <= 0 || stats.bytes_stored < stats.limit_bytes - stats.limit_bytes / 10) return;
  result["storedBytes"] = stats.bytes_stored;
  result["limitBytes"] = stats.limit_bytes;
}

void add_witness_fault(Json& result, const raft::witness::Report& report) {
  for (const auto& reach : report.reach)
    if (reach.trouble && !reach.trouble->empty()) result["witnessFault"] = *reach.trouble;
}

}  // namespace skerry::app
