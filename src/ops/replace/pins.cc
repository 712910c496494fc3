#include "ops/replace/pins.h"

#include <algorithm>
#include <set>

#include "ops/replace/packed_volume.h"

namespace skerry::estate {
namespace {

bool is_current_copy(const Json& volume, const Json& part) {
  const std::string stamp = json::str(volume, "stamp");
  return !stamp.empty() && stamp == files_stamp_of(part);
}

}  // namespace

std::vector<std::string> volumes_left_behind(const Json& pins, const Json& local, const Json& before, const Json& after,
                                             const std::string& host) {
  std::set<std::string> advanced;
  std::vector<std::string> keys;
  for (const auto& part : json::object_or_empty(after).items()) {
    const std::string& key = part.key();
    if (!is_volume_key(key) || !before.contains(key)) continue;
    const auto is_pinned = [&](const Json& volumes) { return json::str(volumes, {key, "host"}) == host; };
    if (json::str(part.value(), "stamp") != json::str(before, {key, "stamp"}))
      advanced.insert(json::str(part.value(), "namespace"));
    else if (!is_current_copy(json::find(local, key), part.value()) &&
             std::none_of(pins.begin(), pins.end(), is_pinned))
      keys.push_back(key);
  }
  std::erase_if(keys, [&](const std::string& key) { return !advanced.contains(json::str(after, {key, "namespace"})); });
  return keys;
}

std::vector<std::string> volumes_rolled_back(const Json& local, const Json& parts) {
  std::vector<std::string> keys;
  for (const auto& volume : json::object_or_empty(local).items()) {
    const int64_t number = json::integer(volume.value(), "copyNumber");
    if (number > 0 && number < json::integer(parts, {volume.key(), "copyNumber"})) keys.push_back(volume.key());
  }
  return keys;
}

void release_pins(Json& pins, const Json& local, const Json& parts, const std::string& host) {
  for (Json& volumes : pins) {
    Json remaining = Json::object();
    for (const auto& pin : json::object_or_empty(volumes).items()) {
      const Json& part = json::find(parts, pin.key());
      const bool is_resolved = part.is_null() || json::str(part, "stamp") != json::str(pin.value(), "stamp") ||
                               is_current_copy(json::find(local, pin.key()), part);
      // A replacement has the volume again, but of another moment than the others.
      if (!is_resolved || json::str(pin.value(), "host") != host) remaining[pin.key()] = pin.value();
    }
    volumes = std::move(remaining);
  }
}

}  // namespace skerry::estate
