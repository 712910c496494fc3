#include "ops/enrollment/declared_sites.h"

#include "delivery/fleet/hub/hub.h"
#include "ops/enrollment/records.h"

namespace skerry::enrollment {
namespace {

// A label that is no longer declared returns to the value that it had before.
Json with_declaration(Json site, const fleet::DeclaredSite& declared) {
  if (!declared.time_zone.empty()) site["spec"]["timeZone"] = declared.time_zone;
  if (declared.labels.empty() && !json::find(site, "spec").contains("declaredLabels")) return site;
  Json labels = Json::object(), replaced = Json::object();
  for (const auto& [key, value] : fleet::undeclared_labels(profile_of(site).labels, json::find(site, "spec")))
    labels[key] = value;
  for (const auto& [key, value] : declared.labels) {
    replaced[key] = labels.contains(key) ? json::object_of("replaces", labels[key]) : Json::object();
    labels[key] = value;
  }
  site["metadata"]["labels"] = std::move(labels);
  if (replaced.empty()) site["spec"].erase("declaredLabels");
  else site["spec"]["declaredLabels"] = std::move(replaced);
  return site;
}

// What remains of the declaration of a site that Git has dropped.
fleet::DeclaredSite kept_declaration(const Json& site) {
  fleet::DeclaredSite kept;
  const fleet::SiteProfile profile = fleet::Declarations().with_labels(profile_of(site));
  for (const auto& [key, value] : profile.labels)
    if (profile.undeclared_labels && api::find_label(*profile.undeclared_labels, key) == nullptr)
      kept.labels[key] = value;
  return kept;
}

}  // namespace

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

void DeclaredSites::follow(const fleet::DeclaringCommits& commits) {
  const fleet::DeclaringCommits last = std::exchange(*commits_.lock(), commits);
  const fleet::DeclarationsPtr &declarations = commits.newest, &before = last.newest;
  for (const auto& [name, site] : declarations->sites) {
    const fleet::DeclaredSite* was = before ? before->site(name) : nullptr;
    if (was == nullptr || last.complete->site(name) == nullptr || was->labels != site.labels ||
        was->time_zone != site.time_zone)
      controller_.enqueue(name);
  }
  for (const api::ObjectPtr& site : sites_.all())
    if (const std::string& name = site->meta().name;
        declarations->site(name) == nullptr && (!before || before->site(name) != nullptr))
      controller_.enqueue(name);
}

Result<client::Outcome> DeclaredSites::reconcile(const client::Key& name) {
  const fleet::DeclaringCommits commits = *commits_.lock();
  if (!commits.newest) return client::Outcome{};
  const fleet::DeclaredSite* declared = commits.newest->site(name);
  const api::ObjectPtr object = sites_.get(name);
  if (!object && declared == nullptr) return client::Outcome{};
  const Json site = object ? object->json() : new_site(name);
  Json wanted = with_declaration(site, declared != nullptr ? *declared : kept_declaration(site));
  if (!object || commits.complete->site(name) != nullptr) wanted["spec"]["keepsLabels"] = true;
  if (wanted != site)
    TRY(object ? client_.update(fleet::sites_gvr(), "", wanted) : client_.create(fleet::sites_gvr(), "", wanted));
  return client::Outcome{};
}

}  // namespace skerry::enrollment
