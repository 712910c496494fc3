// The Source of an Application, and those that it includes.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "kube/api/pod.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

constexpr char kNoRevision[] = "none";

// Apart from those that the hub has added to its copy.
bool has_files_of(const tree::Tree& clone, const tree::Tree& from_hub) {
  return std::ranges::all_of(from_hub.files(), [&](const tree::File& file) {
    const tree::File* same = clone.find(file.path);
    return is_withheld(file) || file.path == kRemoteVersionsFile || (same != nullptr && same->digest == file.digest);
  });
}

}  // namespace

// Null, with the obstacle noted, unless it has the files that its spec asks for.
Json ApplicationPass::ready_source(const std::string& name) {
  if (name == kNoSource) return {{"status", {{"digest", kNoRevision}, {"revision", kNoRevision}}}};
  Json source = account_.neighbour(sources_gvr(), name).value_or(Json());
  const bool current = has_observed_spec(source);
  // A manual sync applies what the fetch brings that was requested with it.
  const std::string request = annotation_in(source, kSyncRequested);
  const bool fetching = asked_ && json::boolean(spec_, "manual") && !json::boolean(source, {"spec", "suspend"}) &&
                        !request.empty() && request != json::str(source, {"status", "lastHandledSync"});
  const Json& ready = api::find_condition(source, "Ready");
  // A Source that cannot fetch its new version or branch keeps the old files, which the new values may not fit.
  const bool has_other_files = json::str(ready, "status") == "False" && !shared_.sources.is_up_to_date(source) &&
                               shared_.sources.current(api::make_key(self_.ns, name));
  if (!json::str(source, {"status", "digest"}).empty() && current && !fetching && !has_other_files) return source;
  const std::string why = json::str(ready, "status") == "False" ? json::str(ready, "message") : "it is being fetched";
  hinder("SourceNotReady", source.is_null() ? "there is no Source " + name : "Source " + name + ": " + why, false);
  intent_.doubt_is_brief = !source.is_null() && !json::boolean(source, {"spec", "suspend"}) &&
                           (json::str(ready, "status") != "False" || !current);
  sync_is_postponed_ = json::boolean(spec_, "manual") && (fetching || intent_.doubt_is_brief);
  return nullptr;
}

// Changes whenever their files do. Nothing if one of them is not ready.
std::optional<std::string> ApplicationPass::state_of_included() {
  std::string state;
  for (const Json& entry : json::list_of(spec_, "include")) {
    const std::string name = json::str(entry, "source");
    const Json source = ready_source(name);
    if (source.is_null()) return std::nullopt;
    intent_.inputs.push_back({"Source", name, json::str(source, {"metadata", "resourceVersion"})});
    state += json::str(entry, "at") + json::str(source, {"status", "digest"});
  }
  for (const std::string& name : memory_.clones)
    state += json::str(account_.neighbour(sources_gvr(), name).value_or(Json()), {"status", "digest"});
  return state;
}

Result<source::Snapshot> ApplicationPass::snapshot_of(const std::string& source) {
  source::Snapshot snapshot = TRY(files_of_application(shared_.sources, api::split_key(source).first, spec_));
  snapshot.tree = TRY(with_site_values(std::move(snapshot.tree)));
  return snapshot;
}

// The hub leaves a Source to the site if an Application needs its siteValues, but it does not know the site's own
// Applications. These get that directory from a second Source, so that the first still follows the hub's rollouts.
Result<tree::Tree> ApplicationPass::with_site_values(tree::Tree files) {
  if (std::ranges::none_of(files.files(), is_withheld) || !names_withheld_file(application_, files)) return files;
  if (!TRY(parents_.is_local(application_))) return files;
  Json parts = json::list_of(spec_, "include");
  if (json::str(spec_, "source") != kNoSource) parts.push_back(json::object_of("source", json::str(spec_, "source")));
  for (const Json& part : parts) {
    const std::string name = json::str(part, "source");
    const tree::Tree own = TRY(shared_.sources.current(api::make_key(self_.ns, name))).tree;
    const auto stub = std::ranges::find_if(own.files(), is_withheld);
    if (stub == own.files().end()) continue;
    const std::string directory = stub->path.substr(0, stub->path.rfind('/'));
    const tree::Tree whole = TRY(files_of_clone(name));
    if (!has_files_of(whole, own))
      return Error(Reason::kServiceUnavailable, "its siteValues and the Source " + name + " are at different commits");
    files = tree::mount(files, clean_path("./" + json::str(part, "at") + "/" + directory), whole.subtree(directory));
  }
  return files;
}

// The clone has the spec of `source`, and is deleted with the Application.
Result<tree::Tree> ApplicationPass::files_of_clone(const std::string& source) {
  const std::string name = "site-values-" + tree::digest_of(self_.uid + source).substr(0, 12);
  memory_.clones.insert(name);
  const Json original = TRY(account_.neighbour(sources_gvr(), source));
  Json clone = TRY(account_.neighbour(sources_gvr(), name));
  if (const bool is_new = clone.is_null(); json::find(clone, "spec") != json::find(original, "spec")) {
    clone["spec"] = json::find(original, "spec");
    clone["metadata"]["name"] = name;
    clone["metadata"]["ownerReferences"][0] =
        json::object_of("apiVersion", "skerry.io/v1", "kind", "Application", "name", self_.name, "uid", self_.uid);
    if (client::is_written_by_tenant(original)) clone["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    client::Client& client = shared_.context.client;
    TRY(is_new ? client.create(sources_gvr(), self_.ns, std::move(clone))
               : client.update(sources_gvr(), self_.ns, std::move(clone)));
  }
  return TRY(shared_.sources.current(api::make_key(self_.ns, name))).tree;
}

Result<source::Snapshot> files_of_application(SourceFiles& sources, const std::string& ns, const Json& spec) {
  source::Snapshot snapshot{.revision = kNoRevision};
  if (json::str(spec, "source") != kNoSource)
    snapshot = TRY(sources.current(api::make_key(ns, json::str(spec, "source"))));
  for (const Json& entry : json::list_of(spec, "include")) {
    const std::string at = json::str(entry, "at");
    if (!tree::is_path(at)) return Error(Reason::kInvalid, "include: " + at + " is not a relative path");
    const source::Snapshot other = TRY(sources.current(api::make_key(ns, json::str(entry, "source"))));
    snapshot.tree = tree::mount(snapshot.tree, at, other.tree);
  }
  return snapshot;
}

}  // namespace skerry::gitops
