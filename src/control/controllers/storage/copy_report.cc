#include "control/controllers/storage/copy_report.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/record_plan.h"
#include "control/controllers/storage/restored_record.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/volume_data.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace replication = api::replication;
namespace volume_data = api::volume_data;

constexpr size_t kLongestCopyProblem = 200;

std::string shown_problem(const replication::Copy& copy) {
  return api::node_storage::printable_cause(copy.problem, kLongestCopyProblem);
}

struct CopyTally {
  size_t copies = 0, in_sync = 0;
  size_t impaired = 0;  // These are neither in sync nor on their way.
  std::string message{};
};

CopyTally tally_copies(const replication::Record& record, const CopyHosts& hosts, size_t wanted_copies) {
  CopyTally tally;
  std::vector<std::string> states;
  for (const replication::Copy& copy : record.copies) {
    const std::string state = copy_state(copy, hosts);
    states.push_back(copy.node + " " + state + (copy.node == record.primary ? " (primary)" : "") +
                     (state == "Failed" ? " (" + shown_problem(copy) + ")" : ""));
    if (copy.removing) continue;
    ++tally.copies;
    if (state == "InSync") ++tally.in_sync;
    else if (state != "Syncing" && state != "Pending") ++tally.impaired;
  }
  tally.message =
      std::to_string(tally.in_sync) + " of " + std::to_string(tally.copies) + " copies in sync: " + join(states, ", ");
  if (tally.copies < wanted_copies && record.formatted && !is_data_lost(record, hosts))
    tally.message += ". The class asks for " + std::to_string(wanted_copies) + ", but no other node is eligible";
  return tally;
}

// The time at which the loss was first reported. Empty if none is.
std::string loss_token(const Json& claim) {
  const Json& condition = api::find_condition(claim, volume_data::kUnavailable);
  const auto since = time_s(condition, {"lastTransitionTime"});
  return since && json::str(condition, "reason") == volume_data::kLost ? std::to_string(*since) : "";
}

std::string accept_loss_command(const Json& claim, const std::string& token) {
  const api::Meta meta = api::parse_meta(claim);
  return "`kubectl annotate --overwrite -n " + meta.ns + " pvc " + meta.name + " " + volume_data::kAcceptLoss + "=" +
         token + "`";
}

// Returns whether the record is still unconfirmed, in which case it says nothing about the copies.
bool report_unconfirmed(Json& claim, const Json& volume, const replication::Record& record, const std::string& now) {
  const std::string nodes = join(awaited_copies(volume, record), ", ");
  const bool is_reported =
      json::str(api::find_condition(claim, volume_data::kUnavailable), "reason") == replication::kUnconfirmed;
  Json& conditions = claim["status"]["conditions"];
  if (nodes.empty()) {
    if (is_reported) remove_condition(conditions, volume_data::kUnavailable);
    return false;
  }
  const std::string message = "the datastore was restored, and the copies on " + nodes +
                              " may have newer data. Start or rejoin those nodes, or continue without their data: " +
                              accept_loss_command(claim, replication::restore_of(volume));
  set_condition(conditions, volume_data::kUnavailable, "True", replication::kUnconfirmed, message, now);
  set_condition(conditions, replication::kReplicated, "False", replication::kUnconfirmed,
                "waiting for the copies on " + nodes, now);
  return true;
}

void report_findings(Json& claim, const replication::Record& record, const replication::Reports& reports,
                     const std::string& now, std::vector<CopyEvent>& events) {
  const auto show = [&](const char* type, bool holds, const std::string& message) {
    if (holds && !api::condition_is_true(claim, type)) events.push_back({"Warning", type, message});
    if (holds) set_condition(claim["status"]["conditions"], type, "True", type, message, now);
    else remove_condition(claim["status"]["conditions"], type);
  };
  std::vector<std::string> places, files;
  for (const auto& [node, report] : reports) {
    if (record.find(node) == nullptr) continue;
    if (!report.set_aside.empty())
      places.push_back(api::node_storage::printable_cause(report.set_aside.back(), kLongestCopyProblem) + " on node " +
                       node);
    if (!report.replaced_blocks.empty())
      files.push_back(api::node_storage::printable_cause(report.replaced_blocks, kLongestCopyProblem) + " on node " +
                      node);
  }
  show(replication::kBlocksReplaced, !files.empty(),
       "after a crash, a copy ran alone with blocks that could not be verified. Their other versions were saved. If "
       "the data is right, delete " +
           join(files, ", "));
  show(replication::kCopySetAside, !places.empty(),
       "a copy may have writes that the volume lacks. Save what you need from its data.img, and then delete " +
           join(places, ", "));
  if (record.primary.empty()) return;  // The next primary reports damage.
  const int64_t damaged = reports.contains(record.primary) ? reports.at(record.primary).damaged_blocks : 0;
  show(replication::kDataDamaged, damaged > 0,
       "no copy is known to be right in at least " + std::to_string(damaged) +
           " of its blocks. Restore a backup, or overwrite the files that cannot be read");
}

// The remedies come first, because a hub shows only the start of a message.
std::string loss_message(const Json& claim, const replication::Record& record, const CopyHosts& hosts,
                         const replication::Reports& reports) {
  const replication::Copy* survivor = surviving_copy(record, hosts, reports);
  std::string message =
      "no copy with its current data is usable. Repair or rejoin the node, restore a backup, or " +
      (survivor != nullptr ? "continue from the stale copy on node " + survivor->node : "start with an empty volume") +
      ": " + accept_loss_command(claim, loss_token(claim));
  const auto is_known = [&](const replication::Copy& copy) {
    const auto report = reports.find(copy.node);
    return !is_copy_failing(copy, hosts) && report != reports.end() &&
           (report->second.in_sync_version > 0 || report->second.is_blank);
  };
  for (const replication::Copy& copy : record.copies)
    if (!copy.in_sync && !copy.removing && !copy.id.empty() && !is_known(copy) && &copy != survivor)
      message += ". The stale copy on node " + copy.node + " may be newer";
  for (const replication::Copy& copy : record.copies)
    if (copy.in_sync)
      message +=
          ". Node " + copy.node + (hosts.contains(copy.node) ? ": " + shown_problem(copy) : " is not in the cluster");
  return message;
}

void report_loss(Json& claim, const replication::Record& record, const CopyHosts& hosts,
                 const replication::Reports& reports, const std::string& now, std::vector<CopyEvent>& events) {
  Json& conditions = claim["status"]["conditions"];
  const bool reported = !loss_token(claim).empty();
  if (!is_data_lost(record, hosts)) {
    if (reported) remove_condition(conditions, volume_data::kUnavailable);
    return;
  }
  if (!reported) set_condition(conditions, volume_data::kUnavailable, "True", volume_data::kLost, "", now);
  const std::string message = loss_message(claim, record, hosts, reports);
  set_condition(conditions, volume_data::kUnavailable, "True", volume_data::kLost, message, now);
  if (!reported) events.push_back({"Warning", volume_data::kUnavailable, message});
}

}  // namespace

const char* copy_state(const replication::Copy& copy, const CopyHosts& hosts) {
  if (copy.removing) return "Removing";
  if (!copy.problem.empty()) return "Failed";
  if (is_copy_failing(copy, hosts)) return "Offline";
  if (copy.in_sync) return "InSync";
  if (copy.syncing) return "Syncing";
  return copy.id.empty() ? "Pending" : "OutOfSync";
}

std::vector<CopyEvent> report_copies(Json& claim, const replication::Record& record, const CopyHosts& hosts,
                                     size_t wanted_copies, const std::string& now, const Json& volume) {
  if (report_unconfirmed(claim, volume, record, now)) return {};
  const CopyTally tally = tally_copies(record, hosts, wanted_copies);
  const bool degraded = record.formatted && tally.in_sync < tally.copies;
  const bool last = record.formatted && tally.in_sync == 1;
  const std::string reason = !record.formatted    ? "Pending"
                             : tally.in_sync == 0 ? "NoCopy"
                             : last               ? replication::kLastCopy
                             : degraded           ? replication::kDegraded
                                                  : "InSync";
  const std::string before = json::str(api::find_condition(claim, replication::kReplicated), "reason");
  Json& conditions = claim["status"]["conditions"];
  set_condition(conditions, replication::kReplicated, reason == "InSync" ? "True" : "False", reason, tally.message,
                now);
  if (degraded)
    set_condition(conditions, replication::kDegraded, "True",
                  tally.impaired == 0 ? replication::kSyncing : "CopyNotInSync", "A copy is not in sync", now);
  else remove_condition(conditions, replication::kDegraded);
  if (last)
    set_condition(conditions, replication::kLastCopy, "True", "OneCopyInSync",
                  "Only one copy is in sync. If its node fails, the volume is unavailable", now);
  else remove_condition(conditions, replication::kLastCopy);

  std::vector<CopyEvent> events;
  // New copies need time for their first synchronization, which is no cause for a warning.
  const bool normal = tally.copies > 1 && tally.impaired == 0;
  if (reason != before && record.formatted) events.push_back({normal ? "Normal" : "Warning", reason, tally.message});
  const replication::Reports reports = replication::reports_of(volume);
  report_loss(claim, record, hosts, reports, now, events);
  report_findings(claim, record, reports, now, events);
  return events;
}

std::string copy_metrics(const Json& volume, const replication::Record& record, const CopyHosts& hosts) {
  // The API does not validate a claimRef, so its text could end the label.
  const auto name_at = [&](const char* key) {
    const std::string name = json::str(volume, {"spec", "claimRef", key});
    return is_dns_subdomain(name) ? name : "";
  };
  const std::string start = "skerry_volume_copies{namespace=\"" + name_at("namespace") + "\",persistentvolumeclaim=\"" +
                            name_at("name") + "\",persistentvolume=\"" + json::str(volume, {"metadata", "name"}) +
                            "\",state=\"";
  std::string out;
  for (const std::string state : {"InSync", "Syncing", "OutOfSync", "Offline", "Failed", "Pending", "Removing"}) {
    const auto count =
        std::ranges::count_if(record.copies, [&](auto& copy) { return copy_state(copy, hosts) == state; });
    out += start + state + "\"} " + std::to_string(count) + "\n";
  }
  return out;
}

bool is_loss_accepted(const Json& claim) {
  const std::string token = loss_token(claim);
  return !token.empty() && annotation(claim, volume_data::kAcceptLoss) == token;
}

}  // namespace skerry::controllers
