#include "control/apiserver/protobuf_frames.h"

#include "kube/api/protobuf.h"

namespace skerry::apiserver {

Bytes protobuf_frame(api::EventType type, std::string_view text) {
  const Result<std::string> encoded = api::text_to_protobuf(text);
  return encoded ? make_bytes(api::watch_frame(api::event_type_name(type), *encoded)) : nullptr;
}

Bytes ProtobufFrames::frame_of(const api::WatchEvent& event) {
  const std::pair key(event.object, event.type);
  {
    auto cache = cache_.lock();
    if (const auto found = cache->frames.find(key); found != cache->frames.end()) return found->second;
  }
  Bytes frame = protobuf_frame(event.type, *event.object->bytes());
  if (!frame) return nullptr;
  auto cache = cache_.lock();
  if (cache->frames.empty()) executor_.post_after(seconds(1), [this] { *cache_.lock() = {}; });
  if (cache->bytes > kMaxBytes) *cache = {};
  cache->bytes += frame->size() + event.object->size();
  cache->frames[key] = frame;
  return frame;
}

}  // namespace skerry::apiserver
