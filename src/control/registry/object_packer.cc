#include "control/registry/object_packer.h"

#include <utility>

#include "lib/base/text_delta.h"

namespace skerry::registry {

bool ObjectPacker::Base::is_outgrown(size_t delta_bytes, size_t text_bytes) {
  if (delta_bytes <= text_bytes / 6) usual_delta_bytes = 0;
  else if (delta_bytes > usual_delta_bytes + usual_delta_bytes / 4) large_delta_bytes += delta_bytes;
  return large_delta_bytes > 2 * text_bytes;
}

ObjectPacker::Family& ObjectPacker::family_of(const api::Meta& meta) {
  if (families_.size() > sweep_at_) {
    std::erase_if(families_, [](const auto& family) {
      return family.second[0].text.expired() && family.second[1].text.expired();
    });
    sweep_at_ = 2 * families_.size() + 16;
  }
  const api::OwnerReference* controller = meta.controller();
  const std::hash<std::string> hash;
  return families_[hash(meta.ns) * 31 + (controller != nullptr ? hash(controller->uid) : 0)];
}

api::ObjectPtr ObjectPacker::pack(api::Meta meta, std::string text) {
  if (text.size() > kLargestDeltaText)
    return std::make_shared<const api::Object>(std::move(meta), make_bytes(std::move(text)));
  Family& family = family_of(meta);
  const size_t most = text.size() / 3;
  size_t outgrown_by = 0;
  for (Base& candidate : family) {
    Bytes base = candidate.text.lock();
    if (!base || base->size() > 2 * text.size()) continue;  // A much larger base would outweigh its last user.
    const auto matches = find_matches(text, *base, most);
    const std::string delta = matches ? encode_delta(text, *matches) : "";
    if (!matches || delta.size() > most) continue;
    if (&candidate != &family[0]) std::swap(family[0], family[1]);
    if (!family[0].is_outgrown(delta.size(), text.size()))
      return std::make_shared<const api::Object>(std::move(meta), std::move(base), delta, text.size());
    outgrown_by = delta.size();
    break;
  }
  Bytes whole = make_bytes(std::move(text));
  if (outgrown_by == 0) family[1] = std::move(family[0]);
  family[0] = {.text = whole, .usual_delta_bytes = outgrown_by};
  return std::make_shared<const api::Object>(std::move(meta), std::move(whole));
}

}  // namespace skerry::registry
