#include "delivery/fleet/requirements/requirements.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/own/chore.h"
#include "kube/api/site_backups.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

void add_pulled_image(const Json& holder, const char* field, const char* policy, std::set<std::string>& images) {
  if (std::string image = json::str(holder, field); !image.empty() && json::str(holder, policy) != "Never")
    images.insert(std::move(image));
}

// Custom kinds embed pod specs at any depth.
void collect_pod_images(const Json& value, std::set<std::string>& images) {
  if (!value.is_structured()) return;
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::list_of(value, list))
      add_pulled_image(container, "image", "imagePullPolicy", images);
  for (const Json& volume : json::list_of(value, "volumes"))
    add_pulled_image(json::find(volume, "image"), "reference", "pullPolicy", images);
  for (const Json& member : value) collect_pod_images(member, images);
}

Result<Json> read_site_map(client::Client& client, const char* name) {
  return gitops::value_if_there(client.get(api::kConfigMaps, gitops::kAdministratorsNamespace, name));
}

// A null `wanted` removes it.
Status write_site_map(client::Client& client, const char* name, const Json& stored, const Json& wanted) {
  if (json::find(stored, "data") == json::find(wanted, "data")) return {};
  if (wanted.is_null()) return client.remove(api::kConfigMaps, gitops::kAdministratorsNamespace, name);
  return gitops::apply_own(client, api::kConfigMaps, "ConfigMap", name, wanted);
}

// An Application that fails returns to its last healthy release, whose images the bundle no longer has. So the pins of
// the previous bundle stay, and older ones that a pod still has.
Status install_image_pins(client::Client& client, const api::ImagePins& pins) {
  const Json stored = TRY(read_site_map(client, api::kSiteImagesMap));
  api::ImagePins former = api::stored_image_pins(stored, api::kCurrentPins);
  if (former == pins) return {};
  if (pins.empty()) return write_site_map(client, api::kSiteImagesMap, stored, Json());
  std::set<std::string> in_use;
  const api::List pods = TRY(client.list(api::kPods, ""));
  for (const api::ObjectPtr& pod : pods.items) collect_pod_images(json::find(pod->json(), "spec"), in_use);
  for (const auto& pin : api::stored_image_pins(stored, api::kFormerPins))
    if (in_use.contains(pin.first + "@" + pin.second)) former.insert(pin);
  std::erase_if(former, [&](const auto& pin) { return pins.contains(pin.first); });
  Json wanted;
  api::store_image_pins(wanted, api::kCurrentPins, pins);
  api::store_image_pins(wanted, api::kFormerPins, former);
  return write_site_map(client, api::kSiteImagesMap, stored, wanted);
}

Status install_backed_up_namespaces(client::Client& client, const std::set<std::string>& namespaces) {
  const Json stored = TRY(read_site_map(client, api::site_backups::kNamespacesMap));
  for (const auto& item : json::object_or_empty(json::find(stored, "data")).items()) {
    if (namespaces.contains(item.key())) continue;
    Status removed = client.remove(api::site_backups::schedules(), item.key(), api::site_backups::kTemporaryName);
    if (!removed && !removed.error().is(Reason::kNotFound)) return removed;
  }
  Json wanted;
  for (const std::string& ns : namespaces) wanted["data"][ns] = "true";
  return write_site_map(client, api::site_backups::kNamespacesMap, stored, wanted);
}

}  // namespace

void Requirements::add_object(const Json& object) {
  const gitops::ObjectId id = gitops::ObjectId::of(object);
  if (id.is("skerry.io", "BackupSchedule") && is_dns_label(id.ns)) backed_up_namespaces.insert(id.ns);
  // The values of a chart may look like a pod spec. Its rendered objects are added by themselves.
  const bool has_values =
      id.kind == "HelmRelease" || id.kind.starts_with("HelmChart") || id.kind.starts_with("Application");
  if (!has_values && !id.is_foundation()) collect_pod_images(json::find(object, "spec"), images);
}

void Requirements::add(const Requirements& other) {
  images.insert(other.images.begin(), other.images.end());
  pins.insert(other.pins.begin(), other.pins.end());
  backed_up_namespaces.insert(other.backed_up_namespaces.begin(), other.backed_up_namespaces.end());
}

// An image that the hub does not cover gets an empty digest, which ends a former pin.
void Requirements::pin(const api::ImagePins& all) {
  for (const std::string& image : images) pins[image] = all.contains(image) ? all.at(image) : "";
}

Json Requirements::to_json() const {
  Json sent;
  if (!pins.empty()) sent["images"] = pins;
  if (!backed_up_namespaces.empty()) sent["backups"] = backed_up_namespaces;
  return sent;
}

Requirements Requirements::from_json(const Json& sent) {
  const std::vector<std::string> namespaces = json::strings(json::find(sent, "backups"));
  return {.pins = api::image_pins_from(json::find(sent, "images")),
          .backed_up_namespaces = {namespaces.begin(), namespaces.end()}};
}

Status install_requirements(client::Client& client, const Requirements& requirements) {
  TRY(install_image_pins(client, requirements.pins));
  return install_backed_up_namespaces(client, requirements.backed_up_namespaces);
}

}  // namespace skerry::fleet
