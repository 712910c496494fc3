#include "control/cluster/witness_member.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/machine_address.h"
#include "lib/base/thread.h"
#include "store/raft/witness/place.h"
#include "store/raft_transport/wire.h"

namespace skerry::app {

Status add_witness(raft::Node& node, const std::string& address, const std::string& token) {
  const raft::Member witness = TRY(raft::witness::describe(raft::new_id(), "witness", address, token));
  const raft::Members members = node.members();
  if (const raft::Member* present = raft::witness::find_witness(members)) {
    if (present->address == witness.address && node.status().witness.answers()) return {};
    return Error(Reason::kAlreadyExists, "there is a witness already, at " + present->address +
                                             ". To replace it, first: skerry member remove " + present->name);
  }
  if (std::ranges::count(members, raft::Kind::kVoter, &raft::Member::kind) < 2)
    return Error(Reason::kInvalid, "a witness is for two servers: join the second server first");
  TRY(raft::witness::create(witness, node.identity().cluster));
  TRY(node.add_member(witness, seconds(20)));
  LOG_INFO("server", "the witness at " << witness.address << " was added");
  for (int i = 0; i < 70; ++i) {
    const auto reach = node.status().witness.reach;
    if (std::ranges::all_of(reach, [](const auto& of) { return of.trouble.has_value(); })) break;
    sleep_for(milliseconds(100));
  }
  return {};
}

std::vector<std::string> witness_warnings(const raft::witness::Report& report, const raft::Members& members) {
  std::vector<std::string> out;
  const raft::Member* witness = raft::witness::find_witness(members);
  if (witness == nullptr) return out;
  if (const auto place = peers::parse_endpoint(witness->address); place && may_be_a_machine(place->ip))
    for (const raft::Member& member : members)
      if (const auto host = peers::parse_endpoint(member.address); &member != witness && host && host->ip == place->ip)
        out.push_back("the witness is on the host of " + member.name + ", so the cluster stops if that host fails");
  const auto name_of = [&](raft::MemberId id) {
    const raft::Member* member = raft::find_member(members, id);
    return member ? member->name : "a server";
  };
  for (const auto& [server, trouble] : report.reach)
    if (trouble && !trouble->empty())
      out.push_back(name_of(server) +
                    " cannot reach the witness, so it could not continue without the other server: " + *trouble);
  if (report.alone != 0)
    out.push_back(name_of(report.alone) + " continues alone: new writes are stored only on its disk");
  if (!report.stale.empty()) out.push_back(report.stale);
  if (report.reach.size() % 2 == 1 && report.reach.size() > 1)
    out.push_back("with " + std::to_string(report.reach.size()) + " servers a witness adds nothing: remove it");
  return out;
}

}  // namespace skerry::app
