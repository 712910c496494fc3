#include "control/controllers/storage/record_plan.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace skerry::controllers {
namespace {

using api::replication::Copy;
using api::replication::Record;

bool is_copy_intact(const Copy& copy, const CopyHosts& hosts) {
  return hosts.contains(copy.node) && copy.problem.empty() && !copy.removing;
}

class RecordPlanner {
 public:
  RecordPlanner(Record record, const CopyHosts& hosts, const RecordFacts& facts)
      : plan_{std::move(record)}, hosts_(hosts), facts_(facts) {}

  RecordPlan run() && {
    if (facts_.to_delete) {
      remove_all();
      drop_deleted_nodes();
    } else if (!awaits_source()) {
      if (record_.formatted && !has_other_in_sync("", true)) keep_replaced_copies();
      recover();
      revoke_absent_primary();
      if (!is_data_lost(record_, hosts_)) {
        // Nodes would take a record in which all copies are being removed for that of a deleted volume.
        if (std::ranges::none_of(record_.copies,
                                 [&](const Copy& copy) { return !copy.removing && hosts_.contains(copy.node); }))
          keep_replaced_copies();
        drop_deleted_nodes();
        add_and_replace();
        remove_surplus();
      }
    }
    if (!plan_.changes.empty()) ++record_.version;
    return std::move(plan_);
  }

 private:
  void note(const char* reason, std::string message) { plan_.changes.push_back({reason, std::move(message)}); }

  // No other node may have a copy yet, or a pod could be scheduled there and find an empty volume.
  bool awaits_source() const { return facts_.has_source && !record_.formatted && record_.lineage == 0; }

  // Whether another copy has all data. With `ready`, it must also be usable now.
  bool has_other_in_sync(const std::string& node, bool ready) const {
    return std::ranges::any_of(record_.copies, [&](const Copy& copy) {
      return copy.node != node && copy.in_sync && is_copy_intact(copy, hosts_) &&
             (!ready || hosts_.at(copy.node).ready);
    });
  }

  static void start_removal(Copy& copy) {
    copy.in_sync = copy.syncing = false;
    copy.removing = true;
  }

  void remove_all() {
    if (std::ranges::all_of(record_.copies, &Copy::removing)) return;
    record_.revoke_primary();
    std::ranges::for_each(record_.copies, start_removal);
    note("VolumeDeleting", "The nodes are deleting the volume's copies");
  }

  size_t count_kept() const { return static_cast<size_t>(std::ranges::count(record_.copies, false, &Copy::removing)); }

  bool lacks_copy() const { return count_kept() < facts_.wanted_copies; }

  void cancel_removal(Copy& copy) {
    copy.removing = false;
    note("CopyKept", "Node " + copy.node + " keeps its copy, which was to be replaced");
  }

  // They may be all that is left. If all copies are being removed, the volume's deletion has begun.
  void keep_replaced_copies() {
    if (count_kept() == 0) return;
    for (Copy& copy : record_.copies)
      if (copy.removing && hosts_.contains(copy.node)) cancel_removal(copy);
  }

  void recover() {
    const bool blank = !record_.formatted && record_.count_in_sync() > 0 && !has_other_in_sync("", false);
    if (!blank && !(facts_.loss_accepted && is_data_lost(record_, hosts_))) return;
    const Copy* survivor = blank ? nullptr : surviving_copy(record_, hosts_, facts_.reports);
    record_.revoke_primary();
    ++record_.lineage;
    if (survivor != nullptr && survivor->in_sync) {
      Copy& own = *record_.find(survivor->node);
      own.id = facts_.reports.at(own.node).id;
      own.problem.clear();
    }
    record_.formatted = survivor != nullptr;
    for (Copy& copy : record_.copies) copy.in_sync = &copy == survivor;
    if (blank) note("PrimaryRevoked", "The primary failed before it had formatted the volume");
    else if (survivor == nullptr) note("DataLossAccepted", "The claim has a new, empty volume");
    else note("DataLossAccepted", "The volume continues from the stale copy on node " + survivor->node);
  }

  void revoke_absent_primary() {
    const std::string node = record_.primary;
    if (node.empty()) return;
    const auto host = hosts_.find(node);
    const bool deleted = host == hosts_.end();
    if (!has_other_in_sync(node, !deleted)) return;
    const char* why = nullptr;
    if (deleted) why = "is not in the cluster";
    else if (record_.attached && host->second.out_of_service) why = "is out of service";
    else if (record_.attached && !host->second.ready && !facts_.users.contains(node))
      why = "is not ready and has no pod that uses the volume";
    else if (!record_.attached && facts_.overdue.contains(node)) why = "has a failing copy";
    if (why == nullptr) return;
    record_.revoke_primary();
    note("PrimaryRevoked", "Node " + node + " is no longer the primary, because it " + why);
  }

  void drop_deleted_nodes() {
    const auto is_deleted = [&](const Copy& copy) { return !hosts_.contains(copy.node); };
    for (const Copy& copy : record_.copies)
      if (is_deleted(copy)) note("CopyRemoved", "Node " + copy.node + " is not in the cluster, so its copy is dropped");
    std::erase_if(record_.copies, is_deleted);
  }

  // A copy that is overdue, and whose removal loses nothing.
  Copy* replaceable_copy() {
    for (Copy& copy : record_.copies)
      if (facts_.overdue.contains(copy.node) && !copy.removing && copy.node != record_.primary &&
          (!record_.formatted || has_other_in_sync(copy.node, true)))
        return &copy;
    return nullptr;
  }

  void add_and_replace() {
    if (!lacks_copy() && facts_.overdue.empty()) return;
    for (const CopyHost* spare : spare_hosts(record_, hosts_, facts_.placement)) {
      if (!spare->ready || record_.copies.size() >= api::replication::kMostCopiesInRecord) break;
      if (lacks_copy()) {
        note("CopyAdded", "Node " + spare->name + " gets a copy");
      } else if (Copy* old = replaceable_copy()) {
        start_removal(*old);
        note("CopyReplaced", "Node " + spare->name + " gets a copy that replaces the one on node " + old->node);
      } else {
        break;
      }
      record_.copies.push_back({.node = spare->name});
    }
    reuse_replaced_copies();
  }

  // Without a spare node, a replaced copy that is still there can serve as one.
  void reuse_replaced_copies() {
    Record kept = record_;
    if (std::erase_if(kept.copies, std::mem_fn(&Copy::removing)) == 0 || kept.copies.empty()) return;
    for (const CopyHost* host : spare_hosts(kept, hosts_, facts_.placement)) {
      if (!host->ready || record_.find(host->name) == nullptr || facts_.overdue.contains(host->name)) continue;
      Copy& copy = *record_.find(host->name);
      if (!lacks_copy()) {
        Copy* old = replaceable_copy();
        // Its problem may be outdated, but two copies that keep failing must not take turns.
        if (old == nullptr || (!copy.problem.empty() && hosts_.at(old->node).ready)) continue;
        start_removal(*old);
        note("CopyReplaced", "The copy on node " + copy.node + " replaces the one on node " + old->node);
      }
      cancel_removal(copy);
    }
  }

  // There is a surplus after keep_replaced_copies().
  void remove_surplus() {
    const auto is_usable = [&](const Copy& copy) { return copy.in_sync && !is_copy_failing(copy, hosts_); };
    if (std::cmp_less(std::ranges::count_if(record_.copies, is_usable), facts_.wanted_copies)) return;
    for (Copy& copy : record_.copies) {
      if (copy.in_sync || copy.removing) continue;
      start_removal(copy);
      note("CopyRemoved", "The volume has enough copies without the one on node " + copy.node);
    }
  }

  RecordPlan plan_;
  Record& record_ = plan_.record;
  const CopyHosts& hosts_;
  const RecordFacts& facts_;
};

}  // namespace

RecordPlan plan_record(Record record, const CopyHosts& hosts, const RecordFacts& facts) {
  return RecordPlanner(std::move(record), hosts, facts).run();
}

bool is_copy_failing(const Copy& copy, const CopyHosts& hosts) {
  const auto host = hosts.find(copy.node);
  return !copy.problem.empty() || host == hosts.end() || !host->second.ready;
}

bool is_data_lost(const Record& record, const CopyHosts& hosts) {
  return record.formatted && std::ranges::none_of(record.copies, [&](const Copy& copy) {
           return copy.in_sync && is_copy_intact(copy, hosts);
         });
}

const Copy* surviving_copy(const Record& record, const CopyHosts& hosts, const api::replication::Reports& reports) {
  const auto report_of = [&](const Copy& copy) {
    const auto report = reports.find(copy.node);
    return report != reports.end() && report->second.id == copy.id ? report->second : api::replication::Report();
  };
  // A copy that was interrupted while catching up mixes old and new blocks.
  const auto rank = [&](const Copy& copy) {
    const api::replication::Report report = report_of(copy);
    return std::tuple(!copy.syncing && !report.is_partial, hosts.at(copy.node).ready, report.checkpoint,
                      report.in_sync_version);
  };
  const auto is_set_aside = [&](const Copy& copy) {
    const auto report = reports.find(copy.node);
    return report != reports.end() && report->second.id.empty() && !report->second.set_aside.empty();
  };
  const Copy* best = nullptr;
  for (const Copy& copy : record.copies)
    if (!copy.id.empty() && is_copy_intact(copy, hosts) && !report_of(copy).is_blank && !is_set_aside(copy) &&
        (best == nullptr || rank(*best) < rank(copy)))
      best = &copy;
  // The last copy may have lost only its key or its state.
  for (const auto& [node, report] : reports)
    if ((best == nullptr || !std::get<0>(rank(*best))) && record.is_in_sync(node) && hosts.contains(node) &&
        !report.id.empty() && report.id != record.find(node)->id && !report.is_blank)
      best = record.find(node);
  return best;
}

}  // namespace skerry::controllers
