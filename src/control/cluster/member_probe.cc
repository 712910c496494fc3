#include "control/cluster/member_probe.h"

#include <algorithm>
#include <optional>
#include <string>

#include "control/cluster/roll_call.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "store/raft/witness/errands.h"
#include "store/raft/witness/place.h"

namespace skerry::app {
namespace {

constexpr milliseconds kProbePollInterval{20};

// A share can hang, so another thread asks.
bool witness_responds(raft::Member member, const raft::NodeStatus& status, const Clock& clock) {
  if (!status.witness.answers()) return false;
  if (!status.witness.address.empty()) member.address = status.witness.address;
  const raft::witness::Errands probe(
      [member](const raft::witness::Request& request) { return raft::witness::ask(member, request); },
      {.cluster = status.identity.cluster, .witness = member.id, .from = status.identity.id, .era = {}}, seconds(60),
      [] {});
  for (;; sleep_for(kProbePollInterval))
    if (const std::optional<std::string> trouble = probe.trouble(clock.mono())) return trouble->empty();
}

// Servers greet each other every second. The wait ends when the transport counts the server as silent.
bool server_responds(raft::MemberId id, const peers::TlsTransport& transport, MonoTime since) {
  for (;; sleep_for(kProbePollInterval)) {
    if (transport.last_heard(id) > since) return true;
    if (std::ranges::count(transport.report().heard, id) == 0) return false;
  }
}

}  // namespace

std::set<raft::MemberId> probe_members(const raft::NodeStatus& status, const peers::TlsTransport& transport,
                                       const Clock& clock) {
  const MonoTime since = clock.mono();
  std::set<raft::MemberId> alive{status.identity.id};
  for (const raft::MemberStatus& other : status.members) {
    const raft::Member& member = other.member;
    if (member.id == status.identity.id) continue;
    if (member.kind == raft::Kind::kWitness ? witness_responds(member, status, clock)
                                            : server_responds(member.id, transport, since))
      alive.insert(member.id);
  }
  return alive;
}

std::set<raft::MemberId> without_heartbeat(std::set<raft::MemberId> servers, store::Store& store, int64_t revision,
                                           const Clock& clock, milliseconds patience) {
  for (const MonoTime deadline = clock.mono() + patience;; sleep_for(kProbePollInterval)) {
    const store::Page page = store.read(KnownServer::kPrefix).value_or(store::Page());
    for (const store::Value& heartbeat : page.values) {
      if (!heartbeat.value || heartbeat.revision <= revision) continue;
      const std::string member = json::str(json::parse_json(*heartbeat.value).value_or(Json()), "member");
      std::erase_if(servers, [&](raft::MemberId id) { return std::to_string(id) == member; });
    }
    if (servers.empty() || clock.mono() >= deadline) return servers;
  }
}

}  // namespace skerry::app
