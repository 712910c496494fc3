#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/own/manifest_names.h"
#include "lib/tree/missing.h"

namespace skerry::gitops {
namespace {

bool makes_application(const ObjectId& id) {
  return id.is("skerry.io", "Application") || id.is("helm.cattle.io", "HelmChart");
}

std::string doubt_of_obstacle(const std::string& reason) {
  if (reason == "RenderFailed") return "failed to render";
  if (reason == "Progressing") return "is waiting for its settings";
  if (reason == "InputsNotReady") return "lacks values or keys";
  if (reason == "AccountNotFound") return "has no ServiceAccount";
  return "has no files from its Source";
}

}  // namespace

// Before they are read, so that no version is newer than the values.
void ApplicationPass::note_inputs() {
  for (const ObjectId& id : value_objects_of(application_)) {
    const Json live = account_.neighbour(id).value_or(Json());
    intent_.inputs.push_back({id.kind, id.name, json::str(live, {"metadata", "resourceVersion"}), id.ns});
  }
}

bool ApplicationPass::defines_application(const ObjectId& id) const {
  return makes_application(id) || shared_.translator.makes_applications(id);
}

// The newest release changes this object, and that has not happened yet.
void ApplicationPass::note_unapplied(const ObjectId& id) {
  const bool steers =
      makes_application(id) || id.is("skerry.io", "Source") || id.is("helm.cattle.io", "HelmChartConfig");
  intent_.has_unapplied_definition |= steers;
  if ((steers && id.ns == self_.ns) || shared_.translator.translates(id))
    intent_.doubt = "has not applied the " + id.kind + " " + id.name;
  if (steers || shared_.translator.translates(id) || id.is("", "ConfigMap") || id.is("", "Secret"))
    intent_.unapplied.insert(id.key());
}

std::set<std::string> ApplicationPass::canonical_keys(const Release& release) const {
  std::set<std::string> keys;
  for (const Release::Item& item : release.items)
    if (item.hooks.empty()) keys.insert(account_.canonical(item.id).key());
  return keys;
}

// `complete`: the pass has got as far as it can, and was not ended by an error.
void ApplicationPass::publish_intent(bool complete) {
  Intent intent = intent_;
  const bool deleting = !json::find(application_, {"metadata", "deletionTimestamp"}).is_null();
  const auto want = [&](const ObjectId& id) {
    intent.wanted.insert(account_.canonical(id).key());
    for (std::string& container : containers_of(id)) intent.containers.insert(std::move(container));
  };
  // Also the release that has failed: its objects are in the Source.
  for (const std::optional<Release>* release : {&current_, &latest_})
    if (*release && !deleting)
      for (const Release::Item& item : (*release)->items)
        if (item.hooks.empty()) want(item.id);

  const bool prunes = deleting ? json::str(spec_, "deletionPolicy") != "Orphan" : json::boolean(spec_, "prune");
  for (const Record::Entry& entry : record_.objects) {
    if (!deleting && !current_ && !latest_ && !entry.leaving) want(entry.id);
    const bool is_child = makes_application(entry.id) && entry.id.ns == self_.ns;
    if (!is_child && !shared_.translator.makes_applications(entry.id)) continue;
    const std::string key = entry.id.key();
    intent.children.insert(key);
    const bool goes =
        !deleting && record_.has_returned() ? entry.leaving && entry.on_trial : !intent.wanted.contains(key);
    if (goes && prunes && !findings_.suspended) intent.dropped.insert(key);
  }

  if (latest_)
    for (const std::string& path : latest_->files)
      if (tree::is_placeholder(path)) intent.left_out = path.substr(0, path.rfind('/'));
  if (!complete) {
    intent.doubt_is_brief = true;
  } else if (!latest_ && !deleting) {
    intent.doubt = doubt_of_obstacle(findings_.obstacle);
    const bool is_manifest = self_.ns == kAdministratorsNamespace && intent.source == kManifests &&
                             json::find(application_, {"metadata", "labels"}).contains(kManifestLabel) &&
                             !spec_.contains("variables");
    if (is_manifest && findings_.obstacle == "RenderFailed") intent.broken_file = json::str(spec_, "path");
  }
  shared_.intents.publish(api::make_key(self_.ns, self_.name), std::move(intent));
}

}  // namespace skerry::gitops
