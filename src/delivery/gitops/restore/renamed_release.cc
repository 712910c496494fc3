#include "delivery/gitops/restore/renamed_release.h"

#include <algorithm>

#include "kube/api/volume_data.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

bool shares_objects_with(Account& account, const Release& release, const RestoredRelease& former) {
  const SavedRelease saved = former.merged();
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    if (!item.id.is("", "PersistentVolumeClaim") && !item.id.is("", "Secret"))
      return saved.workloads.contains(item.id.key()) || saved.jobs.contains(item.id.key());
    const Json live = account.get(item.id).value_or(Json());
    const auto space = former.by_namespace.find(item.id.ns);
    if (annotation_in(live, kApplicationMark) != former.application || space == former.by_namespace.end()) return false;
    // An Application with the former name may have created it after the restore.
    return !account.owns(live) || !annotation_in(live, api::volume_data::kRestoredFrom).empty() ||
           (item.id.kind == "Secret" && std::ranges::count(space->second.secrets, item.id.name) > 0);
  });
}

// Helm's restored records would make the next release of that name an upgrade.
Status give_up_former_name(client::Client& client, Account& account, RestoredRelease former, const Release& successor) {
  for (const auto& [ns, saved] : former.by_namespace) {
    if (saved.has_successor || !is_dns_subdomain(saved.helm_release) || saved.helm_release == successor.helm.name)
      continue;
    api::Options options;
    options.label_selector = "owner=helm,skerry.io/writer,name=" + saved.helm_release;
    const auto removed = account.client().remove_collection(api::kSecrets, ns, std::move(options));
    if (!removed && !removed.error().is(Reason::kForbidden)) return removed.error();
  }
  former.set_has_successor(true);
  return former.write(client);
}

}  // namespace

Result<RestoredRelease> find_restored_release(client::Client& client, Account& account, const std::string& key,
                                              const Release& release) {
  RestoredRelease own = TRY(RestoredRelease::read(client, key));
  if (!own.by_namespace.empty() && !own.merged().has_successor) return own;
  const std::vector<RestoredRelease> all = TRY(RestoredRelease::list(client));
  for (const RestoredRelease& former : all) {
    const auto [ns, name] = api::split_key(former.application);
    if (!former.adopter.empty() || ns != api::split_key(key).first || !shares_objects_with(account, release, former))
      continue;
    if (!client.get(applications_gvr(), ns, name)) TRY(give_up_former_name(client, account, former, release));
    own = former;
    own.set_has_successor(false);
    own.application = key;
    TRY(own.write(client));
    break;
  }
  return own;
}

}  // namespace skerry::gitops
