#include "delivery/gitops/expansion/expanded_sources.h"

#include <algorithm>

#include "delivery/gitops/applications/parents.h"
#include "delivery/gitops/expansion/site_values.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "delivery/gitops/sources/remote_cache.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "delivery/gitops/sources/source_keys.h"
#include "delivery/gitops/sources/source_rules.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

bool is_masked_secret(const source::Secret& secret) {
  return std::ranges::any_of(secret, [](const auto& entry) { return has_site_value(entry.second); });
}

bool has_withheld_files(const std::optional<source::Snapshot>& snapshot) {
  return snapshot && std::ranges::any_of(snapshot->tree.files(), is_withheld);
}

// A chart is sent as it is, also one that has all its files in one directory.
bool is_chart_tree(const tree::Tree& files) {
  if (files.empty()) return false;
  const std::string first(split(files.files().front().path, '/').front());
  return files.has("Chart.yaml") ||
         (files.has(first + "/Chart.yaml") && files.below(first).size() == files.files().size());
}

}  // namespace

std::string expanded_subject(const Json& object) {
  return json::str(object, {"metadata", "annotations", kExpandedFrom}, ObjectId::of(object).text());
}

bool is_left_to_site(const Json& object) { return annotation_in(object, kFetchAnnotation) == "site"; }

const Json& ExpandedSources::source_object(const std::string& key) const {
  const auto name = api::split_key(key);
  return cluster_.find({"skerry.io/v1", "Source", name.first, name.second});
}

Result<source::Snapshot> ExpandedSources::current(const std::string& key) {
  const Entry& entry = resolve(key, /*is_needed=*/true);
  if (!entry.files) return Error(Reason::kNotFound, "the hub does not have the files of the Source " + key);
  return *entry.files;
}

Status ExpandedSources::supply(const std::string& key, const source::Snapshot& snapshot) {
  entries_[key].files = snapshot;
  return {};
}

ExpandedSources::Entry& ExpandedSources::resolve(const std::string& key, bool is_needed) {
  Entry& entry = entries_[key];
  const Json& source = source_object(key);
  const Json& spec = json::find(source, "spec");
  if (source.is_null() || spec.contains("supplied") || json::boolean(spec, "suspend")) return entry;
  if (std::exchange(entry.is_resolved, true)) return entry;

  const ObjectId id = ObjectId::of(source);
  FetchRequest request{.origin = origin_of_source(spec), .interval = source_delay(spec, 0)};
  if (!is_needed) request.fallback = FetchRequest::Fallback::kAlways;
  const auto credentials = credentials_of_source(cluster_, id.ns, spec);
  if (credentials) request.origin.credentials = *credentials;
  request.origin.keys =
      keys_of_source(cluster_, json::str(spec, "secretNamespace", id.ns), spec).value_or(source::Secret());
  if (!has_site_value(describe_origin(request.origin))) entry.origin = origin_key(request.origin);
  Result<FetchResult> result = fetch(source, request, !credentials);
  if (cloned_.contains(key) && result && has_withheld_files(result->files))
    result = FetchResult{.why_not = kLacksSiteValues};
  entry.files = report(source, request.origin, result);
  return entry;
}

Result<FetchResult> ExpandedSources::fetch_remote(const std::string& key, source::Origin origin) {
  const Json& source = source_object(key);
  const Status added = add_remote_credentials(cluster_, source, origin);
  const bool is_permitted = TRY(projects_permit(cluster_, source, origin.url));
  return fetch(source, {.origin = std::move(origin), .is_anonymous = !is_permitted}, !added);
}

Result<FetchResult> ExpandedSources::fetch(const Json& source, FetchRequest request, bool lacks_credentials) {
  source::Origin& origin = request.origin;
  if (is_left_to_site(source)) return FetchResult{.why_not = std::string(kFetchAnnotation) + " is set to site"};
  if (has_site_value(describe_origin(origin)))
    return FetchResult{.why_not = "only a site has a value in its URL or version"};
  if (is_cluster_local(origin.url)) return FetchResult{.why_not = "it is a Service of the site"};
  if ((origin.verify_commit || origin.verify_tag) && (origin.keys.empty() || is_masked_secret(origin.keys)))
    return FetchResult{.why_not = "only a site has the keys that verify it"};
  if (is_masked_secret(origin.credentials)) {
    origin.credentials.clear();
    lacks_credentials = true;
  }
  const ObjectId id = ObjectId::of(source);
  // Argo CD finds credentials by their URL, so its objects do not show that a site has some.
  const bool is_of_argo_cd = id.name.starts_with("argo-") && origin.credentials.empty();
  if (id.ns != kAdministratorsNamespace || client::is_written_by_tenant(source)) {
    request.tenant = id.ns;
    request.is_anonymous = true;
    request.fallback = FetchRequest::Fallback::kAlways;  // A tenant must not stop the commits of a fleet.
  } else if (lacks_credentials || is_of_argo_cd) {
    request.fallback = std::max(request.fallback, FetchRequest::Fallback::kWithoutCredentials);
  }
  return fetch_(request);
}

std::optional<source::Snapshot> ExpandedSources::report(const Json& object, const source::Origin& origin,
                                                        const Result<FetchResult>& result) {
  if (result && result->files) return result->files;
  const std::string subject = expanded_subject(object), what = describe_origin(origin);
  if (result) out_.notes.insert(subject + ": each site fetches " + what + ": " + result->why_not);
  else out_.unfetched.insert(subject + ": cannot fetch " + what + ": " + result.error().message);
  return std::nullopt;
}

void ExpandedSources::note_withheld(const Json& application, const TrialRendering* rendering) {
  const bool has_read = rendering != nullptr && rendering->reads_withheld;
  if (!has_read && rendering != nullptr && rendering->is_certain) return;
  const std::string ns = ObjectId::of(application).ns;
  for (const std::string& name : source_names_of(application)) {
    const std::string key = api::make_key(ns, name);
    const Entry& entry = entries_[key];
    if (!has_withheld_files(entry.files) || (!has_read && !names_withheld_file(application, entry.files->tree)))
      continue;
    cloned_.insert(key);
    if (entry.is_resolved) continue;
    for (const auto& [original, other] : entries_)  // A translator has supplied it with the files of another Source.
      if (other.files && other.files->tree.digest() == entry.files->tree.digest()) cloned_.insert(original);
  }
}

void ExpandedSources::note_use(const Json& application, const TrialRendering* rendering) {
  note_withheld(application, rendering);
  Entry& entry = entries_[api::make_key(ObjectId::of(application).ns, json::str(application, {"spec", "source"}))];
  if (entry.files && (rendering == nullptr || !rendering->status))
    for (const tree::File& file : entry.files->tree.below(json::str(application, {"spec", "path"})))
      if (is_media_file(file)) used_media_.insert(file.digest);
  if (rendering == nullptr) return;
  used_media_.insert(rendering->contents.begin(), rendering->contents.end());
  for (const auto& [origin, result] : rendering->remotes) {
    const auto files = report(application, origin, result);
    if (const auto known = entry.remotes.try_emplace(origin_key(origin), files).first; result && !files)
      known->second.reset();
    if (files && !names_one_revision(origin)) entry.versions.insert(files->tree.digest());
  }
}

tree::Tree ExpandedSources::files_for_site(const Entry& entry, bool keeps_media) const {
  const tree::Tree all = entry.origin.empty() ? without_stubs(entry.files->tree) : with_one_stub(entry.files->tree);
  const bool is_chart = is_chart_tree(all);
  tree::Tree files = tree::filter(all, [&](const tree::File& file) {
    return is_chart || keeps_media || !is_media_file(file) || used_media_.contains(file.digest);
  });
  if (entry.versions.empty()) return files;
  const std::string directory(is_chart && !all.has("Chart.yaml") ? split(all.files().front().path, '/').front() : "");
  const std::string versions = join({entry.versions.begin(), entry.versions.end()}, "\n");
  return tree::mount(files, directory, tree::Tree::of({{kRemoteVersionsFile, versions}}));
}

std::vector<Pin> ExpandedSources::pins(const std::set<std::string>& roots) {
  // Unless the repository describes the whole site, Applications that the hub cannot see may read any file.
  const bool keeps_media = !roots.contains(api::make_key(kAdministratorsNamespace, "gitops"));
  std::vector<Pin> pins;
  for (const auto& source : cluster_.all(sources_gvr())) {
    const std::string& key = source.first;
    const Entry& entry = resolve(key, /*is_needed=*/false);
    Pin own{key, entry.origin};
    if (entry.files && (!entry.origin.empty() || roots.contains(key))) {
      own.files = entry.files;
      own.files->tree = files_for_site(entry, keeps_media);
    }
    pins.push_back(std::move(own));
    for (const auto& [origin, files] : entry.remotes)
      if (origin != entry.origin) pins.push_back({key, origin, files});
  }
  return pins;
}

}  // namespace skerry::gitops
