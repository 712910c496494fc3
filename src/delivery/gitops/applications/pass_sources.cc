// The Source of an Application, and those that it includes.
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

constexpr char kNoRevision[] = "none";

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
  for (const auto& [ns, name] : memory_.clones)
    state += json::str(account_.neighbour(sources_gvr(), name, ns).value_or(Json()), {"status", "digest"});
  return state;
}

// The Source itself or, for a translator's copy, the one whose files it has. Null while a copy has other files, so a
// tenant gains nothing by writing the spec of a copy.
Json ApplicationPass::original_source(const std::string& name) {
  Json source = account_.neighbour(sources_gvr(), name).value_or(Json());
  const std::string supplier = json::str(source, {"spec", "supplied", "by"});
  if (!supplier.starts_with(kSupplierOfCopy)) return source;
  const std::string key = supplier.substr(std::string_view(kSupplierOfCopy).size());
  const auto [ns, own_name] = api::split_key(key);
  Json original = account_.neighbour(sources_gvr(), own_name, ns).value_or(Json());
  if (original.is_null() || !shared_.sources.is_up_to_date(original)) return nullptr;
  const Result<source::Snapshot> theirs = shared_.sources.current(key);
  const Result<source::Snapshot> ours = shared_.sources.current(api::make_key(self_.ns, name));
  if (!theirs || !ours || theirs->tree.digest() != ours->tree.digest()) return nullptr;
  return original;
}

Result<source::Snapshot> files_of_application(SourceFiles& sources, const std::string& ns, const Json& spec) {
  return combine_sources(spec, [&](const std::string& name) { return sources.current(api::make_key(ns, name)); });
}

Result<source::Snapshot> combine_sources(
    const Json& spec, const std::function<Result<source::Snapshot>(const std::string& name)>& files_of) {
  source::Snapshot snapshot{.revision = kNoRevision};
  if (json::str(spec, "source") != kNoSource) snapshot = TRY(files_of(json::str(spec, "source")));
  for (const Json& entry : json::list_of(spec, "include")) {
    const std::string at = json::str(entry, "at");
    if (!tree::is_path(at)) return Error(Reason::kInvalid, "include: " + at + " is not a relative path");
    const source::Snapshot other = TRY(files_of(json::str(entry, "source")));
    snapshot.tree = tree::mount(snapshot.tree, at, other.tree);
  }
  return snapshot;
}

}  // namespace skerry::gitops
