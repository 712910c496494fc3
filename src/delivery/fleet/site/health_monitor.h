// HealthMonitor: watches a site's objects, and describes their present state for its report.
//
// It writes nothing. assess() is for one thread at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/fleet/site/causes.h"
#include "delivery/fleet/site/crash_logs.h"
#include "kube/health/cluster.h"
#include "kube/health/workloads.h"

namespace skerry::fleet {

class HealthMonitor {
 public:
  // `changed` is called on any thread when assess() may have something new to say, and must not block.
  HealthMonitor(client::AddOnContext& context, LogFilter log_filter, std::function<void()> changed);
  void start();
  void stop();

  struct Assessment {
    Json fields = Json::object();  // of a report: nodes, versions, pods, troubles, backups and certificates
    Causes causes{};               // worst first
    bool has_node_down = false;
    std::optional<WallTime> recheck{};  // when it changes if no object does
  };
  // `of_hub_applications` are the causes of the Applications that came from the hub, which the installer judges.
  Assessment assess(Causes of_hub_applications);

 private:
  // A pod's cause as it was first seen. It is kept so that each restart or pull attempt does not change the report.
  struct KnownFault {
    Cause cause{};
    MonoTime since{};
    int log_attempts = 0;
  };

  std::vector<api::ObjectPtr> objects_of_optional_kind(const std::string& resource, Assessment& out);
  std::set<std::string> assess_nodes(Assessment& out);  // Returns the unreachable ones.
  void assess_pods(const std::set<std::string>& unreachable_nodes, Assessment& out);
  void add_log(const api::Object& pod, KnownFault& fault, Assessment& out);
  void assess_workloads(Assessment& out);
  std::optional<KnownFault> steady_fault(const std::string& uid, const Json& pod,
                                         const health::PodVerdict& verdict) const;
  void assess_local_applications(Assessment& out);
  void assess_backups(Assessment& out);
  void assess_restores(Assessment& out) const;
  void assess_certificates(Assessment& out);
  void add_logs_to_applications(Causes& causes) const;

  client::AddOnContext& context_;
  const LogFilter log_filter_;
  const std::function<void()> changed_;
  client::Cache &nodes_, &pods_, &claims_, &applications_, &sources_, &deployments_, &services_, &jobs_, &cron_jobs_,
      &namespaces_;
  client::Cache api_endpoints_, tls_secrets_, restore_states_;
  std::map<api::Gvr, std::unique_ptr<client::Cache>> optional_kinds_;

  std::map<std::string, KnownFault> pod_faults_;  // by UID
  CauseTimer timer_;
  Causes last_causes_;
  std::vector<health::CertificateLifetime> certificates_;  // those that expire first come first
  std::vector<int64_t> certificates_read_from_;            // the revisions of the Secrets
  MonoTime reread_certificates_{};
};

}  // namespace skerry::fleet
