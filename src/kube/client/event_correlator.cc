#include "kube/client/event_correlator.h"

#include <algorithm>
#include <charconv>

#include "kube/client/events.h"

namespace skerry::client {
namespace {

constexpr size_t kRemembered = 1024;
constexpr auto kSimilarWindow = std::chrono::minutes(10);
constexpr double kBurst = 25;
constexpr double kTokensPerSecond = 1.0 / 300;
constexpr size_t kLongestMessage = 1024;

std::string hex(uint64_t n) {
  char text[17];
  auto end = std::to_chars(text, text + sizeof text, n, 16).ptr;
  return {text, end};
}

void set_if(Json& object, const char* key, const std::string& value) {
  if (!value.empty()) object[key] = value;
}

}  // namespace

EventCorrelator::EventCorrelator(std::string component, std::string host)
    : component_(std::move(component)), host_(std::move(host)) {}

template <class T>
T& EventCorrelator::Recent<T>::at(const std::string& key) {
  const size_t hash = std::hash<std::string>()(key);
  size_t index = std::find(hashes.begin(), hashes.end(), hash) - hashes.begin();
  if (index == kRemembered) {
    index = std::min_element(last_uses.begin(), last_uses.end()) - last_uses.begin();
    hashes[index] = hash;
    values[index] = {};
  } else if (index == hashes.size()) {
    hashes.push_back(hash);
    last_uses.emplace_back();
    values.emplace_back();
  }
  last_uses[index] = ++uses;
  return values[index];
}

std::optional<EventCorrelator::Write> EventCorrelator::decide(const ObjectReference& about, std::string_view type,
                                                              std::string_view reason, std::string_view message,
                                                              WallTime now, MonoTime mono) {
  const char kBetween = '\x1f';
  std::string object_key =
      about.kind + kBetween + about.ns + kBetween + about.name + kBetween + about.uid + kBetween + about.field_path;
  Bucket& bucket = buckets_.at(object_key);
  if (!bucket.used) {
    bucket = {true, kBurst, mono};
  } else {
    const double passed = std::chrono::duration<double>(mono - bucket.at).count();
    bucket.tokens = std::min(kBurst, bucket.tokens + passed * kTokensPerSecond);
    bucket.at = mono;
  }
  if (bucket.tokens < 1) {
    ++dropped_;
    return std::nullopt;
  }
  bucket.tokens -= 1;

  std::string text(message.substr(0, kLongestMessage));
  std::string similar_key = object_key + kBetween + std::string(type) + kBetween + std::string(reason);
  Similar& similar = similar_.at(similar_key);
  if (mono - similar.last > kSimilarWindow) similar.count = 0;
  similar.last = mono;
  std::string written_key = similar_key;
  const auto hash = static_cast<uint32_t>(std::hash<std::string>()(text));
  if (std::count(similar.messages.begin(), similar.messages.begin() + similar.count, hash) > 0) {
    written_key += kBetween + text;
  } else if (similar.count < kMostSimilar) {
    similar.messages[similar.count++] = hash;
    written_key += kBetween + text;
  } else {
    text = "(combined from similar events): " + text;
  }

  Written& written = written_.at(written_key);
  Write write;
  write.repeat = written.count++ > 0;
  if (!write.repeat) written.first = now;
  write.ns = about.ns.empty() ? "default" : about.ns;
  write.name = about.name + "." + hex(static_cast<uint64_t>(written.first.time_since_epoch().count()));

  Json involved = Json::object();
  set_if(involved, "kind", about.kind);
  set_if(involved, "namespace", about.ns);
  set_if(involved, "name", about.name);
  set_if(involved, "uid", about.uid);
  set_if(involved, "apiVersion", about.api_version);
  set_if(involved, "resourceVersion", about.resource_version);
  set_if(involved, "fieldPath", about.field_path);
  Json source = Json::object();
  set_if(source, "component", component_);
  set_if(source, "host", host_);
  write.event = json::object_of(
      "apiVersion", "v1", "kind", "Event", "metadata", json::object_of("name", write.name, "namespace", write.ns),
      "involvedObject", std::move(involved), "reason", reason, "message", std::move(text), "source", std::move(source),
      "firstTimestamp", format_rfc3339(written.first), "lastTimestamp", format_rfc3339(now), "count", written.count,
      "type", type, "eventTime", nullptr, "reportingComponent", component_, "reportingInstance", host_);
  return write;
}

}  // namespace skerry::client
