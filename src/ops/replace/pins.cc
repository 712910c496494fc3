#include "ops/replace/pins.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "lib/base/strings.h"
#include "node/volumes/copy_number.h"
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
    if (json::str(part.value(), "stamp") != json::str(before, {key, "stamp"})) advanced.insert(key);
    else if (!is_current_copy(json::find(local, key), part.value()) &&
             std::none_of(pins.begin(), pins.end(), is_pinned))
      keys.push_back(key);
  }
  std::erase_if(keys, [&](const std::string& key) {
    // The fresh volume that a restore has given to the same claim was never of one moment with it.
    return std::ranges::none_of(advanced, [&](const std::string& other) {
      return json::str(after, {other, "namespace"}) == json::str(after, {key, "namespace"}) &&
             json::str(after, {other, "claim"}, other) != json::str(after, {key, "claim"}, key);
    });
  });
  return keys;
}

std::vector<std::string> volumes_rolled_back(const Json& local, const Json& parts) {
  std::vector<std::string> keys;
  for (const auto& volume : json::object_or_empty(local).items()) {
    const int64_t number = json::integer(volume.value(), "copyNumber");
    if (number != agent::kNoCopyNumber && std::abs(number) < json::integer(parts, {volume.key(), "copyNumber"}))
      keys.push_back(volume.key());
  }
  return keys;
}

void inherit_pins(Json& pins, int64_t serial, const Json& discarded) {
  const std::string number = std::to_string(serial);
  Json volumes = json::object_or_empty(json::find(pins, number));
  for (const auto& later : json::object_or_empty(pins).items()) {
    if (parse_int(later.key()).value_or(0) <= serial || discarded.contains(later.key())) continue;
    for (const auto& pin : json::object_or_empty(later.value()).items())
      if (pin.value().empty() || !volumes.contains(pin.key())) volumes[pin.key()] = pin.value();
  }
  if (!volumes.empty()) pins[number] = std::move(volumes);
}

bool awaits_only_restores(const Json& volumes, const Json& local, const std::string& host) {
  for (const auto& pin : json::object_or_empty(volumes).items())
    if (json::str(pin.value(), "host") != host || !json::find(local, pin.key()).contains("restoring")) return false;
  return volumes.is_object();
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
