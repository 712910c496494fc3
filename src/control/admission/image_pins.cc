#include "control/admission/image_pins.h"

namespace skerry::admission {
namespace {

const Json& entry_of_same_name(const Json& spec, const char* list, const Json& entry) {
  static const Json kNone;
  for (const Json& other : json::list_of(spec, list))
    if (json::find(other, "name") == json::find(entry, "name")) return other;
  return kNone;
}

void pin_image_field(Json& holder, const Json& before, const char* field, const char* policy,
                     const api::ImagePins& pins) {
  const std::string image = json::str(holder, field), stored = json::str(before, field);
  if (image.empty() || image == stored || image.find('@') != std::string::npos) return;
  if (stored.starts_with(image + "@")) holder[field] = stored;
  else if (pins.contains(image) && !pins.at(image).empty() && json::str(holder, policy) != "Never")
    holder[field] = image + "@" + pins.at(image);
}

class ImagePinsPlugin final : public Plugin {
 public:
  explicit ImagePinsPlugin(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "ImagePins"; }

  Status mutate(Attempt& attempt, Json& pod) override {
    // What a node writes describes a pod that it runs already.
    if (!attempt.is(api::kPods) || attempt.request.user.name.starts_with("system:node:")) return {};
    const api::ObjectPtr stored = reader_.find(api::kConfigMaps, "kube-system", api::kSiteImagesMap);
    if (!stored || !json::find(pod, "spec").is_object()) return {};
    const Json map = stored->json(), none;
    api::ImagePins pins = api::stored_image_pins(map, api::kCurrentPins);
    pins.merge(api::stored_image_pins(map, api::kFormerPins));
    pin_pod_images(pod["spec"], attempt.existing != nullptr ? json::find(*attempt.existing, "spec") : none, pins);
    return {};
  }

 private:
  const Reader reader_;
};

}  // namespace

void pin_pod_images(Json& spec, const Json& existing, const api::ImagePins& pins) {
  for (const char* list : {"initContainers", "containers"}) {
    if (!json::find(spec, list).is_array()) continue;
    for (Json& container : spec[list])
      pin_image_field(container, entry_of_same_name(existing, list, container), "image", "imagePullPolicy", pins);
  }
  if (!json::find(spec, "volumes").is_array()) return;
  for (Json& volume : spec["volumes"])
    if (json::find(volume, "image").is_object())
      pin_image_field(volume["image"], json::find(entry_of_same_name(existing, "volumes", volume), "image"),
                      "reference", "pullPolicy", pins);
}

std::unique_ptr<Plugin> make_image_pins(Reader reader) { return std::make_unique<ImagePinsPlugin>(std::move(reader)); }

}  // namespace skerry::admission
