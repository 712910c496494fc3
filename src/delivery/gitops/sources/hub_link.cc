#include "delivery/gitops/sources/hub_link.h"

#include <algorithm>

#include "lib/json/json.h"

namespace skerry::gitops {

std::string origin_key(const source::Origin& origin) {
  Json fields = Json::array({static_cast<int>(origin.kind), origin.url, origin.chart, origin.pin, origin.ref,
                             origin.semver, origin.media_type});
  if (origin.verify_commit) fields.push_back("verifyCommit");
  if (origin.verify_tag) fields.push_back("verifyTag");
  if (origin.submodules) fields.push_back("submodules");
  return tree::digest_of(json::dump(fields)).substr(0, 32);
}

void HubLink::expect_pins() {
  const MutexLock lock(mutex_);
  hub_fetches_ = true;
  is_loading_ = true;
}

void HubLink::set_pins(const std::vector<Pin>& pins, bool is_rollback, bool has_arrived) {
  {
    const MutexLock lock(mutex_);
    pins_.clear();
    for (const Pin& pin : pins) pins_[pin.source][pin.origin] = pin.files;
    hub_fetches_ = std::ranges::any_of(pins, [](const Pin& pin) { return pin.files.has_value(); });
    is_rollback_ = is_rollback;
    has_arrived_ = has_arrived;
  }
  changed_();
}

std::optional<source::Snapshot> HubLink::pinned(const std::string& source, const source::Origin& origin) const {
  const MutexLock lock(mutex_);
  const auto of_source = pins_.find(source);
  if (of_source == pins_.end()) return std::nullopt;
  const auto pin = of_source->second.find(origin_key(origin));
  return pin == of_source->second.end() ? std::nullopt : pin->second;
}

bool HubLink::holds_back(const std::string& source, const source::Origin& origin) const {
  const MutexLock lock(mutex_);
  // It stays although the hub no longer knows it. A range keeps its version, but a branch must be followed.
  if (has_arrived_ && origin.kind != source::Origin::Kind::kChart && origin.semver.empty()) return false;
  const auto of_source = pins_.find(source);
  if (of_source == pins_.end()) return hub_fetches_;
  return hub_fetches_ && !of_source->second.contains("") && !of_source->second.contains(origin_key(origin));
}

bool HubLink::is_rollback() const {
  const MutexLock lock(mutex_);
  return is_rollback_;
}

bool HubLink::rolls_back(const std::string& source) const {
  const MutexLock lock(mutex_);
  return is_rollback_ && pins_.contains(source);
}

}  // namespace skerry::gitops
