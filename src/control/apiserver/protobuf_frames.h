// ProtobufFrames: the encoded frames of the last second's watch events, so that all watchers share one encoding.
#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "kube/api/request.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

// From an object's JSON text. Null if its kind has no protobuf encoding.
Bytes protobuf_frame(api::EventType type, std::string_view text);

class ProtobufFrames {
 public:
  // Of frames and their objects, beside the last one. It is more than one watcher takes in its turn. The cache is
  // emptied when it is full.
  static constexpr size_t kMaxBytes = 6 << 20;

  // `executor` is stopped before this ends.
  explicit ProtobufFrames(Executor& executor) : executor_(executor) {}

  // Any thread. As protobuf_frame().
  Bytes frame_of(const api::WatchEvent& event);

 private:
  struct Cache {
    std::map<std::pair<api::ObjectPtr, api::EventType>, Bytes> frames{};
    size_t bytes = 0;
  };

  Executor& executor_;
  Guarded<Cache> cache_;
};

}  // namespace skerry::apiserver
