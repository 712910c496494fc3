// A ServiceMonitor or PodMonitor, and the targets that it selects. Pure.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/selector.h"
#include "ops/telemetry/scrape.h"

namespace skerry::telemetry {

api::Gvr service_monitors_gvr();
api::Gvr pod_monitors_gvr();

struct MonitorEndpoint {
  Json spec{};
  milliseconds interval{0}, timeout{0};
  Relabeler target_rules{};
  ScrapeRules rules{};  // without those of a target and the machine
};

struct Target {
  std::string url{};
  Labels labels{};
  std::shared_ptr<const MonitorEndpoint> endpoint{};
};

class Monitor {
 public:
  // Invalid names the field.
  static Result<Monitor> parse(const Json& object, milliseconds default_interval);

  bool is_for_services() const { return is_for_services_; }
  bool selects(const api::Meta& pod_or_service) const;
  // `service` is null for a PodMonitor, and otherwise selects the pod. `admit` is asked before each port is relabeled.
  Result<std::vector<Target>> targets_of(const Json& pod, const Json& service,
                                         const std::function<Status()>& admit) const;

 private:
  Labels discovered_labels(const Json& pod, const Json& service) const;

  Json spec_;
  std::string key_;
  bool is_for_services_ = false, is_by_tenant_ = false;
  api::LabelSelector selector_;
  std::vector<std::string> namespaces_;  // empty: all
  std::vector<std::shared_ptr<const MonitorEndpoint>> endpoints_;
};

}  // namespace skerry::telemetry
