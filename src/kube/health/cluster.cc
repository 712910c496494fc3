#include "kube/health/cluster.h"

#include <algorithm>
#include <set>

#include "kube/api/estate.h"
#include "kube/api/node_backup_faults.h"
#include "kube/api/node_faults.h"
#include "kube/api/node_settings.h"
#include "kube/api/node_storage.h"
#include "kube/api/object.h"
#include "kube/api/pod.h"
#include "kube/api/sealing.h"
#include "kube/api/servers.h"
#include "kube/api/spare.h"
#include "kube/health/older_nodes.h"

namespace skerry::health {
namespace {

constexpr std::chrono::days kCertificateNotice{30};

std::string server_name(const std::string& address, const Json& nodes) {
  for (const Json& node : nodes)
    for (const Json& entry : json::list_of(json::find(node, "status"), "addresses"))
      if (json::str(entry, "address") == address) return json::str(node, {"metadata", "name"});
  return address;
}

void add_node_backup_causes(const Json& node, Causes& causes) {
  namespace fault = api::estate::fault;
  constexpr struct {
    const char *reason, *predicate;
    bool may_be_brief;
  } kKinds[] = {{fault::kSetAside, "reports a node backup that is set aside", false},
                {fault::kOnlyCopy, "has lost a replicated volume", true},
                {fault::kFailed, "has no current node backup", true},
                {fault::kDamaged, "has a damaged node backup", false},
                {fault::kOldCode, "has an earlier recovery code again", false},
                {fault::kNotVerified, "cannot verify its node backup", true},
                {fault::kDegraded, "has its node backup on too few peers", true}};
  const Json faults = node_backup_faults(node);
  for (const auto& kind : kKinds) {
    if (!faults.contains(kind.reason)) continue;
    causes.push_back(
        cause_about(node, "Node", Severity::kWarning, kind.reason, kind.predicate, json::str(faults, kind.reason)));
    causes.back().may_be_brief = kind.may_be_brief;
  }
}

void add_sealing_cause(const Json& node, std::vector<Cause>& causes) {
  const Json& annotations = json::find(node, {"metadata", "annotations"});
  std::string fault = json::str(annotations, api::kSealingFault);
  if (fault.empty()) return;
  if (!fault.starts_with(api::kUnusableTpm)) {
    if (json::str(annotations, api::kAcceptUnsealed) == "true") return;
    fault += ". To accept that, run `kubectl annotate node " + json::str(node, {"metadata", "name"}) + " " +
             api::kAcceptUnsealed + "=true`";
  }
  causes.push_back(cause_about(node, "Node", Severity::kWarning, "NotSealed", "is not fully sealed to its TPM", fault));
}

}  // namespace

bool is_unreachable(const Json& node) { return json::str(api::find_condition(node, "Ready"), "status") == "Unknown"; }

Json node_backup_faults(const Json& node) {
  const Json& annotations = json::find(node, {"metadata", "annotations"});
  if (json::str(annotations, api::estate::kEnabled).empty()) return Json();
  const std::string state = json::str(annotations, api::estate::kState);
  if (state.empty()) return Json{{api::estate::fault::kFailed, "it has not completed its first one"}};
  const Json report = json::parse_json(json::str(annotations, api::estate::kFaults, "{}")).value_or(Json());
  if (json::str(report, "state") == api::estate::state_digest(state)) return json::find(report, "faults");
  return older_nodes::is_backup_behind(state) ? Json{{api::estate::fault::kFailed, state}} : Json();
}

std::string pod_network_fault(const Json& node) {
  const std::string degraded = json::str(api::find_condition(node, "HostDegraded"), "message");
  std::string fault = json::str(api::find_condition(node, reason::kPodNetworkFault), "message");
  // A node that was downgraded leaves the condition behind.
  if (api::condition_is_true(node, reason::kPodNetworkFault) && degraded.ends_with(fault)) return fault;
  return older_nodes::pod_network_fault(degraded);
}

std::string missing_host_features(const Json& node) {
  if (!api::condition_is_true(node, "HostDegraded")) return "";
  std::string message = json::str(api::find_condition(node, "HostDegraded"), "message");
  return message == pod_network_fault(node) ? "" : message;
}

Causes node_causes(const Json& node) {
  Causes causes;
  const auto add = [&](Severity severity, const std::string& name, const std::string& predicate,
                       const std::string& type) -> Cause& {
    return causes.emplace_back(cause_from_condition(node, "Node", severity, name, predicate, type));
  };
  if (api::spare::is_asleep(node)) return causes;
  if (api::spare::State::of(node).phase == api::spare::kWakeFailed)
    return {cause_about(node, "Node", Severity::kCritical, "NodeWakeFailed", "is a spare that did not wake")};
  if (is_unreachable(node)) {
    add(Severity::kCritical, reason::kNodeNotReady, "is unreachable", "Ready").detail.clear();
    return causes;
  }
  if (!api::condition_is_true(node, "Ready")) {
    add(Severity::kCritical, reason::kNodeNotReady, "is not ready", "Ready").may_be_brief = true;
  } else if (const std::string fault = pod_network_fault(node); !fault.empty()) {
    Cause& cause = add(Severity::kWarning, reason::kPodNetworkFault, "has a fault in its pod network", "HostDegraded");
    cause.detail = fault;
    cause.since.reset();  // The condition may have been true for another reason before.
    cause.may_be_brief = true;
  }
  for (const std::string type : {"DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable"})
    if (api::condition_is_true(node, type)) add(Severity::kWarning, reason::kNodePressure, "reports " + type, type);
  for (const std::string type : {"ServerEstranged", "UplinkBudgetUsedUp", "TelemetryImpaired"})
    if (api::condition_is_true(node, type)) add(Severity::kWarning, type, "reports " + type, type);
  if (const char* type = api::node_faults::kDiskCondition; api::condition_is_true(node, type))
    add(Severity::kCritical, type, "has a failing or read-only disk", type);
  if (json::find(node, {"metadata", "annotations"}).contains(api::node_faults::kDuplicateMachine))
    causes.push_back(cause_about(node, "Node", Severity::kWarning, api::node_faults::kDuplicateReason,
                                 "was also started on a second machine, which has stopped its pods",
                                 "if the right one runs, confirm it with `kubectl annotate node " +
                                     json::str(node, {"metadata", "name"}) + " " + api::node_faults::kDuplicateMachine +
                                     "-`"));
  if (const auto settings = api::node_settings::progress_of(node); settings.state == api::node_settings::kFailed)
    causes.push_back(cause_about(node, "Node", Severity::kWarning, reason::kSettingsFailed,
                                 "has not taken its settings from the hub", settings.message));
  add_node_backup_causes(node, causes);
  add_sealing_cause(node, causes);
  if (const std::string path = json::str(node, {"metadata", "annotations", api::node_storage::kOrphanedCopy});
      !path.empty() && api::node_storage::reports_copies(node))
    causes.push_back(cause_about(
        node, "Node", Severity::kWarning, reason::kCopySetAside,
        "has set aside a copy of a volume that it no longer holds",
        "save what you need from its data.img, and then delete " + api::node_storage::printable_cause(path)));
  return causes;
}

Causes server_causes(const Json& slice, const Json& nodes) {
  std::set<std::string> serving;
  for (const Json& endpoint : json::list_of(slice, "endpoints"))
    for (const std::string& address : json::strings(json::find(endpoint, "addresses"))) serving.insert(address);
  const auto urls = api::servers_in(json::str(slice, {"metadata", "annotations", api::kServersAnnotation}));
  Causes causes;
  if (urls.size() < 2) return causes;
  for (const std::string& url : urls) {
    std::string address = url.substr(0, url.rfind(':'));
    address.erase(0, address.rfind('/') + 1);
    std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    if (serving.contains(address)) continue;
    const std::string name = server_name(address, nodes);
    causes.push_back({Severity::kCritical, "ServerDown", "Server", "", name,
                      "Server " + name + " is down (" + url + " does not serve the API)"});
  }
  return causes;
}

std::optional<Cause> datastore_cause(const Json& probe, WallTime now) {
  if (!probe.contains("seconds")) return std::nullopt;
  const seconds duration(json::integer(probe, "seconds"));
  return Cause{.severity = duration < kDatastoreTimeout ? Severity::kUnknown : Severity::kCritical,
               .reason = reason::kDatastoreUnavailable,
               .kind = "Datastore",
               .summary = probe.contains("error") ? "The datastore fails" : "The datastore does not respond",
               .detail = json::str(probe, "error"),
               .since = now - duration};
}

std::optional<Cause> shortage_cause(const Json& probe) {
  constexpr int64_t kRoomForOrdinaryObject = 64 << 10;
  if (json::boolean(probe, "diskFull"))
    return Cause{.severity = Severity::kCritical,
                 .reason = "DatastoreFull",
                 .kind = "Datastore",
                 .summary = "The datastore's disk is full",
                 .detail = "it stores no new objects until 16 MiB are free"};
  const int64_t limit = json::integer(probe, "limitBytes");
  if (limit <= 0) return std::nullopt;
  const bool is_full = json::integer(probe, "storedBytes") > limit - kRoomForOrdinaryObject;
  return Cause{
      .severity = is_full ? Severity::kCritical : Severity::kWarning,
      .reason = "DatastoreFull",
      .kind = "Datastore",
      .summary = is_full ? "The datastore is full" : "The datastore is nearly full",
      .detail = "it has a limit of " + std::to_string(limit >> 20) + " MiB. Delete objects or raise store-limit"};
}

Causes member_causes(const Json& probe) {
  std::vector<std::string> down = json::strings(json::find(probe, "missingServers"));
  for (const std::string& name : json::strings(json::find(probe, "silentServers"))) down.push_back(name);
  Causes causes;
  for (const std::string& name : down) {
    causes.push_back({Severity::kCritical, "ServerDown", "Server", "", name,
                      "Server " + name + " does not serve the API",
                      "if it is retired, run `skerry member remove " + name + "`"});
    causes.back().may_be_brief = true;  // It may have just joined.
  }
  if (const std::string fault = json::str(probe, "witnessFault"); !fault.empty()) {
    causes.push_back({Severity::kCritical, "ServerDown", "Server", "", "witness", "The witness is unavailable", fault});
    causes.back().may_be_brief = true;  // One slow answer is enough for this fault.
  }
  const Json& disks = json::object_or_empty(json::find(probe, "failingDisks"));
  for (const auto& disk : disks.items())
    causes.push_back({Severity::kCritical, "ServerDiskFailing", "Server", "", disk.key(),
                      "The disk of server " + disk.key() + " fails", json::str(disks, disk.key())});
  for (const auto& [name, summary] :
       {std::pair(reason::kSnapshotFailed, "Snapshots of the datastore fail"),
        std::pair(reason::kSnapshotUploadFailed, "Snapshots of the datastore do not reach the bucket")})
    if (const std::string fault = json::str(probe, {"snapshotFaults", name}); !fault.empty())
      causes.push_back({Severity::kWarning, name, "Datastore", "", "", summary, fault});
  if (auto shortage = shortage_cause(probe)) causes.push_back(std::move(*shortage));
  return causes;
}

std::optional<Cause> upgrade_cause(const Json& plan) {
  const Json& status = json::find(plan, "status");
  const std::string state = json::str(status, "state"), message = json::str(status, "message");
  const bool is_os = json::str(plan, {"metadata", "name"}) == "os";
  const std::string subject = (is_os ? "the OS update to " : "the upgrade to ") + json::str(plan, {"spec", "version"});
  const auto in_progress = [&](const std::string& detail) {
    return cause_about(plan, "UpgradePlan", Severity::kInfo, "UpgradeInProgress", "", detail);
  };
  if (is_ignored(plan)) return std::nullopt;
  if (json::integer(status, "observedGeneration") < json::integer(plan, {"metadata", "generation"}))
    return in_progress("its controller has not seen it yet");
  if (state == "Complete") return std::nullopt;
  if (state == "Stopped")
    return cause_about(plan, "UpgradePlan", Severity::kCritical, reason::kUpgradeStopped, "",
                       subject + " has stopped: " + message);
  return in_progress(subject + " has reached " + std::to_string(json::integer(status, "upgraded")) + " of " +
                     std::to_string(json::integer(status, "nodes")) + " nodes" +
                     (message.empty() ? "" : "; " + message));
}

bool CertificateLifetime::is_expiring(WallTime now) const {
  // In seconds, because a lifetime of centuries overflows nanoseconds.
  const auto end = std::chrono::floor<seconds>(not_after);
  const seconds lifetime = end - std::chrono::floor<seconds>(not_before);
  return end - std::chrono::floor<seconds>(now) <= std::clamp<seconds>(lifetime / 4, seconds(0), kCertificateNotice);
}

std::optional<Cause> certificate_cause(const CertificateLifetime& certificate, WallTime now) {
  if (!certificate.is_expiring(now)) return std::nullopt;
  const bool has_expired = certificate.not_after <= now;
  const auto [ns, name] = api::split_key(certificate.name);
  return Cause{has_expired ? Severity::kCritical : Severity::kWarning,
               has_expired ? "CertificateExpired" : "CertificateExpiring",
               ns.empty() ? "Certificate" : "Secret",
               ns,
               name,
               (ns.empty() ? "The server's certificate " : "The certificate in Secret ") + certificate.name +
                   (has_expired ? " expired at " : " expires at ") + format_rfc3339(certificate.not_after)};
}

}  // namespace skerry::health
