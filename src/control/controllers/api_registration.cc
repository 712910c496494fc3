#include "control/controllers/api_registration.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/api_service.h"

namespace skerry::controllers {
namespace {

// Those that look after APIServices need none.
constexpr std::string_view kOwnGroup = "apiregistration.k8s.io";

bool is_managed(const api::Object& api_service) {
  return api::find_label(api_service.meta().labels, api::kAutoManaged) != nullptr;
}

}  // namespace

ApiRegistration::ApiRegistration(Context& context) : Part(context, "api-registration", 4) {
  cache(api::kApiServices).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const api::Meta& meta = (after ? after : before)->meta();
    queue_.enqueue(std::string(api::split_api_service_name(meta.name).first));
  });
}

void ApiRegistration::start() {
  queue_.enqueue("");
  for (const auto& group : context_.catalog.groups()) queue_.enqueue(group);
  Part::start();
}

void ApiRegistration::on_custom_kind(const Key& definition) {
  queue_.enqueue(definition.substr(definition.find('.') + 1));
}

Result<Outcome> ApiRegistration::reconcile(const Key& group) {
  if (group == kOwnGroup) return Outcome{};
  const std::vector<std::string> served = context_.catalog.versions(group);
  for (const auto& version : served) TRY(keep(group, version));
  for (const auto& object : cache(api::kApiServices).all()) {
    const auto [its_group, version] = api::split_api_service_name(object->meta().name);
    if (its_group != group) continue;
    if (std::ranges::find(served, version) != served.end() || !is_managed(*object)) {
      TRY(say_available(object));
      continue;
    }
    api::Options options;
    options.precondition_uid = object->meta().uid;
    TRY(ignore_not_found(client().remove(api::kApiServices, "", object->meta().name, std::move(options))));
  }
  return Outcome{};
}

Status ApiRegistration::keep(const std::string& group, const std::string& version) {
  const Json wanted = api::local_api_service(group, version);
  const api::ObjectPtr known = cache(api::kApiServices).get(json::str(wanted, {"metadata", "name"}));
  if (!known) {
    auto created = client().create(api::kApiServices, "", wanted);  // the cache tells of it, and brings us back
    return created || created.error().is(Reason::kAlreadyExists) ? Status() : Status(created.error());
  }
  if (!is_managed(*known)) return {};
  Json object = known->json();
  bool same = json::find(object, {"spec", "service"}).is_null();
  for (const auto& [field, value] : wanted["spec"].items()) same = same && json::find(object, {"spec", field}) == value;
  if (same) return {};
  object["spec"] = wanted["spec"];
  auto written = client().update(api::kApiServices, "", std::move(object));
  return written ? Status() : Status(written.error());
}

Status ApiRegistration::say_available(const api::ObjectPtr& api_service) {
  Json object = api_service->json();
  if (json::find(object, {"spec", "service"}).is_object()) return {};
  Json status = json::object_or_empty(json::find(object, "status"));
  if (!set_condition(status["conditions"], "Available", "True", "Local", "Local APIServices are always available",
                     now_text()))
    return {};
  object["status"] = std::move(status);
  auto written = client().update_status(api::kApiServices, "", std::move(object));
  return written || written.error().is(Reason::kNotFound) ? Status() : Status(written.error());
}

}  // namespace skerry::controllers
