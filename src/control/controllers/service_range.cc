#include "control/controllers/service_range.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "lib/base/machine_address.h"

namespace skerry::controllers {
namespace {

constexpr const char *kOwnRange = "kubernetes", *kRangeFinalizer = "networking.k8s.io/service-cidr-finalizer";
// A Service that got its address just before the deletion is in the cache by then.
constexpr std::chrono::milliseconds kRangeGrace{2000}, kRangeInUsePeriod{5000};

std::vector<IpRange> parsed_ranges(const std::vector<std::string>& texts) {
  std::vector<IpRange> all;
  for (const std::string& text : texts)
    if (auto range = IpRange::parse(text)) all.push_back(*range);
  return all;
}
std::vector<std::string> cidrs_in(const Json& range) { return json::strings(json::find(range, {"spec", "cidrs"})); }

bool any_contains(const std::vector<IpRange>& ranges, const std::string& text) {
  const auto ip = IpAddress::parse(text);
  return ip && std::ranges::any_of(ranges, [&](const IpRange& range) { return range.contains(*ip); });
}

}  // namespace

ServiceRange::ServiceRange(Context& context, std::vector<std::string> cidrs, const std::vector<std::string>& pod_cidrs)
    : Part(context, "service-range"), cidrs_(std::move(cidrs)), pods_(parsed_ranges(pod_cidrs)) {
  enqueue_all_of(api::kServiceCidrs);
  (void)cache(api::kNodes);
  (void)cache(api::kServices);
  queue_.enqueue(kOwnRange);
}

Status ServiceRange::keep_own(const api::ObjectPtr& existing) {
  Json range = existing ? existing->json() : Json();
  const std::vector<std::string> shown = cidrs_in(range);
  range["spec"]["cidrs"] = cidrs_;
  if (!existing) {
    range["metadata"]["name"] = kOwnRange;
    range["metadata"]["finalizers"].push_back(kRangeFinalizer);
    range["apiVersion"] = "networking.k8s.io/v1";
    range["kind"] = "ServiceCIDR";
    auto created = client().create(api::kServiceCidrs, "", std::move(range));
    if (!created && !created.error().is(Reason::kAlreadyExists)) return created.error();
    return {};
  }
  // A second family is all that can be added.
  if (shown.size() != 1 || shown[0] != cidrs_[0])
    return ignore_not_found(client().remove(api::kServiceCidrs, "", kOwnRange));
  TRY(client().update(api::kServiceCidrs, "", std::move(range)));
  return {};
}

std::string ServiceRange::objection(const Json& object) {
  const std::vector<IpRange> ranges = parsed_ranges(cidrs_in(object));
  for (const IpRange& range : ranges) {
    if (!may_be_a_machine(range.first().plus(1)) || !may_be_a_machine(range.last()))
      return range.str() + " has addresses that have another meaning";
    for (const IpRange& pods : pods_)
      if (range.overlaps(pods)) return range.str() + " has addresses of pods, " + pods.str();
  }
  for (const api::ObjectPtr& node : cache(api::kNodes).all())
    for (const std::string& address : api::machine_addresses(node->json()))
      if (any_contains(ranges, address)) return "it has " + address + ", the address of node " + node->key();
  return "";
}

std::string ServiceRange::user_of(const Json& range) {
  std::vector<std::string> others = cidrs_;
  for (const api::ObjectPtr& other : cache(api::kServiceCidrs).all())
    if (const Json value = other->json(); !other->meta().deleting && api::condition_is_true(value, "Ready"))
      for (std::string& cidr : cidrs_in(value)) others.push_back(std::move(cidr));
  const std::vector<IpRange> leaving = parsed_ranges(cidrs_in(range)), staying = parsed_ranges(others);
  for (const api::ObjectPtr& service : cache(api::kServices).all())
    for (const std::string& ip : json::strings(json::find(service->json(), {"spec", "clusterIPs"})))
      if (any_contains(leaving, ip) && !any_contains(staying, ip)) return service->key();
  return "";
}

Status ServiceRange::set_ready(Json range, const char* status, const char* reason, const std::string& message) {
  Json& conditions = range["status"]["conditions"];
  if (!set_condition(conditions, "Ready", status, reason, message, now_text())) return {};
  auto updated = client().update_status(api::kServiceCidrs, "", std::move(range));
  return updated ? Status() : ignore_not_found(updated.error());
}

Result<Outcome> ServiceRange::release(const api::Object& object) {
  Json range = object.json();
  if (!has_finalizer(range, kRangeFinalizer)) return Outcome{};
  // The settings' ranges stay, whatever becomes of the object that shows them.
  if (object.key() != kOwnRange) {
    if (!user_of(range).empty()) {
      TRY(set_ready(std::move(range), "False", "Terminating",
                    "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new "
                    "ServiceCIDR"));
      return Outcome{kRangeInUsePeriod};
    }
    const MonoTime now = clock().mono();
    if (now - leaving_since_.emplace(object.key(), now).first->second < kRangeGrace) return Outcome{kRangeGrace / 4};
  }
  std::vector<std::string> finalizers = json::strings(range["metadata"]["finalizers"]);
  std::erase(finalizers, kRangeFinalizer);
  range["metadata"]["finalizers"] = finalizers;
  if (auto updated = client().update(api::kServiceCidrs, "", std::move(range)); !updated)
    TRY(ignore_not_found(updated.error()));
  return Outcome{};
}

Result<Outcome> ServiceRange::reconcile(const Key& key) {
  const api::ObjectPtr existing = cache(api::kServiceCidrs).get(key);
  if (existing && existing->meta().deleting) return release(*existing);
  leaving_since_.erase(key);
  Json range = existing ? existing->json() : Json();
  // After each write the cache hears of it, and this runs again.
  if (key == kOwnRange && cidrs_in(range) != cidrs_) {
    TRY(keep_own(existing));
  } else if (existing && !has_finalizer(range, kRangeFinalizer)) {
    range["metadata"]["finalizers"].push_back(kRangeFinalizer);
    TRY(client().update(api::kServiceCidrs, "", std::move(range)));
  } else if (existing && !api::condition_is_true(range, "Ready")) {
    const std::string against = key == kOwnRange ? "" : objection(range);
    if (against.empty()) TRY(set_ready(std::move(range), "True", "", "Kubernetes Service CIDR is ready"));
    else TRY(set_ready(std::move(range), "False", "Unusable", against));
  }
  return Outcome{};
}

}  // namespace skerry::controllers
