#include "control/cluster/member_search.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "store/raft/witness/place.h"
#include "store/raft_transport/wire.h"

namespace skerry::app {
namespace {

constexpr milliseconds kCheckForMissing{2000}, kLongestSearchPause{30'000}, kToCollectAnswers{300};
constexpr milliseconds kToRecordWitness{2000};
constexpr size_t kMostWitnessesTried = 3;

// The order is random, so that a false answer does not win every time by its timing.
std::vector<lan::Found> shuffled_answers(lan::Role role) {
  std::vector<lan::Found> found = lan::ask(role, "", kToCollectAnswers);
  SystemRandom random;
  for (size_t left = found.size(); left > 1; --left) std::swap(found[left - 1], found[random.below(left)]);
  return found;
}

bool misses_witness(const raft::NodeStatus& status) {
  return !status.witness.address.starts_with('/') && std::ranges::any_of(status.witness.reach, [&](const auto& reach) {
    return reach.server == status.identity.id && !reach.trouble.value_or("").empty();
  });
}

}  // namespace

MemberSearch::MemberSearch(raft::Node& node, peers::TlsTransport& transport, uint16_t peer_port, const Clock& clock)
    : node_(node),
      transport_(transport),
      clock_(clock),
      responder_({lan::Role::kMember, {peers::id_text(node.identity().id)}, peer_port, ""}),
      thread_("member-search", [this] { run(); }) {}

MemberSearch::~MemberSearch() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  wake_.notify_all();
}

bool MemberSearch::wait_for_next_check() {
  std::unique_lock lock(mutex_);
  wake_.wait_until(lock, clock_.mono() + kCheckForMissing, [this] { return stopping_; });
  return !stopping_;
}

void MemberSearch::run() {
  milliseconds pause{0};
  MonoTime searched{};
  while (wait_for_next_check()) {
    const raft::Members members = node_.members();
    const raft::NodeStatus status = node_.status();
    const raft::Member* witness = raft::witness::find_witness(members);
    if (witness && status.leadership.leads && status.witness.answers())
      record_witness(*witness, status.witness.address);
    const bool needs_server = misses_server(members), needs_witness = witness && misses_witness(status);
    if (status.leadership.leader == 0 || (!needs_server && !needs_witness)) pause = {};
    if (clock_.mono() - searched < pause) continue;
    searched = clock_.mono();
    pause = std::min(pause + kCheckForMissing, kLongestSearchPause);
    if (needs_server) find_servers();
    if (needs_witness) find_witness(*witness, status.witness.address);
  }
}

bool MemberSearch::misses_server(const raft::Members& members) const {
  const std::vector<raft::MemberId> heard = transport_.report().heard;
  return std::ranges::any_of(members, [&](const raft::Member& member) {
    return member.kind != raft::Kind::kWitness && member.id != node_.identity().id &&
           std::ranges::count(heard, member.id) == 0;
  });
}

void MemberSearch::find_servers() {
  for (const lan::Found& found : shuffled_answers(lan::Role::kMember))
    transport_.suggest(peers::parse_id(found.cluster), peers::endpoint_text({found.address, found.port}));
}

void MemberSearch::find_witness(raft::Member witness, const std::string& failed_address) {
  std::vector<std::string> addresses;
  for (const lan::Found& found : shuffled_answers(lan::Role::kWitness))
    addresses.push_back(peers::endpoint_text({found.address, found.port}));
  // A witness that has only restarted keeps its address, even if it has others too.
  if (const auto same = std::ranges::find(addresses, failed_address); same != addresses.end())
    std::iter_swap(addresses.begin(), same);
  addresses.resize(std::min(addresses.size(), kMostWitnessesTried));
  if (witness.address != failed_address) addresses.push_back(witness.address);
  const raft::Identity self = node_.identity();
  for (const std::string& address : addresses) {
    witness.address = address;
    if (!raft::witness::ask(witness, {raft::witness::Ask::kLook, self.cluster, witness.id, self.id, 0, {}})) continue;
    if (address != failed_address) LOG_INFO("server", "found the witness at " << address);
    node_.redirect_witness(witness.id, address);
    return;
  }
}

// A witness that was added by its DNS name keeps that name.
void MemberSearch::record_witness(raft::Member witness, const std::string& address) {
  if (witness.address == address || !peers::parse_endpoint(witness.address)) return;
  witness.address = address;
  if (const Status recorded = node_.update_member(witness, kToRecordWitness); !recorded)
    LOG_DEBUG("server", "cannot record the address of the witness: " << recorded.error().message);
}

}  // namespace skerry::app
