#include "control/apiserver/custom_kinds.h"

#include <utility>

#include "kube/api/custom_kind.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"

namespace skerry::apiserver {
namespace {

// Do both make the same rows? Conditions and annotations change often.
bool same_kind(const api::Object& a, const api::Object& b) {
  if (&a == &b) return true;
  const Json was = a.json(), is = b.json();
  const auto same_status = [&](const char* key) {
    return json::find(was, {"status", key}) == json::find(is, {"status", key});
  };
  return a.meta().uid == b.meta().uid && a.meta().generation == b.meta().generation &&
         a.meta().deleting == b.meta().deleting && same_status("acceptedNames") && same_status("storedVersions");
}

}  // namespace

void CustomKinds::load() {
  for (const auto& definition : registry_.objects(api::kCustomResourceDefinitions))
    if (auto done = reconcile(definition->meta().name); !done)
      LOG_ERROR("apiserver",
                "the objects of " << definition->meta().name << " are not served: " << done.error().message);
}

Result<client::Outcome> CustomKinds::reconcile(const client::Key& name) {
  std::lock_guard turn(turn_);
  expected_.lock()->erase(name);
  TRY(agree_with(name));
  return client::Outcome{};
}

void CustomKinds::settle() {
  std::lock_guard turn(turn_);
  const std::set<std::string> names = std::exchange(*expected_.lock(), {});
  for (const std::string& name : names) (void)agree_with(name).has_value();  // reconcile() tells of what is wrong
}

Status CustomKinds::agree_with(const std::string& name) {
  const std::string plural = name.substr(0, name.find('.')), group = name.substr(name.find('.') + 1);
  const auto definition = registry_.find(api::kCustomResourceDefinitions, "", name);
  if (!definition) {
    catalog_.set_custom(group, plural, {});
    return {};
  }
  const auto row = catalog_.find_custom(group, plural);
  // Once served, a kind stays: another one may not take its names.
  if (!row && !api::condition_is_true(definition->json(), "NamesAccepted")) return {};
  if (row && same_kind(*api::definition_of(*row), *definition)) {
    // Watches hold on to their rows, and rows to their definition: so there is one of each in memory.
    for (const api::Resource* version : row->custom->versions) *version->custom->definition.lock() = definition;
    return {};
  }
  auto rows = TRY(api::rows_of_definition(definition, definition->meta().revision));
  if (!catalog_.set_custom(group, plural, rows))
    LOG_WARN("apiserver", name << " has the name of a kind that is built in: its objects are not served");
  return {};
}

}  // namespace skerry::apiserver
