#include "control/registry/object_packer.h"

#include <utility>

#include "lib/base/text_delta.h"

namespace skerry::registry {
namespace {

template <class T>
void share_if_equal(SharedList<T>& own, SharedList<T>& last) {
  if (own == last) own = last;
  else last = own;
}

}  // namespace

ObjectPacker::Family& ObjectPacker::family_of(const api::Meta& meta) {
  if (families_.size() > sweep_at_) {
    std::erase_if(families_, [](const auto& family) { return family.second.base.expired(); });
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
  share_if_equal(meta.labels, family.labels);
  share_if_equal(meta.owners, family.owners);
  const size_t most = text.size() / 3;
  // A much larger base would outweigh its last user.
  if (Bytes base = family.base.lock(); base && base->size() <= 2 * text.size()) {
    if (const auto matches = find_matches(text, *base, most)) {
      std::string delta = encode_delta(text, *matches);
      // When large deltas have taken more than two new bases would, the family has moved on.
      if (delta.size() > text.size() / 6) family.large_delta_bytes += delta.size();
      if (delta.size() <= most && family.large_delta_bytes <= 2 * text.size())
        return std::make_shared<const api::Object>(std::move(meta), std::move(base), delta, text.size());
    }
  }
  Bytes whole = make_bytes(std::move(text));
  family.base = whole;
  family.large_delta_bytes = 0;
  return std::make_shared<const api::Object>(std::move(meta), std::move(whole));
}

}  // namespace skerry::registry
