// Spec: what a ScaledObject asks for. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/cron_schedule.h"
#include "kube/api/gvr.h"
#include "lib/base/time_zone.h"
#include "lib/http/client.h"
#include "lib/json/json.h"

namespace skerry::keda {

inline api::Gvr scaled_objects_gvr() { return {"keda.sh", "v1alpha1", "scaledobjects"}; }

struct CronTrigger {
  api::CronSchedule start, end;
  TimeZone zone;
  int64_t replicas = 0;
};

struct PrometheusTrigger {
  http::ClientRequest request{};
  bool ignores_null = true, insecure = false;
};

// A trigger that is neither `cron` nor `prometheus` is a resource metric, which only the HPA reads.
struct Trigger {
  std::string type{};
  std::string metric_name{};  // of an external metric
  Json metric{};              // its entry in the HPA's spec.metrics
  double threshold = 1, activation = 0;
  bool is_cached = false;  // The HPA gets the value of the last poll.
  std::optional<CronTrigger> cron{};
  std::optional<PrometheusTrigger> prometheus{};

  bool is_external() const { return cron || prometheus; }
};

struct Fallback {
  int64_t failure_threshold = 0, replicas = 0;
  std::string behavior{};
};

struct Spec {
  // Invalid, with a message that begins with the field or annotation.
  static Result<Spec> parse(const Json& scaled_object);

  Json target{};  // a CrossVersionObjectReference
  std::string hpa_name{};
  Json behavior{};
  seconds polling{30}, cooldown{300}, initial_cooldown{0};
  int64_t min_replicas = 0, max_replicas = 100;
  bool idles_at_zero = false;  // minReplicaCount or idleReplicaCount is 0.
  std::optional<Fallback> fallback{};
  std::vector<Trigger> triggers{};

  bool is_paused = false, is_scale_in_paused = false, is_scale_out_paused = false, is_forced_active = false;
  std::optional<int64_t> paused_replicas{};
};

// spec.scaleTargetRef with its defaults.
Json target_of(const Json& scaled_object);
// Whether two references name the same object, in any version.
bool is_same_target(const Json& a, const Json& b);
// Only the pause of a ScaledObject, which must work whatever is wrong with its triggers.
Result<Spec> parse_pause(const Json& scaled_object);

}  // namespace skerry::keda
