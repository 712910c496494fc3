// SharedFrames: the encoded frames of recent watch events, so that all watchers share one encoding.
#pragma once

#include <memory>
#include <string_view>
#include <unordered_map>

#include "kube/api/request.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

// Null if the kind has no protobuf encoding.
Bytes protobuf_frame(api::EventType type, std::string_view text);
Bytes protobuf_frame(const api::WatchEvent& event);
// The event's line of JSON as one gzip member, without the managedFields, which nodes discard.
Bytes gzip_frame(const api::WatchEvent& event);

class SharedFrames {
 public:
  // The cache is emptied when it reaches either limit.
  struct Format {
    Bytes (*encode)(const api::WatchEvent&);
    size_t max_bytes;  // beside the last frame
    seconds max_age;
  };
  // It holds more than one watcher takes in its turn.
  static constexpr Format kProtobuf{protobuf_frame, 4 << 20, seconds(1)};
  // It has room for 5,000 Services and their EndpointSlices, because nodes read them at different speeds.
  static constexpr Format kGzip{gzip_frame, 24 << 20, seconds(30)};

  // `executor` is stopped before this ends.
  SharedFrames(Executor& executor, const Format& format) : executor_(executor), format_(format) {}

  // Any thread.
  Bytes frame_of(const api::WatchEvent& event);

 private:
  struct Entry {
    std::weak_ptr<const api::Object> object;  // Once it has expired, the address may be that of another object.
    api::EventType type;
    Bytes frame;
  };
  struct Cache {
    std::unordered_multimap<const api::Object*, Entry> frames{};
    size_t bytes = 0;
  };

  Executor& executor_;
  const Format format_;
  Guarded<Cache> cache_;
};

}  // namespace skerry::apiserver
