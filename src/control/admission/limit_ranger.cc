// LimitRanger: what the containers, pods and claims of a namespace may ask for, and what those get who do not say.
#include "control/admission/limit_ranger.h"

#include <algorithm>
#include <tuple>

#include "control/admission/plugins.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

using Amounts = api::ResourceAmounts;

// What is asked for, by a container or by all of a pod.
struct Asked {
  Amounts requests, limits;
};

Asked asked_by(const Json& holder) {
  const Json& resources = json::find(holder, "resources");
  return {api::amounts_from_json(json::find(resources, "requests")),
          api::amounts_from_json(json::find(resources, "limits"))};
}

// Without the overhead of its RuntimeClass, which nobody asks for.
Asked asked_by_pod(const Json& pod) {
  if (!json::find(pod, {"spec", "overhead"}).is_object()) return {api::pod_requests(pod), api::pod_limits(pod)};
  Json plain = pod;
  plain["spec"].erase("overhead");
  return asked_by_pod(plain);
}

// One entry of spec.limits against what is asked for, in Kubernetes' words.
class LimitCheck {
 public:
  explicit LimitCheck(const Json& limit)
      : type_(json::str(limit, "type")),
        min_(api::amounts_from_json(json::find(limit, "min"))),
        max_(api::amounts_from_json(json::find(limit, "max"))),
        ratio_(api::amounts_from_json(json::find(limit, "maxLimitRequestRatio"))) {}

  void check(const Asked& asked, std::vector<std::string>& faults) const {
    for (const auto& [name, least] : min_) {
      const std::string rule = "minimum " + name + " usage per " + type_ + " is " + least.to_string();
      auto request = asked.requests.find(name), limit = asked.limits.find(name);
      if (request == asked.requests.end()) faults.push_back(rule + ".  No request is specified");
      else if (request->second < least) faults.push_back(rule + ", but request is " + request->second.to_string());
      else if (limit != asked.limits.end() && limit->second < least)
        faults.push_back(rule + ", but limit is " + limit->second.to_string());
    }
    // A claim has no limits.
    const bool by_request = type_ == "PersistentVolumeClaim";
    for (const auto& [name, most] : max_) {
      const std::string rule = "maximum " + name + " usage per " + type_ + " is " + most.to_string();
      auto request = asked.requests.find(name), limit = asked.limits.find(name);
      if (by_request && request == asked.requests.end()) faults.push_back(rule + ".  No request is specified");
      else if (!by_request && limit == asked.limits.end()) faults.push_back(rule + ".  No limit is specified");
      else if (!by_request && limit->second > most)
        faults.push_back(rule + ", but limit is " + limit->second.to_string());
      else if (request != asked.requests.end() && request->second > most)
        faults.push_back(rule + ", but request is " + request->second.to_string());
    }
    if (by_request) return;
    for (const auto& [name, most] : ratio_) {
      const std::string rule = name + " max limit to request ratio per " + type_ + " is " + most.to_string();
      auto request = asked.requests.find(name), limit = asked.limits.find(name);
      if (request == asked.requests.end() || request->second.is_zero())
        faults.push_back(rule + ", but no request is specified or request is 0");
      else if (limit == asked.limits.end() || limit->second.is_zero())
        faults.push_back(rule + ", but no limit is specified or limit is 0");
      else if (const double ratio = limit->second.as_double() / request->second.as_double(); ratio > most.as_double())
        faults.push_back(rule + ", but provided ratio is " + std::to_string(ratio));
    }
  }

 private:
  const std::string type_;
  const Amounts min_, max_, ratio_;
};

// What `limits` give to containers that do not say, written into them; "cpu, memory request for container a".
void complete_container(Json& container, const Json& limits, const std::string& what, std::vector<std::string>& done) {
  for (const auto& [from, to, word] :
       {std::tuple{"defaultRequest", "requests", "request"}, std::tuple{"default", "limits", "limit"}}) {
    std::map<std::string, Json> defaults;  // of several entries the last counts
    for (const Json& limit : limits)
      if (json::str(limit, "type") == "Container")
        for (const auto& [name, amount] : json::object_or_empty(json::find(limit, from)).items())
          defaults.insert_or_assign(name, amount);
    std::string set;
    for (const auto& [name, amount] : defaults) {
      if (json::object_or_empty(json::find(container, {"resources", to})).contains(name)) continue;
      container["resources"][to][name] = amount;
      set += (set.empty() ? "" : ", ") + name;
    }
    if (!set.empty()) done.push_back(set + " " + word + " for " + what + " " + json::str(container, "name"));
  }
}

// As Kubernetes writes several errors: each once, in brackets.
std::string combined(const std::vector<std::string>& faults) {
  std::vector<std::string> different;
  for (const std::string& fault : faults)
    if (std::find(different.begin(), different.end(), fault) == different.end()) different.push_back(fault);
  return different.size() == 1 ? different[0] : "[" + join(different, ", ") + "]";
}

Status check_ranges(const std::vector<api::ObjectPtr>& ranges, const Json& object, bool is_claim) {
  for (const auto& range : ranges) {
    std::vector<std::string> faults;
    const Json value = range->json();
    for (const Json& limit : json::list_of(json::find(value, "spec"), "limits")) {
      const std::string type = json::str(limit, "type");
      const LimitCheck rules(limit);
      if (is_claim && type == "PersistentVolumeClaim") rules.check(asked_by(json::find(object, "spec")), faults);
      if (!is_claim && type == "Pod") rules.check(asked_by_pod(object), faults);
      if (!is_claim && type == "Container")
        for (const char* list : {"containers", "initContainers"})
          for (const Json& container : json::list_of(json::find(object, "spec"), list))
            rules.check(asked_by(container), faults);
    }
    if (!faults.empty()) return Error(Reason::kForbidden, combined(faults));
  }
  return {};
}

class LimitRanger final : public Plugin {
 public:
  explicit LimitRanger(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "LimitRanger"; }

  Status mutate(Attempt& a, Json& pod) override {
    if (!a.creates(api::kPods)) return {};
    apply_limit_defaults(reader_.list(api::kLimitRanges, a.request.ns), pod);
    return {};
  }

  Status validate(Attempt& a) override {
    const bool is_claim = a.object && a.is(api::kPersistentVolumeClaims);
    if (!is_claim && !a.creates(api::kPods) && !resizes_pod(a)) return {};
    if (is_claim && a.existing && json::find(*a.existing, {"metadata", "deletionTimestamp"}).is_string()) return {};
    const Status allowed = check_ranges(reader_.list(api::kLimitRanges, a.request.ns), *a.object, is_claim);
    return allowed ? allowed : refuse(a, allowed.error().message);
  }

 private:
  const Reader reader_;
};

}  // namespace

void apply_limit_defaults(const std::vector<api::ObjectPtr>& ranges, Json& pod) {
  for (const auto& range : ranges) {
    const Json value = range->json();
    const Json& limits = json::list_of(json::find(value, "spec"), "limits");
    std::vector<std::string> done;
    for (const auto& [list, what] :
         {std::pair{"containers", "container"}, std::pair{"initContainers", "init container"}})
      if (auto it = pod["spec"].find(list); it != pod["spec"].end() && it->is_array())
        for (Json& container : *it) complete_container(container, limits, what, done);
    if (!done.empty())
      pod["metadata"]["annotations"]["kubernetes.io/limit-ranger"] = "LimitRanger plugin set: " + join(done, "; ");
  }
}

Status check_limit_ranges(const std::vector<api::ObjectPtr>& ranges, const Json& pod) {
  return check_ranges(ranges, pod, false);
}

std::unique_ptr<Plugin> make_limit_ranger(Reader reader) { return std::make_unique<LimitRanger>(std::move(reader)); }

}  // namespace skerry::admission
