#include "control/cluster/membership.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>

#include "control/cluster/member_files.h"
#include "control/cluster/member_probe.h"
#include "control/cluster/member_search.h"
#include "control/cluster/witness_member.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "store/raft_transport/wire.h"
#include "store/replicated/discard.h"

namespace skerry::app {
namespace {

constexpr milliseconds kLookAtMembers{500}, kToChangeMembers{20'000}, kToTellOfItself{2000}, kToHandOver{2000};
constexpr milliseconds kToWriteHeartbeat{4000};

bool is_among(const std::vector<raft::MemberId>& ids, raft::MemberId id) { return std::ranges::count(ids, id) > 0; }

// A witness' details are its own, and secret.
Json details_of(const raft::Member& member) {
  return member.kind == raft::Kind::kWitness ? Json() : json::parse_json(member.details).value_or(Json());
}

const char* role_of(const raft::Member& member, raft::MemberId leader) {
  if (member.id == leader) return "leader";
  return member.kind == raft::Kind::kVoter ? "voter" : member.kind == raft::Kind::kLearner ? "learner" : "witness";
}

}  // namespace

Result<const raft::Member*> replaced_by(const raft::Member& joiner, const raft::Members& members,
                                        const std::vector<raft::MemberId>& heard) {
  for (const raft::Member& other : members) {
    const bool name = other.name == joiner.name, address = other.address == joiner.address;
    if (other.id == joiner.id || (!name && !address)) continue;
    if (name && address && !is_among(heard, other.id)) return &other;
    // One that has just died is still heard for a moment: the joiner asks again.
    return Error(
        name && address ? Reason::kServiceUnavailable : Reason::kConflict,
        "member " + other.name + " already exists at " + other.address +
            ". Choose another name and address or, if that member is permanently lost, run: skerry member remove " +
            other.name);
  }
  return static_cast<const raft::Member*>(nullptr);
}

std::vector<std::string> membership_warnings(const raft::Members& members) {
  std::vector<std::string> out;
  const raft::Member* first = nullptr;
  for (const raft::Member& member : members) {
    const std::string shared = json::str(details_of(member), "shared");
    if (shared.empty()) continue;
    if (first == nullptr) first = &member;
    else if (shared != json::str(details_of(*first), "shared"))
      out.push_back(first->name + " and " + member.name +
                    " differ in tokens, keys or settings that must be the same on all servers");
  }
  // A learner is about to vote: a third server that joins is not told to add a third.
  if (members.size() == 2 && std::ranges::count(members, raft::Kind::kVoter, &raft::Member::kind) == 2)
    out.push_back(
        "two servers are no safer than one: while either is down, nothing can be written. Add a third, or a witness");
  return out;
}

Membership::Membership(const DatastoreParts& parts, OpenMember member)
    : options_(parts.options),
      layout_(parts.layout),
      clock_(parts.clock),
      member_(std::move(member)),
      node_ip_(parts.node_ip),
      thread_("membership", [this] { watch(); }) {}

Membership::~Membership() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  if (node().leadership().leads) (void)member_.store->flush();
  node().hand_over(kToHandOver);
}

void Membership::start_lan_discovery() {
  search_ = std::make_unique<MemberSearch>(node(), *member_.transport, options_.peer_port, clock_);
}

void Membership::describe(const std::string& node_ip) {
  std::lock_guard lock(mutex_);
  if (!node_ip.empty()) node_ip_ = node_ip;
  auto self = own_member(options_, layout_, node_ip_);
  if (!self) return;
  described_ = std::move(*self);
  member_.transport->set_address(described_.address);
  wake_.notify_all();
}

Result<Json> Membership::admit(const Json& asked) {
  raft::Member joiner;
  joiner.id = peers::parse_id(json::str(asked, "id"));
  joiner.name = json::str(asked, "name");
  joiner.address = json::str(asked, "address");
  joiner.details = json::str(asked, "details");
  joiner.promote = true;
  if (joiner.id == 0 || !is_dns_subdomain(joiner.name) || !peers::parse_endpoint(joiner.address))
    return Error(Reason::kBadRequest, "a member needs an ID, a valid node name (node-name) and an address");
  if (Status fresh = member_.store->barrier(); !fresh)
    return Error(Reason::kServiceUnavailable,
                 fresh.error().message + ". If the majority is permanently lost, see --cluster-reset");
  const raft::Members members = node().members();
  std::vector<raft::MemberId> heard = member_.transport->report().heard;
  heard.push_back(node().identity().id);
  if (const raft::Member* before = TRY(replaced_by(joiner, members, heard))) {
    LOG_WARN("server", "member " << joiner.name << " has lost its data and joins again as a new member");
    TRY(node().remove_member(before->id, kToChangeMembers));
  }
  if (!raft::find_member(members, joiner.id)) TRY(node().add_member(joiner, kToChangeMembers));
  LOG_INFO("server", "server " << joiner.name << " at " << joiner.address << " joins");
  Json answer;
  answer["cluster"] = peers::id_text(node().identity().cluster);
  return answer;
}

Result<Json> Membership::carry_out(const Json& body) {
  if (body.is_null()) return list();
  const std::string action = json::str(body, "action"), named = json::str(body, "member");
  if (action == "probe") return probe();
  if (action != "remove" && action != "promote" && action != "add-witness")
    return Error(Reason::kBadRequest, "the action must be remove, promote or add-witness");
  if (Status fresh = member_.store->barrier(); !fresh)
    return Error(Reason::kServiceUnavailable, "changing members needs a majority: " + fresh.error().message +
                                                  ". If it is permanently lost, see --cluster-reset");
  if (action == "add-witness") {
    TRY(add_witness(node(), named, json::str(body, "token")));
    return list();
  }
  for (const raft::Member& member : node().members()) {
    if (member.name != named && member.id != peers::parse_id(named)) continue;
    TRY(action == "remove" ? node().remove_member(member.id, kToChangeMembers)
                           : node().promote(member.id, kToChangeMembers));
    LOG_INFO("server", "member " << member.name << " was " << action << "d");
    if (member.id != node().identity().id) (void)member_.store->barrier();  // for the list to show it
    return list();
  }
  return Error(Reason::kNotFound, "there is no member " + in_quotes(named));
}

Json Membership::list() const {
  const raft::NodeStatus status = node().status();
  const std::vector<raft::MemberId> heard = member_.transport->report().heard;
  const bool leads = status.leadership.leader == status.identity.id;
  Json out;
  raft::Members members;
  for (const raft::MemberStatus& of : status.members) {
    const raft::Member& member = members.emplace_back(of.member);
    const Json details = details_of(member);
    const bool is_self = member.id == status.identity.id;
    Json row;
    row["id"] = peers::id_text(member.id);
    row["name"] = member.name;
    row["role"] = role_of(member, status.leadership.leader);
    row["address"] = member.address;
    row["url"] = json::str(details, "url");
    row["version"] = json::str(details, "version");
    row["state"] = is_self ? "self" : !is_among(heard, member.id) ? "silent" : of.gets_snapshot ? "copying" : "heard";
    if (member.kind == raft::Kind::kWitness) row["state"] = status.witness.answers() ? "heard" : "silent";
    else if (leads) row["behind"] = status.committed - std::min(status.committed, of.match);
    out["members"].push_back(std::move(row));
  }
  std::vector<std::string> warnings = membership_warnings(members);
  for (std::string& warning : witness_warnings(status.witness, members)) warnings.push_back(std::move(warning));
  if (status.leadership.leader == 0)
    warnings.push_back("this server knows of no leader: nothing can be written, and this list may be out of date");
  if (!status.trouble.empty()) warnings.push_back("this server cannot write: " + status.trouble);
  for (const std::string& warning : status.warnings) warnings.push_back("this server: " + warning);
  out["warnings"] = warnings;
  for (const std::string& note : replica::unconfirmed_write_notes(state_file(layout_))) out["notes"].push_back(note);
  return out;
}

Json Membership::probe() const {
  const int64_t revision = member_.store->revision();
  std::set<raft::MemberId> alive = probe_members(node().status(), *member_.transport, clock_), voters;
  for (const raft::Member& member : node().members())
    if (member.kind == raft::Kind::kVoter && member.id != node().identity().id && alive.contains(member.id))
      voters.insert(member.id);
  // A voter that cannot follow the leader still greets. Only a server that follows it sees the others' heartbeats.
  if (health() && node().leadership().leader != 0)
    for (const raft::MemberId id : without_heartbeat(voters, *member_.store, revision, clock_, kToWriteHeartbeat))
      alive.erase(id);
  Json out = list();
  for (Json& row : out["members"])
    if (std::ranges::count(alive, json::str(row, "id"), peers::id_text) == 0) row["state"] = "silent";
  return out;
}

Status Membership::health() const {
  const raft::NodeStatus status = node().status();
  if (status.trouble.empty()) return {};
  return Error(Reason::kServiceUnavailable, "this member cannot write: " + status.trouble);
}

std::string Membership::metrics() const {
  const raft::NodeStatus status = node().status();
  const peers::TlsTransport::Report report = member_.transport->report();
  uint64_t votes = 0, heard = 0;
  for (const raft::MemberStatus& of : status.members) {
    votes += of.member.kind != raft::Kind::kLearner;
    heard += of.member.id == status.identity.id || is_among(report.heard, of.member.id) ||
             (of.member.kind == raft::Kind::kWitness && status.witness.answers());
  }
  const struct {
    std::string_view name;
    const char* help;
    uint64_t value;
  } rows[] = {
      {"members", "Members of the cluster, learners and witnesses too", status.members.size()},
      {"members_voting", "Those that count for a majority", votes},
      {"members_heard", "Those that this one hears, with itself", heard},
      {"member_has_leader", "1 if this member knows of a leader", status.leadership.leader != 0},
      {"member_leads", "1 if it is the leader", status.leadership.leads},
      {"member_alone", "1 while the leader goes on with the witness, and no other server", status.witness.alone != 0},
      {"member_term", "Grows with each election", status.leadership.term},
      {"member_committed_index", "The last entry that it knows a majority to have", status.committed},
      {"member_applied_index", "The last entry in its store", status.applied},
      {"member_log_bytes", "Size of its log", status.log_bytes},
      {"member_log_syncs_total", "Times that the log was brought to the disk", status.syncs},
      {"peer_sent_bytes_total", "Sent to other members", report.bytes_sent},
      {"peer_received_bytes_total", "Received from them", report.bytes_received},
      {"peer_dropped_messages_total", "Messages for members that were not reached, or too slow", report.dropped},
      {"peer_refused_connections_total", "Connections to the peer port that were no member's", report.refused},
  };
  std::string text;
  for (const auto& row : rows) {
    const std::string name = "skerry_" + std::string(row.name);
    text += "# HELP " + name + " " + row.help + ".\n# TYPE " + name +
            (name.ends_with("_total") ? " counter\n" : " gauge\n") + name + " " + std::to_string(row.value) + "\n";
  }
  return text;
}

void Membership::watch() {
  std::vector<std::string> warned;
  for (;;) {
    if (const std::string why = why_it_is_none(); !why.empty()) {
      MemberNote note = read_member_note(layout_).value_or(MemberNote());
      note = {MemberNote::Stage::kRemoved, node().identity().id, why, note.was_reset};
      if (Status noted = write_member_note(layout_, note); !noted) LOG_WARN("server", noted.error().message);
      LOG_ERROR("server", "this server is no longer a member of its cluster and stops serving: " << why);
      ::kill(::getpid(), SIGTERM);  // its node, if it has one, goes on when the service is started again
      return;
    }
    refuse_the_removed();
    tell_of_itself();
    std::vector<std::string> warnings = membership_warnings(node().members());
    for (const std::string& warning : warnings)
      if (std::ranges::count(warned, warning) == 0) LOG_WARN("server", warning);
    warned = std::move(warnings);
    std::unique_lock lock(mutex_);
    if (!stopping_) wake_.wait_until(lock, clock_.mono() + kLookAtMembers);
    if (stopping_) return;
  }
}

// Also where those who were left behind by a reset are a majority: two clusters with the same keys would share their
// nodes and clients.
std::string Membership::why_it_is_none() const {
  const peers::TlsTransport::Report report = member_.transport->report();
  const raft::NodeStatus status = node().status();
  if (status.diverged) return kDiverged;
  if (report.removed_by != 0 || status.removed) return "it was removed";
  if (report.reset == 0) return "";
  const raft::Members members = node().members();
  const raft::Member* other = raft::find_member(members, report.reset);
  return (other ? other->name : peers::id_text(report.reset)) +
         " continued without it after a cluster reset or a snapshot restore";
}

// Ids are not used again, and a joiner is silent until it was added. So who is heard, and is not among the members once
// this one is up to date and all that it has is committed, was removed.
void Membership::refuse_the_removed() {
  for (const raft::MemberId id : member_.transport->report().strangers) {
    const auto is_absent = [&] {
      const raft::Members members = node().members();
      return !members.empty() && !raft::find_member(members, id);
    };
    if (is_absent() && member_.store->barrier() && is_absent() &&
        node().wait_applied(node().status().last_index, clock_.mono() + kLookAtMembers) && is_absent())
      member_.transport->refuse(id);
  }
}

void Membership::tell_of_itself() {
  const raft::Members members = node().members();
  const raft::Member* known = raft::find_member(members, node().identity().id);
  if (known == nullptr || node().leadership().leader == 0) return;
  raft::Member now = *known;
  {
    std::lock_guard lock(mutex_);
    if (described_.name.empty()) return;
    now.name = described_.name;
    now.address = described_.address;
    now.details = described_.details;
  }
  if (now == *known) return;
  if (Status told = node().update_member(now, kToTellOfItself); !told)
    LOG_DEBUG("server", "cannot announce this server to the other members: " << told.error().message);
  else if (now.address != known->address) LOG_INFO("server", "the other members reach this one at " << now.address);
}

}  // namespace skerry::app
