#include "ops/enrollment/declared_sites.h"

#include "delivery/fleet/hub/hub.h"
#include "ops/enrollment/records.h"

namespace skerry::enrollment {

Json with_declaration(Json site, const fleet::DeclaredSite& declared) {
  if (!declared.time_zone.empty()) site["spec"]["timeZone"] = declared.time_zone;
  if (declared.labels.empty() && !json::find(site, "spec").contains("declaredLabels")) return site;
  api::Labels present;
  for (const auto& label : json::object_or_empty(json::find(site, {"metadata", "labels"})).items())
    present.emplace_back(label.key(), label.value());
  Json labels = Json::object(), replaced = Json::object();
  for (const auto& [key, value] : fleet::undeclared_labels(present, json::find(site, "spec"))) labels[key] = value;
  for (const auto& [key, value] : declared.labels) {
    replaced[key] = labels.contains(key) ? json::object_of("replaces", labels[key]) : Json::object();
    labels[key] = value;
  }
  site["metadata"]["labels"] = std::move(labels);
  if (replaced.empty()) site["spec"].erase("declaredLabels");
  else site["spec"]["declaredLabels"] = std::move(replaced);
  return site;
}

DeclaredSites::DeclaredSites(client::AddOnContext& context)
    : client_(context.client),
      sites_(context.caches.of(fleet::sites_gvr())),
      controller_("declared-sites", *this, context.executor, 2) {
  sites_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!before || !after || before->meta().generation != after->meta().generation ||
        before->meta().labels != after->meta().labels)
      controller_.enqueue((after ? after : before)->meta().name);
  });
}

void DeclaredSites::follow(const fleet::DeclarationsPtr& declarations) {
  const fleet::DeclarationsPtr before = std::exchange(*declarations_.lock(), declarations);
  for (const auto& [name, site] : declarations->sites) {
    const fleet::DeclaredSite* was = before ? before->site(name) : nullptr;
    if (was == nullptr || was->labels != site.labels || was->time_zone != site.time_zone) controller_.enqueue(name);
  }
  for (const api::ObjectPtr& site : sites_.all())
    if (const std::string& name = site->meta().name;
        declarations->site(name) == nullptr && (!before || before->site(name) != nullptr))
      controller_.enqueue(name);
}

Result<client::Outcome> DeclaredSites::reconcile(const client::Key& name) {
  const fleet::DeclarationsPtr declarations = *declarations_.lock();
  if (!declarations) return client::Outcome{};
  const fleet::DeclaredSite* declared = declarations->site(name);
  if (const api::ObjectPtr object = sites_.get(name)) {
    const Json site = object->json();
    if (declared == nullptr && json::boolean(site, {"spec", "createdFromGit"})) return client::Outcome{};
    const Json wanted = with_declaration(site, declared != nullptr ? *declared : fleet::DeclaredSite());
    if (wanted != site) TRY(client_.update(fleet::sites_gvr(), "", wanted));
  } else if (declared != nullptr) {
    Json blank = new_site(name);
    blank["spec"]["createdFromGit"] = true;
    TRY(client_.create(fleet::sites_gvr(), "", with_declaration(blank, *declared)));
  }
  return client::Outcome{};
}

}  // namespace skerry::enrollment
