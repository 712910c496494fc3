#include "control/apiserver/shared_frames.h"

#include "kube/api/protobuf.h"
#include "kube/api/watch_frame.h"
#include "lib/http/gzip_encoder.h"

namespace skerry::apiserver {

Bytes protobuf_frame(api::EventType type, std::string_view text) {
  const Result<std::string> encoded = api::text_to_protobuf(text);
  return encoded ? make_bytes(api::watch_frame(api::event_type_name(type), *encoded)) : nullptr;
}

Bytes protobuf_frame(const api::WatchEvent& event) { return protobuf_frame(event.type, *event.object->bytes()); }

Bytes gzip_frame(const api::WatchEvent& event) {
  std::string line(api::kFrameType);
  line.append(api::event_type_name(event.type)).append(api::kFrameObject);
  api::without_managed(event.object)->append_bytes_to(line);
  line.append(api::kFrameEnd).push_back('\n');
  return make_bytes(http::gzip_member(line));
}

Bytes SharedFrames::frame_of(const api::WatchEvent& event) {
  {
    auto cache = cache_.lock();
    for (auto [it, end] = cache->frames.equal_range(event.object.get()); it != end; ++it)
      if (it->second.type == event.type && !it->second.object.expired()) return it->second.frame;
  }
  Bytes frame = format_.encode(event);
  if (!frame) return nullptr;
  auto cache = cache_.lock();
  if (cache->frames.empty()) executor_.post_after(format_.max_age, [this] { *cache_.lock() = {}; });
  if (cache->bytes > format_.max_bytes) *cache = {};
  cache->bytes += frame->size() + sizeof(Entry) + sizeof(api::Object);
  cache->frames.emplace(event.object.get(), Entry{event.object, event.type, frame});
  return frame;
}

}  // namespace skerry::apiserver
