#include "delivery/gitops/restore/restored_release.h"

#include <algorithm>

#include "kube/api/volume_data.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

// The Secret's label, and the annotation with the Application's key.
constexpr char kRestoredReleaseMark[] = "skerry.io/restored-release";
constexpr char kRestoredReleaseAdopter[] = "skerry.io/adopted-by", kNoAdopter[] = "none";
constexpr char kLeftoverKey[] = "_leftover";  // The other keys are namespaces.
constexpr seconds kAdoptionPeriod{3600};

std::string restored_release_name(const std::string& application) {
  return "skerry-restored-" + tree::digest_of(application).substr(0, 32);
}

Json empty_secret_of(const std::string& application) {
  Json secret;
  secret["metadata"]["name"] = restored_release_name(application);
  secret["metadata"]["labels"][kRestoredReleaseMark] = "true";
  secret["metadata"]["annotations"][kRestoredReleaseMark] = application;
  return secret;
}

Status merge_restored_release(client::Client& client, Json secret) {
  const std::string name = json::str(secret, {"metadata", "name"});
  auto written = client.create(api::kSecrets, kAdministratorsNamespace, secret);
  if (!written && written.error().is(Reason::kAlreadyExists))
    written = client.patch(api::kSecrets, kAdministratorsNamespace, name, api::PatchType::kMerge, std::move(secret));
  return written ? Status() : written.error();
}

}  // namespace

RestoredRelease RestoredRelease::from_secret(const Json& secret) {
  RestoredRelease restored{annotation_in(secret, kRestoredReleaseMark), annotation_in(secret, kRestoredReleaseAdopter)};
  for (const auto& item : json::object_or_empty(json::find(secret, "data")).items()) {
    const std::string text = base64_decode(json::str(secret, {"data", item.key()})).value_or("");
    (item.key() == kLeftoverKey ? restored.leftover : restored.by_namespace[item.key()]) =
        SavedRelease::from_json(json::parse_json(text).value_or(Json()));
  }
  restored.restored_at = parse_rfc3339(annotation_in(secret, kRestoredAt)).value_or(WallTime());
  return restored;
}

Result<RestoredRelease> RestoredRelease::read(client::Client& client, const std::string& application) {
  const auto secret = client.get(api::kSecrets, kAdministratorsNamespace, restored_release_name(application));
  if (secret) return from_secret((*secret)->json());
  if (!secret.error().is(Reason::kNotFound)) return secret.error();
  return RestoredRelease{application};
}

Result<std::vector<RestoredRelease>> RestoredRelease::list(client::Client& client) {
  api::Options options;
  options.label_selector = kRestoredReleaseMark;
  const api::List secrets = TRY(client.list(api::kSecrets, kAdministratorsNamespace, std::move(options)));
  std::vector<RestoredRelease> all;
  for (const api::ObjectPtr& secret : secrets.items) all.push_back(from_secret(secret->json()));
  return all;
}

Json RestoredRelease::to_secret() const {
  Json secret = empty_secret_of(application);
  secret["metadata"]["annotations"][kRestoredReleaseAdopter] = adopter;
  if (restored_at != WallTime()) secret["metadata"]["annotations"][kRestoredAt] = format_rfc3339(restored_at);
  for (const auto& [ns, saved] : by_namespace) secret["data"][ns] = base64_encode(json::dump(saved.to_json()));
  return secret;
}

Status RestoredRelease::write(client::Client& client) const { return merge_restored_release(client, to_secret()); }

Status RestoredRelease::write_leftover(client::Client& client) const {
  Json secret = empty_secret_of(application);
  secret["data"][kLeftoverKey] = base64_encode(json::dump(leftover.to_json()));
  return merge_restored_release(client, std::move(secret));
}

Status RestoredRelease::expire(client::Client& client) const {
  return RestoredRelease{.application = application, .adopter = kNoAdopter}.write(client);
}

bool RestoredRelease::is_for(const std::string& uid) const {
  return !by_namespace.empty() && (adopter.empty() ? !merged().has_successor : adopter == uid);
}

bool RestoredRelease::is_overdue(WallTime now) const { return adopter.empty() && now - restored_at > kAdoptionPeriod; }

bool RestoredRelease::is_adopted() const { return !adopter.empty() && adopter != kNoAdopter; }

// A Job that a user has chosen to skip may be listed under another namespace than its own.
bool RestoredRelease::has_completed(const Release::Item& job) const {
  return std::ranges::any_of(by_namespace, [&](const auto& entry) {
    return (entry.first == job.id.ns || entry.second.jobs.contains(job.id.key())) && entry.second.has_completed(job);
  });
}

void RestoredRelease::set_has_successor(bool has_successor) {
  for (auto& entry : by_namespace) entry.second.has_successor = has_successor;
}

std::set<std::string> RestoredRelease::namespaces() const {
  std::set<std::string> names;
  for (const auto& entry : by_namespace) names.insert(entry.first);
  return names;
}

SavedRelease RestoredRelease::merged() const {
  SavedRelease all = by_namespace.empty() ? SavedRelease() : by_namespace.begin()->second;
  for (const auto& [ns, saved] : by_namespace) all.merge(saved);
  if (all.seed.empty()) all.seed = leftover.seed;
  all.has_lost_seed |= leftover.has_lost_seed;
  return all;
}

std::string RestoredRelease::digest() const {
  std::string text;
  for (const auto& [ns, saved] : by_namespace)
    text += join({ns, saved.seed, saved.inputs, saved.objects, std::to_string(saved.run), ""}, " ");
  return tree::digest_of(text);
}

Json restored_at_patch(WallTime now) {
  Json patch;
  patch["metadata"]["annotations"][kRestoredAt] = format_rfc3339(now, 6);
  return patch;
}

bool may_have_restored_volumes(client::Client& client, const RestoredRelease& restored) {
  const auto is_restored = [](const api::ObjectPtr& claim) {
    return !annotation_in(claim->json(), api::volume_data::kRestoredFrom).empty();
  };
  return std::ranges::any_of(restored.by_namespace, [&](const auto& entry) {
    const auto claims = client.list({"", "v1", "persistentvolumeclaims"}, entry.first);
    return !claims || std::ranges::any_of(claims->items, is_restored);
  });
}

}  // namespace skerry::gitops
