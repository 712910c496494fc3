#include "control/controllers/flow_controller.h"

#include "control/controllers/object_util.h"
#include "kube/api/flow_control.h"

namespace skerry::controllers {

FlowController::FlowController(Context& context) : Part(context, "flow-control", 4) {
  auto name_of = [](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    return (after ? after : before)->meta().name;
  };
  cache(api::kFlowSchemas).add_handler([this, name_of](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    queue_.enqueue("schema/" + name_of(before, after));
  });
  cache(api::kPriorityLevels).add_handler([this, name_of](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    queue_.enqueue("level/" + name_of(before, after));
    if (before && after) return;
    for (const auto& schema : cache(api::kFlowSchemas).all()) queue_.enqueue("schema/" + schema->meta().name);
  });
}

void FlowController::start() {
  for (const auto& level : api::default_priority_levels())
    queue_.enqueue("level/" + json::str(level, {"metadata", "name"}));
  for (const auto& schema : api::default_flow_schemas())
    queue_.enqueue("schema/" + json::str(schema, {"metadata", "name"}));
  Part::start();
}

Result<Outcome> FlowController::reconcile(const Key& key) {
  const auto [kind, name] = api::split_key(key);
  if (kind == "level") {
    TRY(keep(api::kPriorityLevels, name, api::default_priority_levels()));
    return Outcome{};
  }
  TRY(keep(api::kFlowSchemas, name, api::default_flow_schemas()));
  TRY(look_for_level(name));
  return Outcome{};
}

Status FlowController::keep(const api::Gvr& gvr, const std::string& name, const std::vector<Json>& defaults) {
  for (const Json& wanted : defaults) {
    if (json::str(wanted, {"metadata", "name"}) != name) continue;
    const api::ObjectPtr known = cache(gvr).get(name);
    if (!known) {
      auto created = client().create(gvr, "", wanted);
      return created || created.error().is(Reason::kAlreadyExists) ? Status() : Status(created.error());
    }
    Json object = known->json();
    if (annotation(object, api::kAutoUpdate) != "true" || object["spec"] == wanted["spec"]) return {};
    object["spec"] = wanted["spec"];
    auto written = client().update(gvr, "", std::move(object));
    return written ? Status() : Status(written.error());
  }
  return {};
}

Status FlowController::look_for_level(const std::string& name) {
  const api::ObjectPtr schema = cache(api::kFlowSchemas).get(name);
  if (!schema) return {};
  Json object = schema->json();
  const std::string level = json::str(object, {"spec", "priorityLevelConfiguration", "name"});
  const bool found = cache(api::kPriorityLevels).get(level) != nullptr;
  Json status = json::object_or_empty(json::find(object, "status"));
  if (!set_condition(status["conditions"], "Dangling", found ? "False" : "True", found ? "Found" : "NotFound",
                     "This FlowSchema references the PriorityLevelConfiguration object named \"" + level + "\" " +
                         (found ? "and it exists" : "but there is no such object"),
                     now_text()))
    return {};
  object["status"] = std::move(status);
  auto written = client().update_status(api::kFlowSchemas, "", std::move(object));
  return written || written.error().is(Reason::kNotFound) ? Status() : Status(written.error());
}

}  // namespace skerry::controllers
