#include "control/apiserver/shared_frames.h"

#include <doctest/doctest.h>

#include <future>

#include "kube/api/protobuf.h"
#include "lib/http/gzip.h"

namespace skerry::apiserver {
namespace {

api::WatchEvent added_config_map(size_t bytes) {
  return {api::EventType::kAdded,
          api::Object::from_json(
              {{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"data", {{"a", std::string(bytes, 'x')}}}})};
}

TEST_CASE("protobuf frames: watchers share an event's frame until the cache is full") {
  const SystemClock clock;
  Executor executor(1, clock);
  executor.stop();
  SharedFrames frames(executor, SharedFrames::kProtobuf);
  const api::WatchEvent event = added_config_map(10);
  const std::string encoded = api::to_protobuf(event.object->json()).value();
  const Bytes first = frames.frame_of(event);
  CHECK(*first == api::watch_frame("ADDED", encoded));
  CHECK(*frames.frame_of({api::EventType::kDeleted, event.object}) == api::watch_frame("DELETED", encoded));
  CHECK(frames.frame_of(event) == first);
  for (int i = 0; i < 2; ++i) frames.frame_of(added_config_map(SharedFrames::kProtobuf.max_bytes));
  CHECK(first.use_count() == 1);
}

TEST_CASE("shared frames: a new object at the address of an old one gets its own frame") {
  const SystemClock clock;
  Executor executor(1, clock);
  executor.stop();
  SharedFrames frames(executor, SharedFrames::kGzip);
  std::optional<api::Object> place;
  for (const std::string text : {R"({"a":1})", R"({"a":2})"}) {
    const api::ObjectPtr object(&place.emplace(api::Meta(), make_bytes(text)), [](const api::Object*) {});
    CHECK(http::gunzip(*frames.frame_of({api::EventType::kAdded, object}), 100).value() ==
          R"({"type":"ADDED","object":)" + text + "}\n");
  }
}

TEST_CASE("protobuf frames: they expire") {
  const SystemClock clock;
  Executor executor(1, clock);
  SharedFrames frames(executor, SharedFrames::kProtobuf);
  const Bytes frame = frames.frame_of(added_config_map(10));
  std::promise<void> later;
  executor.post_after(seconds(1), [&] { later.set_value(); });
  later.get_future().wait();
  executor.stop();
  CHECK(frame.use_count() == 1);
}

}  // namespace
}  // namespace skerry::apiserver
