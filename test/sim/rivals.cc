// Users who are in each other's way: at a quota, at a budget, in one object.
#include "lib/base/strings.h"
#include "users.h"

namespace skerry::sim {
namespace {

constexpr const char* kQuota = "quota";

Json object(const char* api_version, const char* kind, const std::string& name, Json spec = nullptr) {
  Json made = {{"apiVersion", api_version}, {"kind", kind}, {"metadata", {{"name", name}}}};
  if (!spec.is_null()) made["spec"] = std::move(spec);
  return made;
}

Json guarded_deployment() {
  const Json labels = {{kLabel, kGuarded}};
  const Json pod = {{"automountServiceAccountToken", false},
                    {"terminationGracePeriodSeconds", 2},
                    {"containers", Json::array({{{"name", "main"}, {"image", "guarded:1"}}})}};
  return object("apps/v1", "Deployment", kGuarded,
                {{"replicas", kLeastGuarded + 1},
                 {"selector", {{"matchLabels", labels}}},
                 {"template", {{"metadata", {{"labels", labels}}}, {"spec", pod}}}});
}

}  // namespace

void User::fill() {
  begin([this] {
    pause(5 * kSecond);
    auto quota = uplink_.get(api::kResourceQuotas, kLimitedNamespace, kQuota);
    if (!quota && !quota.error().is(Reason::kNotFound)) return;
    if (!quota) {
      (void)uplink_.create(api::kNamespaces, "", object("v1", "Namespace", kLimitedNamespace));
      // What is made while a new quota counts may be forgotten: so all that comes by itself is there before.
      if (uplink_.get(api::kConfigMaps, kLimitedNamespace, "kube-root-ca.crt"))
        (void)uplink_.create(
            api::kResourceQuotas, kLimitedNamespace,
            object("v1", "ResourceQuota", kQuota, {{"hard", {{"configmaps", std::to_string(kMostLimited)}}}}));
      return;
    }
    if (json::find((*quota)->json(), {"status", "hard"}).is_null()) return;  // it does not hold yet
    for (uint64_t i = 0, n = 1 + below(4); i < n; ++i)
      meanwhile([this, name = "item-" + std::to_string(below(3 * kMostLimited))] {
        if (one_in(3)) (void)uplink_.remove(api::kConfigMaps, kLimitedNamespace, name);
        else (void)uplink_.create(api::kConfigMaps, kLimitedNamespace, object("v1", "ConfigMap", name));
      });
  });
}

// As `kubectl drain` does it: all at once.
void User::evict() {
  begin([this] {
    pause(10 * kSecond);
    api::Options guarded;
    guarded.label_selector = std::string(kLabel) + "=" + kGuarded;
    auto pods = uplink_.list(api::kPods, kNamespace, guarded);
    if (!pods) return;
    if (pods->items.empty()) {
      (void)uplink_.create(
          api::kPodDisruptionBudgets, kNamespace,
          object("policy/v1", "PodDisruptionBudget", kGuarded,
                 {{"minAvailable", kLeastGuarded}, {"selector", {{"matchLabels", {{kLabel, kGuarded}}}}}}));
      (void)uplink_.create(api::kDeployments, kNamespace, guarded_deployment());
      return;
    }
    for (auto& pod : pods->items)
      meanwhile([this, name = pod->meta().name] {
        (void)uplink_.create_sub(api::kPods, kNamespace, name, "eviction", object("policy/v1", "Eviction", name));
      });
  });
}

void User::apply_field(const std::string& field) {
  begin([this, field, value = std::make_shared<int64_t>(0)] {
    pause(5 * kSecond);
    Read r{kShared + ("/" + field), 0, now(), 0, 0};
    auto found = uplink_.get(api::kConfigMaps, kNamespace, kShared);
    if (!found) {
      // Once it is there all say which revision they mean, so what is still on its way can do no harm.
      if (found.error().is(Reason::kNotFound))
        (void)uplink_.create(api::kConfigMaps, kNamespace, object("v1", "ConfigMap", kShared));
      return;
    }
    r.done = now();
    const Json there = (*found)->json();
    const std::string odd = field + "-odd";
    r.value = parse_int(json::str(there, {"data", field})).value_or(0);
    history_.other_reads.push_back(r);
    if (json::find(there, {"data", odd}).is_null() != (r.value % 2 == 0))
      fail("what " + field + " does not apply any more is still there, or what it does is not: " + json::dump(there));

    api::Request request;
    request.verb = api::Verb::kPatch;
    request.gvr = api::kConfigMaps;
    request.ns = kNamespace;
    request.name = kShared;
    request.patch_type = api::PatchType::kApply;
    request.options.field_manager = field;
    request.body = object("v1", "ConfigMap", kShared);
    request.body["metadata"]["resourceVersion"] = std::to_string((*found)->meta().revision);
    request.body["data"][field] = std::to_string(++*value);
    if (*value % 2 != 0) request.body["data"][odd] = "yes";
    const size_t index = history_.other_writes.size();
    history_.other_writes.push_back({r.key, *value, now(), kForever, 0});
    auto written = uplink_.send(std::move(request));
    if (!written) return;
    history_.other_writes[index].done = now();
    history_.other_writes[index].revision = written->object->meta().revision;
  });
}

}  // namespace skerry::sim
