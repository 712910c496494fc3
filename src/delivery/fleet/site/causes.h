// Causes: the reasons why a site is not healthy, each read from the objects that show it. Pure.
//
// A message holds no count of restarts and no duration, so it stays the same while its fault lasts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::fleet {

enum class Severity {
  kCritical,  // something does not run
  kWarning,   // something is at risk
  kInfo,      // something is in progress; the site is not degraded
};

struct Cause {
  Severity severity = Severity::kCritical;
  std::string reason{};  // a stable name for programs
  std::string kind{}, ns{}, name{};
  std::string message{};  // names the object
  std::vector<std::string> log{};

  Json to_json() const;
};
using Causes = std::vector<Cause>;

// Orders by severity, then faults that explain others before those, then by name.
void sort_worst_first(Causes& causes);

// What a pod contributes to a site's report.
struct PodVerdict {
  std::optional<Cause> cause{};
  bool is_ready = false;              // never during a crash loop
  std::optional<WallTime> recheck{};  // when the verdict changes if the pod does not
};
PodVerdict judge_pod(const Json& pod, WallTime now);

// Sets `recheck` if the node is still within the time that it may take to start.
std::optional<Cause> node_cause(const Json& node, WallTime now, std::optional<WallTime>& recheck);
std::string node_version(const Json& node);
// `slice` is the EndpointSlice default/kubernetes. The nodes give names to its addresses.
Causes server_causes(const Json& slice, const std::vector<Json>& nodes);
std::optional<Cause> claim_cause(const Json& claim);
std::optional<Cause> upgrade_cause(const Json& plan);
std::optional<Cause> backup_cause(const Json& schedule);
// `state` is Progressing or Degraded.
Cause application_cause(const std::string& ns, const std::string& name, std::string_view state,
                        const std::string& phase, const std::string& message);

struct CertificateLifetime {
  std::string name{};  // of a server's certificate, or "NAMESPACE/NAME" of a Secret
  WallTime not_before{}, not_after{};

  // It has less than 30 days left, and less than a quarter of its lifetime, so its renewal is overdue.
  bool is_expiring(WallTime now) const;
};
std::optional<Cause> certificate_cause(const CertificateLifetime& certificate, WallTime now);

// These kinds belong to add-ons that may be disabled.
inline api::Gvr upgrade_plans_resource() { return {"skerry.io", "v1", "upgradeplans"}; }
inline api::Gvr backup_schedules_resource() { return {"skerry.io", "v1", "backupschedules"}; }

}  // namespace skerry::fleet
