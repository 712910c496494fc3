// The siteValues directory, for an Application that needs it although the hub has withheld it from the Source.
//
// The hub leaves a Source to the site if an Application reads that directory, but it does not know the site's own
// Applications. These get their files from a clone of the Source, so that the original still follows the rollouts.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "kube/client/tenant_calls.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

// Apart from those that the hub has added to its copy.
bool has_files_of(const tree::Tree& clone, const tree::Tree& from_hub) {
  return std::ranges::all_of(from_hub.files(), [&](const tree::File& file) {
    const tree::File* same = clone.find(file.path);
    return is_withheld(file) || file.path == kRemoteVersionsFile || (same != nullptr && same->digest == file.digest);
  });
}

// A clone is in the namespace of its original, where the credentials are. All Applications of another namespace share
// one, so that a tenant cannot add any number of Sources there.
std::string name_of_clone(const Json& original, const Json& application) {
  const ObjectId source = ObjectId::of(original), user = ObjectId::of(application);
  const std::string owner = source.ns == user.ns ? json::str(application, {"metadata", "uid"}) : user.ns + "/";
  return "site-values-" + tree::digest_of(owner + source.name).substr(0, 12);
}

}  // namespace

// `files` has a stub. A kustomization may refer to the directory, which only shows when the rendering fails.
Result<Release> ApplicationPass::render_with_site_values(const Inputs& inputs, const tree::Tree& files,
                                                         Result<Release> last) {
  const bool is_local = TRY(parents_.is_local(application_));
  std::optional<Error> failure;  // that may have nothing to do with the directory
  if (!is_local || !names_withheld_file(application_, files)) {
    Result<Release> plain = render_files(inputs, files, last);
    if (plain) remove_clones();
    if (plain || (!is_local && !memory_.lacks_site_values)) return plain;
    if (!memory_.lacks_site_values && !(last && reads_withheld_file(last->files, files))) failure = plain.error();
  }
  const Result<source::Snapshot> whole =
      combine_sources(spec_, [&](const std::string& name) { return with_site_values(name); });
  memory_.lacks_site_values = !whole && !failure;
  if (!whole) return failure.value_or(whole.error());
  return render_files(inputs, whole->tree, std::move(last));
}

// The files of one Source. New values may need the files that were added with them, so all come from the clone.
Result<source::Snapshot> ApplicationPass::with_site_values(const std::string& name) {
  source::Snapshot own = TRY(shared_.sources.current(api::make_key(self_.ns, name)));
  if (std::ranges::none_of(own.tree.files(), is_withheld)) return own;
  const tree::Tree whole = TRY(files_of_clone(name));
  if (!has_files_of(whole, own.tree))
    return Error(Reason::kServiceUnavailable, "its siteValues and the Source " + name + " are at different commits");
  own.tree = tree::mount(without_stubs(own.tree), "", whole);
  return own;
}

Result<tree::Tree> ApplicationPass::files_of_clone(const std::string& source) {
  const Json original = original_source(source);
  if (!json::find(original, "spec").contains("git"))
    return Error(Reason::kServiceUnavailable, "the Source " + source + " lacks the siteValues directory");
  const std::string ns = ObjectId::of(original).ns, name = name_of_clone(original, application_);
  memory_.clones.emplace(ns, name);
  Json clone = TRY(account_.neighbour(sources_gvr(), name, ns));
  if (const bool is_new = clone.is_null(); json::find(clone, "spec") != json::find(original, "spec")) {
    const Json& owner = ns == self_.ns ? application_ : original;  // An owner cannot be in another namespace.
    clone["spec"] = json::find(original, "spec");
    clone["metadata"]["name"] = name;
    clone["metadata"]["ownerReferences"][0] =
        json::object_of("apiVersion", "skerry.io/v1", "kind", ObjectId::of(owner).kind, "name",
                        ObjectId::of(owner).name, "uid", json::str(owner, {"metadata", "uid"}));
    if (client::is_written_by_tenant(original)) clone["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    client::Client& client = shared_.context.client;
    TRY(is_new ? client.create(sources_gvr(), ns, clone) : client.update(sources_gvr(), ns, clone));
  }
  TRY(shared_.sources.check_verified(clone));
  if (const Result<source::Snapshot> files = shared_.sources.current(api::make_key(ns, name))) return files->tree;
  return Error(Reason::kServiceUnavailable,
               "it reads siteValues, which the Source " + api::make_key(ns, name) + " has not fetched");
}

// At a site that cannot reach the repository, a clone would go on failing after a typo has been corrected.
void ApplicationPass::remove_clones() {
  for (const std::string& name : source_names_of(application_))  // The memory does not survive a restart.
    if (const Json source = account_.neighbour(sources_gvr(), name).value_or(Json());
        json::find(source, "status").contains("fetchedBy"))
      memory_.clones.emplace(self_.ns, name_of_clone(source, application_));
  for (const auto& [ns, name] : std::exchange(memory_.clones, {}))
    (void)shared_.context.client.remove(sources_gvr(), ns, name);  // There is usually none.
}

}  // namespace skerry::gitops
