#include "kube/departure/check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lib/base/strings.h"

namespace skerry::departure {
namespace {

using api::replication::Copy;
using Names = std::set<std::string>;

std::string listed(const Names& names, const char* separator = ", ") {
  return join(std::vector<std::string>(names.begin(), names.end()), separator);
}

std::string label_of(const Volume& volume) {
  return volume.claim.empty() ? "volume " + volume.name : "claim " + volume.claim;
}

// Nodes do not report their netmasks, so this assumes the usual ones.
bool is_in_subnet_of(const Node& node, const IpAddress& address) {
  const IpRange subnet(address, address.is_v4() ? 24 : 64);
  return std::ranges::any_of(node.addresses, [&](const IpAddress& own) { return subnet.contains(own); });
}

Names possible_holders(const std::vector<Node>& nodes, const FloatingAddress& floating) {
  Names all, in_subnet;
  for (const Node& node : nodes) {
    if (floating.held_by_servers ? !node.server : !node.balances) continue;
    all.insert(node.name);
    if (is_in_subnet_of(node, floating.address)) in_subnet.insert(node.name);
  }
  return in_subnet.empty() ? all : in_subnet;
}

class Checker {
 public:
  Checker(const Cluster& cluster, const std::string& machine, Action action)
      : cluster_(cluster), machine_(machine), action_(action) {
    for (const Node& node : cluster.nodes)
      if (node.ready) available_.insert(node.name);
    // Raft notices a dead server long before its Node shows it.
    for (const Voter& voter : cluster.voters)
      if (!voter.reachable) available_.erase(voter.name);
    available_.erase(machine);
  }

  Verdict run() && {
    if (action_ != Action::kReplace && cluster_.nodes.size() <= 1 && cluster_.voters.size() <= 1) return {};
    check_copies();
    check_unconfirmed_copies();
    if (action_ != Action::kReplace) check_quorum();
    if (action_ == Action::kUpgrade) check_servers_are_ready();
    if (action_ == Action::kDrain || action_ == Action::kUninstall) {
      check_node_backups();
      check_addresses();
    }
    if (!verdict_.allows() && !unresponsive_.empty())
      verdict_.refusals.push_back("There is no answer from " + listed(unresponsive_) + ".");
    return std::move(verdict_);
  }

 private:
  bool is_permanent() const { return action_ == Action::kUninstall || action_ == Action::kReplace; }

  bool is_available(const std::string& node) {
    if (!available_.contains(node)) return false;
    if (cluster_.responds && probed_.insert(node).second && !cluster_.responds(node)) unresponsive_.insert(node);
    return !unresponsive_.contains(node);
  }

  bool is_usable(const Copy& copy) { return copy.problem.empty() && !copy.removing && is_available(copy.node); }

  bool has_last_copy(const api::replication::Record& record) {
    return record.formatted && record.is_in_sync(machine_) &&
           std::ranges::none_of(record.copies, [&](const Copy& copy) { return copy.in_sync && is_usable(copy); });
  }

  // An upgrade leaves the volume running, so it waits only for a copy that can catch up now.
  bool is_worth_waiting_for(const Copy& copy) {
    return action_ == Action::kUpgrade ? is_usable(copy) : copy.node != machine_ && !copy.removing;
  }

  void check_copies() {
    Names refused, tolerated, awaited;
    for (const Volume& volume : cluster_.volumes) {
      if (!has_last_copy(volume.record)) continue;
      Names others;
      for (const Copy& copy : volume.record.copies)
        if (is_worth_waiting_for(copy)) others.insert(copy.node);
      (is_permanent() || !others.empty() ? refused : tolerated).insert(label_of(volume));
      awaited.merge(others);
    }
    const std::string risk = "Node " + machine_ + " has the last in-sync copy of ";
    if (!tolerated.empty()) verdict_.warnings.push_back(risk + listed(tolerated) + ".");
    if (refused.empty()) return;
    const std::string remedy = awaited.empty() ? "another node has joined and has a copy in sync"
                                               : "a copy on " + listed(awaited, " or ") + " is online and in sync";
    verdict_.refusals.push_back(risk + listed(refused) +
                                (action_ == Action::kReplace ? ". Start it again, and wait until " : ". Wait until ") +
                                remedy + ".");
  }

  // Any copy may be the newest, whatever the record says.
  void check_unconfirmed_copies() {
    Names labels;
    for (const Volume& volume : cluster_.volumes)
      if (volume.is_unconfirmed && (action_ == Action::kUpgrade || volume.record.find(machine_) != nullptr))
        labels.insert(label_of(volume));
    if (labels.empty()) return;
    const std::string state = "The datastore was restored, and the copies of " + listed(labels) + " are not confirmed.";
    const std::string risk = state + " Node " + machine_ + " may have the newest data.";
    if (action_ == Action::kUpgrade)
      verdict_.warnings.push_back(state + " Commit 7a9bd3d9 and earlier versions leave such a volume unavailable.");
    else if (is_permanent()) verdict_.refusals.push_back(risk + " Start all nodes that have a copy.");
    else verdict_.warnings.push_back(risk);
  }

  void check_node_backups() {
    for (const Node& node : cluster_.nodes) {
      if (std::ranges::count(node.backup_peers, machine_) == 0 ||
          std::ranges::any_of(node.backup_peers, [&](const std::string& peer) { return is_available(peer); }) ||
          is_available(node.name))
        continue;
      const std::string risk =
          "Node " + node.name + " is down, and " + machine_ + " may have the last backup of its replicated volumes.";
      if (is_permanent()) verdict_.refusals.push_back(risk + " Bring back or replace " + node.name + ".");
      else verdict_.warnings.push_back(risk);
    }
  }

  void check_quorum() {
    const std::vector<Voter>& voters = cluster_.voters;
    const auto self = std::ranges::find(voters, machine_, &Voter::name);
    if (self == voters.end() || !self->reachable || voters.size() == 1) return;
    Names unreachable;
    for (const Voter& voter : voters)
      if (!voter.reachable) unreachable.insert(voter.name);
    const size_t left = voters.size() - unreachable.size() - 1;
    if (2 * left > voters.size()) return;
    const std::string risk = "Without " + machine_ + ", only " + std::to_string(left) + " of " +
                             std::to_string(voters.size()) + " voters would be reachable, which is no quorum.";
    const bool can_remove_members = 2 * (left + 1) > voters.size();
    if (!unreachable.empty()) {
      const std::string removal = ", or remove a lost member with `skerry member remove " + *unreachable.begin() + "`";
      verdict_.refusals.push_back(risk + " Bring back " + listed(unreachable) + (can_remove_members ? removal : "") +
                                  ".");
    } else if (is_permanent()) {
      verdict_.refusals.push_back(risk + " Run `skerry member remove " + machine_ + "` first.");
    } else {
      verdict_.warnings.push_back(risk);
    }
  }

  bool fails_probe(const Node& server) {
    if (!cluster_.responds || std::ranges::count_if(cluster_.nodes, &Node::server) == 1) return false;
    const auto voter = std::ranges::find(cluster_.voters, server.name, &Voter::name);
    return voter != cluster_.voters.end() ? !voter->reachable : !is_available(server.name);
  }

  // Servers are upgraded first, and a trial fails if it loses its server.
  void check_servers_are_ready() {
    for (const Node& node : cluster_.nodes)
      if (node.server && node.name != machine_ && (!node.ready || fails_probe(node)))
        verdict_.refusals.push_back(node.name + (node.ready ? " does not respond" : " is not Ready") +
                                    ". Bring that server back first.");
  }

  void check_addresses() {
    for (const FloatingAddress& floating : cluster_.addresses) {
      Names others = possible_holders(cluster_.nodes, floating);
      if (others.erase(machine_) == 0) continue;
      if (std::ranges::any_of(others, [&](const std::string& name) { return is_available(name); })) continue;
      const std::string risk = "Only " + machine_ + " can hold the floating address " + floating.address.str() + ".";
      if (others.empty()) verdict_.warnings.push_back(risk);
      else verdict_.refusals.push_back(risk + " Bring back " + listed(others, " or ") + ".");
    }
  }

  const Cluster& cluster_;
  const std::string& machine_;
  const Action action_;
  Names available_;  // The other nodes that work.
  Names probed_, unresponsive_;
  Verdict verdict_;
};

}  // namespace

std::string Verdict::why_not() const { return join(refusals, " "); }

Verdict check(const Cluster& cluster, const std::string& machine, Action action) {
  return Checker(cluster, machine, action).run();
}

}  // namespace skerry::departure
