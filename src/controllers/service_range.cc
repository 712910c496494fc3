#include "controllers/service_range.h"

#include "api/pod.h"
#include "controllers/object_util.h"

namespace skerry::controllers {
namespace {

constexpr const char* kOwnRange = "kubernetes";

}  // namespace

ServiceRange::ServiceRange(Context& context, std::vector<std::string> cidrs)
    : Part(context, "service-range"), cidrs_(std::move(cidrs)) {
  cache(api::kServiceCidrs).add_handler([this](auto& before, auto& after) {
    if ((after ? after : before)->key() == kOwnRange) queue_.enqueue(kOwnRange);
  });
  queue_.enqueue(kOwnRange);
}

Result<Outcome> ServiceRange::reconcile(const Key&) {
  const api::ObjectPtr existing = cache(api::kServiceCidrs).get(kOwnRange);
  if (!existing) {
    auto created = client().create(api::kServiceCidrs, "",
                                   {{"apiVersion", "networking.k8s.io/v1"},
                                    {"kind", "ServiceCIDR"},
                                    {"metadata", {{"name", kOwnRange}}},
                                    {"spec", {{"cidrs", cidrs_}}}});
    if (!created && !created.error().is(Reason::kAlreadyExists)) return created.error();
    return Outcome{};  // the cache hears of it
  }
  Json range = existing->json();
  if (existing->meta().deleting || api::condition_is_true(range, "Ready")) return Outcome{};
  range["status"]["conditions"] = Json::array({{{"type", "Ready"},
                                                {"status", "True"},
                                                {"reason", ""},
                                                {"message", "Kubernetes Service CIDR is ready"},
                                                {"lastTransitionTime", now_text()}}});
  auto updated = client().update_status(api::kServiceCidrs, "", std::move(range));
  if (!updated && !updated.error().is(Reason::kNotFound)) return updated.error();
  return Outcome{};
}

}  // namespace skerry::controllers
