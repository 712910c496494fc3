#include "control/controllers/definition_controller.h"

#include <set>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

constexpr auto kUntilDeleted = milliseconds(500);  // finalizers of others
constexpr auto kUntilListed = milliseconds(5000);  // until the storage version is served
constexpr std::string_view kCleanup = "customresourcecleanup.apiextensions.k8s.io";

std::string group_of(const std::string& name) { return name.substr(name.find('.') + 1); }

// The objects of such a definition's name are not its own: it never comes to be, and takes none of them along. (An
// older server may have accepted it.)
bool is_built_in(const Json& definition) {
  const Json& spec = json::find(definition, "spec");
  return api::Catalog::is_built_in(json::str(spec, "group"), json::str(spec, {"names", "plural"}),
                                   json::str(spec, {"names", "kind"}));
}

}  // namespace

// One at a time: two that want the same name are asked one after the other.
DefinitionController::DefinitionController(Context& context) : Part(context, "custom-resource-definitions", 1) {
  cache(api::kCustomResourceDefinitions).add_handler([this](auto& before, auto& after) {
    if (after) {
      names_.lock()->set(after->meta().name, after->meta().revision,
                         json::find(after->json(), {"status", "acceptedNames"}));
      return queue_.enqueue(after->meta().name);
    }
    names_.lock()->erase(before->meta().name);
    // Its names are free for those that wait for them.
    for (auto& other : cache(api::kCustomResourceDefinitions).all())
      if (group_of(other->meta().name) == group_of(before->meta().name)) queue_.enqueue(other->meta().name);
  });
}

void DefinitionController::on_custom_kind(const Key& definition) { queue_.enqueue(definition); }

Result<Outcome> DefinitionController::reconcile(const Key& name) {
  auto live = client().get(api::kCustomResourceDefinitions, "", name);
  if (!live) return live.error().is(Reason::kNotFound) ? Result<Outcome>(Outcome{}) : live.error();
  Json definition = (*live)->json();
  if ((*live)->meta().deleting) return clean_up(std::move(definition));

  if (accept_names(definition, *names_.lock(), now_text())) definition = TRY(write_status(std::move(definition)));
  if (!api::condition_is_true(definition, "NamesAccepted") || api::condition_is_true(definition, "Established"))
    return Outcome{};
  if (is_built_in(definition)) return Outcome{};
  if (!context_.catalog.find_custom(group_of(name), json::str(definition, {"spec", "names", "plural"})))
    return Outcome{};  // on_custom_kind() comes when the API server has heard of the names
  set_condition(definition["status"]["conditions"], "Established", "True", "InitialNamesAccepted",
                "the initial names have been accepted", now_text());
  TRY(write_status(std::move(definition)));
  return Outcome{};
}

Result<Json> DefinitionController::write_status(Json definition) {
  auto written = TRY(client().update_status(api::kCustomResourceDefinitions, "", std::move(definition)));
  Json now = written->json();
  names_.lock()->set(written->meta().name, written->meta().revision, json::find(now, {"status", "acceptedNames"}));
  return now;
}

Result<Outcome> DefinitionController::clean_up(Json definition) {
  const Json finalizers = json::array_or_empty(json::find(definition, {"metadata", "finalizers"}));
  if (std::find(finalizers.begin(), finalizers.end(), Json(kCleanup)) == finalizers.end()) return Outcome{};
  auto say = [&](const char* status, const char* reason, const std::string& message) {
    return set_condition(definition["status"]["conditions"], "Terminating", status, reason, message, now_text());
  };
  if (api::condition_is_true(definition, "Established") && !is_built_in(definition)) {
    auto row = context_.catalog.find_custom(json::str(definition, {"spec", "group"}),
                                            json::str(definition, {"spec", "names", "plural"}));
    const Result<bool> gone =
        row ? empty(row->gvr()) : Result<bool>(Error(Reason::kNotFound, "no version of them is served"));
    if (!gone || !*gone) {
      const bool changed =
          gone ? say("True", "InstanceDeletionInProgress", "CustomResource deletion is in progress")
               : say("True", "InstanceDeletionFailed", "could not delete instances: " + gone.error().message);
      if (changed) TRY(client().update_status(api::kCustomResourceDefinitions, "", std::move(definition)));
      return Outcome{gone ? kUntilDeleted : kUntilListed};
    }
    say("False", "InstanceDeletionCompleted", "removed all instances");
  } else {
    say("False", "NeverEstablished", "resource was never established");
  }
  Json rest = Json::array();
  for (const Json& f : finalizers)
    if (f != kCleanup) rest.push_back(f);
  definition["metadata"]["finalizers"] = std::move(rest);
  auto done = client().update_status(api::kCustomResourceDefinitions, "", std::move(definition));
  if (!done && !done.error().is(Reason::kNotFound)) return done.error();
  return Outcome{};
}

Result<bool> DefinitionController::empty(const api::Gvr& gvr) {
  std::set<std::string> namespaces;
  for (auto& object : TRY(client().list(gvr)).items) namespaces.insert(object->meta().ns);
  for (const std::string& ns : namespaces) TRY(ignore_not_found(client().remove_collection(gvr, ns)));
  // The garbage collector has to see these deletions before their kind is gone.
  const MonoTime now = context_.executor.clock().mono();
  if (!namespaces.empty()) last_deletion_[gvr] = now;
  std::erase_if(last_deletion_, [&](const auto& last) { return now - last.second >= kUntilDeleted; });
  return !last_deletion_.contains(gvr);
}

}  // namespace skerry::controllers
